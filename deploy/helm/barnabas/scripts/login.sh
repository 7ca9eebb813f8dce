# shellcheck shell=bash disable=SC2154 # after secrets.sh and rollout.sh
# The nodes' login, and the change of its password. Source this file.
#
# A node reads the Secret RELEASE-login when it starts. A user has one password, so the nodes move to the user node_b
# with the new password. They then move back to node, which makes the brokers forget the old password.
# The Secret's `step` says what remains to do, and nodes of two successive steps accept each other:
#
#   accept  Brokers restart to accept the other user too. Then both users are stored, for the controllers.
#   switch  All nodes restart to use the other user. If that is node_b, accept follows again.
#   retire  The stored users are deleted.
#   done

other_user() { if [[ $1 == node ]]; then echo node_b; else echo node; fi; }

# Sets $login, and the variables of client.properties.
load_login() {
  login=null
  if [[ -n $(node_secret) ]]; then login=$(get "$core/secrets/$RELEASE-login"); fi
  NODE_USER=$(value_of "$login" username) NODE_PASSWORD=$(value_of "$login" password)
  export NODE_USER NODE_PASSWORD
}

# put_login STEP USER PASSWORD [OTHER-PASSWORD]
put_login() {
  printf %s "$1" >step
  printf %s "$2" >username
  printf %s "${2#node}" >suffix
  printf %s "$3" >password
  printf %s "${4-}" >other-password
  printf %s "${4:+user_$(other_user "$2")=\"$4\"}" >other-login
  openssl rand -hex 8 | tr -d '\n' >revision
  put_files "$RELEASE-login" Opaque step username suffix password other-password other-login revision
  load_login
}

# Without the Secret, the nodes have the password of the values. Sets $is_guessed if keep_login must write the Secret.
guess_login() {
  is_guessed=false
  if [[ -z $(node_secret) || $login != null ]]; then return; fi
  is_guessed=true NODE_USER=node NODE_PASSWORD=$(node_password)
  if [[ $running == true ]] && ! barnabas node list &>/dev/null && NODE_USER=node_b barnabas node list &>/dev/null; then
    NODE_USER=node_b
  fi
}

keep_login() {
  if [[ $is_guessed == true ]]; then put_login "done" "$NODE_USER" "$NODE_PASSWORD"; fi
}

# store_user USER PASSWORD
store_user() {
  local verb
  verb=$(barnabas user list --format json |
    jq -r --arg name "$1" 'if any(.users[]; .name == $name) then "passwd" else "add" end') || return
  barnabas user "$verb" "$1" <<<"$2"
}

delete_user() { barnabas user delete "$1" --yes || (($? == 3)); }

delete_node_users() {
  eventually delete_user node
  eventually delete_user node_b
}

wait_for_rollouts() {
  local role
  for role in $(wanted '.roles[]'); do eventually has_rolled_out "$role"; done
}

# Takes the next step. Sets $finished if there is none.
advance_login() {
  local other role revision password secret
  other=$(value_of "$login" other-password) revision=$(value_of "$login" revision)
  case $(value_of "$login" step) in
    accept)
      echo "restarting the brokers to accept the new password for $(other_user "$NODE_USER")"
      restart_pods broker "$revision"
      eventually store_user "$NODE_USER" "$NODE_PASSWORD"
      eventually store_user "$(other_user "$NODE_USER")" "$other"
      put_login switch "$(other_user "$NODE_USER")" "$other" "$NODE_PASSWORD"
      ;;
    switch)
      echo "restarting all nodes to use the new password as $NODE_USER"
      for role in $(wanted '.roles[]'); do restart_pods "$role" "$revision"; done
      if [[ $NODE_USER == node ]]; then
        put_login retire node "$NODE_PASSWORD"
      else
        put_login accept node_b "$NODE_PASSWORD" "$NODE_PASSWORD"
      fi
      ;;
    retire)
      delete_node_users
      put_login "done" "$NODE_USER" "$NODE_PASSWORD"
      ;;
    *)
      secret=$(api GET "$core/secrets/$(node_secret)")
      password=$(node_password)
      if [[ $NODE_USER != node ]]; then
        put_login accept node_b "$NODE_PASSWORD" "$NODE_PASSWORD"
      elif is_outdated "$secret" .passwordGeneration; then
        generate_password node "$(node_secret)"
      elif [[ $password != "$NODE_PASSWORD" ]]; then
        wait_for_rollouts
        put_login accept "$NODE_USER" "$NODE_PASSWORD" "$password"
      else
        finished=true
      fi
      ;;
  esac
}

rotate_password() {
  local finished=false
  if [[ -z $(node_secret) ]]; then return; fi
  until [[ $finished == true ]]; do advance_login; done
}
