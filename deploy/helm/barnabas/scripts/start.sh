#!/bin/bash
# The command of a broker's or a controller's container.
set -euo pipefail
# shellcheck source=deploy/helm/barnabas/scripts/kube.sh
source "${0%/*}/kube.sh"

# A controller whose volume came back empty is an observer, until it replaces its old identity.
regain_vote() {
  local health votes
  while sleep 2; do
    health=$(curl --silent --insecure --noproxy '*' --max-time 5 "$HEALTH_URL/ready") || continue
    case $(jq -r 'if .status == "ok" then "ok" else .quorum end' <<<"$health") in
      ok)
        # An interrupted replacement leaves the old identity among the voters.
        votes=$(barnabas quorum status --format json | jq "[.voters[] | select(.id == $NODE_ID)] | length") || continue
        if [[ $votes == 1 ]]; then return; fi
        ;;
      observer) ;;
      *) continue ;;
    esac
    barnabas quorum replace "$NODE_ID" --timeout 1m && continue
    # 3: a recovered quorum has no voter with this id.
    if (($? == 3)) && [[ -n ${RESTORE-} ]]; then barnabas quorum add "$NODE_ID" --timeout 1m || true; fi
  done
}

# Follows the order of restore.sh, once. One controller becomes the only voter. The others then set their files aside.
restore_quorum() {
  local disk=/var/lib/barnabas/disk-0 id first parts part from=()
  read -r id first parts <<<"$RESTORE"
  if [[ -e $disk/restored-$id ]]; then return; fi
  # As process 1, bash would ignore the signal.
  trap 'exit 143' TERM
  if ((NODE_ID == first)); then
    for ((part = 0; part < parts; part++)); do
      api GET "$core/secrets/$RELEASE-restore-$part" | jq -j '.data.part | @base64d'
      from=(--from /tmp/restore.backup)
    done >/tmp/restore.base64
    base64 --decode /tmp/restore.base64 >/tmp/restore.backup
    KAFKA_NODE_ID=$NODE_ID barnabas quorum recover -c "${0%/*}/server.properties" "${from[@]}" --yes
    rm /tmp/restore.*
  else
    echo "waiting until controller $first has recovered the quorum"
    until barnabas node list &>/dev/null; do sleep 2; done
    if [[ -e $disk/controller ]]; then mv --backup=numbered -T "$disk/controller" "$disk/before-restore-$id"; fi
  fi
  touch "$disk/restored-$id"
  sync --file-system "$disk"
}

# A pod runs only with all its volumes, so an empty one is new. Elsewhere it could be a disk that is not mounted.
mark_new_disks() {
  local disks=(/var/lib/barnabas/disk-*) disk
  if ((${#disks[@]} == 1)); then return; fi
  for disk in "${disks[@]}"; do
    if [[ ! -e $disk/broker ]]; then
      mkdir -p "$disk/new" && touch "$disk/new/new-disk" && mv "$disk/new" "$disk/broker"
    fi
  done
}

if [[ -n ${RESTORE-} ]]; then restore_quorum; fi
settings=(--override "node.id=$NODE_ID")
if [[ $ROLE == controller ]]; then
  regain_vote &
else
  mark_new_disks
  advertised=CLIENT://$POD_DNS_NAME:9092,INTERNAL://$POD_DNS_NAME:9093
  case ${EXTERNAL_TYPE-} in
    NodePort) advertised+=,EXTERNAL://$EXTERNAL_HOST:$((EXTERNAL_PORT + 1 + NODE_ID)) ;;
    ?*) advertised+=,EXTERNAL://$EXTERNAL_HOST:$EXTERNAL_PORT ;;
  esac
  settings+=(--override "advertised.listeners=$advertised")
  if [[ -v NODE_NAME ]]; then
    ZONE=${ZONE:-$(api GET "api/v1/nodes/$NODE_NAME" | jq -r '.metadata.labels["topology.kubernetes.io/zone"] // ""')}
    [[ -n $ZONE ]] || die "racks.fromZones is set, but the node $NODE_NAME has no label topology.kubernetes.io/zone"
    settings+=(--override "broker.rack=$ZONE")
  fi
fi
exec barnabas start "${0%/*}/server.properties" "${settings[@]}"
