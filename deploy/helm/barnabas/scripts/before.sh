#!/bin/bash
# Runs before Helm changes anything. If it fails, the release stays as it is.
# shellcheck source=deploy/helm/barnabas/scripts/hook.sh
source "${0%/*}/hook.sh"
# shellcheck source=deploy/helm/barnabas/scripts/secrets.sh
source "$here/secrets.sh"
# shellcheck source=deploy/helm/barnabas/scripts/rollout.sh
source "$here/rollout.sh"
# shellcheck source=deploy/helm/barnabas/scripts/certificate.sh
source "$here/certificate.sh"
# shellcheck source=deploy/helm/barnabas/scripts/login.sh
source "$here/login.sh"
# shellcheck source=deploy/helm/barnabas/scripts/restore.sh
source "$here/restore.sh"

# A wrong setting would otherwise stop the rollout only after a node is down.
check_settings() {
  local file
  for file in "$here"/{broker,controller}.properties; do
    if [[ ! -e $file ]]; then continue; fi
    # shellcheck disable=SC2046 # stands in for the variables that only the nodes' pods have
    env $(grep -oP '(?<=\$\{env:)\w+' "$file" | sed 's/$/=1/') NODE_OTHER_LOGIN= \
      barnabas config check "$file" --role server --override node.id=0 --format json >findings || true
    jq -e .ok findings >/dev/null || die "$(jq -r '.findings[] | select(.severity == "error") | .text' findings)"
  done
}

check_volumes() {
  local volumes unused
  volumes=$(of_nodes persistentvolumeclaims | jq length)
  if ((volumes == 0)); then remember '{}'; fi
  if [[ $(jq -r .voters <<<"$state") != @(null|"$(wanted .voters)") ]]; then
    die "the volumes of this release belong to the quorum $(jq -r .voters <<<"$state")." \
      "The values single, controllers.replicas and clusterDomain cannot change"
  fi
  unused=$(broker_claims | jq -r "map(select(.disk >= $(wanted .disks)) | .name) | join(\" \")")
  [[ -z $unused ]] || die "brokers.storage.disks leaves out these claims, which may hold replicas: $unused"
}

node_pods() {
  of_nodes pods | jq -c 'map(select(.metadata.deletionTimestamp == null) | {
    role: .metadata.labels["app.kubernetes.io/component"], revision: .metadata.labels["controller-revision-hash"],
    id: .metadata.labels["apps.kubernetes.io/pod-index"] | tonumber,
    ready: any(.status.conditions[]?; .type == "Ready" and .status == "True")})'
}

# Whether only pods of an unfinished rollout are not ready. An upgrade may repair them: Argo CD rolls back with one.
# Such a pod may also be from an earlier attempt, so it need not have the latest revision.
has_failed_rollout() {
  local role current
  current=$(for role in broker controller; do
    get "$apps/statefulsets/$RELEASE-$role" | jq "{$role: .status.currentRevision}"
  done | jq -s add)
  node_pods | jq -e --argjson current "$current" \
    'map(select(.ready | not) | .revision != ($current[.role] // .revision)) | any and all' >/dev/null
}

# Demoted brokers are no obstacle: the upgrade may repair them, and they restart first.
is_fit_for_rollout() {
  if has_failed_rollout || barnabas status; then return; fi
  { barnabas status --format json || true; } | jq -e '[.cluster.brokers[]? | select(.health.demoted).id] as $ids |
    $ids != [] and all(.reasons[];
      test("^(the disk of )?broker (\($ids | join("|"))) ") or endswith("a replica that is not in sync"))' >/dev/null
}

check_settings
check_volumes
pods=$(node_pods)
running=$(jq 'length > 0' <<<"$pods")
secured=$(wanted '.users != []')
brokers=$(wanted .brokers)
recorded=$(jq '.brokers // 0' <<<"$state")
if [[ $running == true && $(jq .secured <<<"$state") != @(null|"$secured") ]]; then
  die "security.enabled cannot change while nodes run. Uninstall, which keeps the data, and install again"
fi
if [[ $running == false ]] && ((brokers < recorded)); then
  die "the cluster has $recorded brokers. Start it with all of them before you lower brokers.replicas"
fi
ensure_passwords
ensure_certificate
ensure_backup_claim
remember ". + $(wanted "{voters, secured: $secured}")"
load_login
guess_login
begin_restore
# The brokers of an unfinished restore are not ready.
if [[ $running == false ]] || is_restoring; then
  keep_login
  exit 0
fi

# The chart only rolls, and a new node does not join a cluster below level 10.
if level=$(barnabas upgrade status --format json | jq -e .finalized) && ((level < 10)); then
  die "the cluster has metadata.version $level. First upgrade to 0.2.0, and run barnabas upgrade finalize"
fi
if jq -e 'all(.ready)' <<<"$pods" >/dev/null; then
  within 30 barnabas node list || die "the nodes are ready, but the CA or the nodes' password does not reach them." \
    "Put both CAs into your ca.crt before you change it, and change the password in an upgrade of its own"
  emptied=$(emptied_claims ".broker < $brokers")
  [[ -z $emptied ]] || die "delete these claims of decommissioned brokers first: ${emptied//$'\n'/ }"
  # A new topic may need the new brokers.
  if ((brokers <= recorded)); then within 10 apply_topics --dry-run || die "the cluster refuses the topics"; fi
fi
# Kubernetes would restart a further pod even while another one is down.
if [[ $(wanted .upgrade.force) != true ]]; then
  within 30 is_fit_for_rollout || die "the cluster is not healthy. Repair it, or upgrade with upgrade.force=true"
fi
keep_login
replicas=$(get "$apps/statefulsets/$RELEASE-broker" | jq '.spec.replicas // 0')
if ((replicas > brokers || recorded > brokers)); then remove_extra_brokers; fi
# A forced upgrade must also work without the controllers.
if ((replicas > 0)) && demoted=$(demoted_brokers) && [[ $demoted != '[]' ]]; then pause_rollout broker; fi
# Kubernetes would begin with the highest pod, although a lower one is down.
if has_failed_rollout; then
  for role in $(wanted '.roles[]'); do
    highest=$(get "$apps/statefulsets/$RELEASE-$role" | jq '(.spec.replicas // 0) - 1')
    if node_pods | jq -e "any(.role == \"$role\" and .id < $highest and (.ready | not))" >/dev/null; then
      pause_rollout "$role"
    fi
  done
fi
