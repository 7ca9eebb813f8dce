#!/bin/bash
# Starts three controllers and three brokers from the binaries on PATH, kills a partition's leader
# while records are produced, and reads every record back. It needs only bash and coreutils, and a
# network of its own. With "again", it only reads back the data of an earlier run.
#
#   kill_leader.sh DIRECTORY [again]
set -euo pipefail
mkdir -p "$1"
cd "$1"
records=20000
export BARNABAS_CONTROLLERS=127.0.0.1:9641,127.0.0.1:9642,127.0.0.1:9643
bootstrap=127.0.0.1:9091,127.0.0.1:9092,127.0.0.1:9093
declare -A pids
trap 'kill -KILL "${pids[@]}" 2>/dev/null; wait' EXIT

start() {
  local role=$1 id=$2 listener=$3
  cat >"$role$id.properties" <<EOF
process.roles=$role
node.id=$id
listeners=$listener
log.dirs=$PWD/$role$id
controller.quorum.voters=1@127.0.0.1:9641,2@127.0.0.1:9642,3@127.0.0.1:9643
EOF
  "barnabas-$role" --config="$role$id.properties" &
  pids[$role$id]=$!
}

wait_for() {
  local deadline=$((SECONDS + 60))
  until "$@" >/dev/null 2>&1; do
    if ((SECONDS > deadline)); then echo "timed out: $*" >&2 && exit 1; fi
    sleep 0.1
  done
}

brokers_run() { [[ $(barnabas node list --no-headers | grep -c running) == 3 ]]; }

leader() {
  kafka-topics.sh --bootstrap-server $bootstrap --describe --topic board | grep -oP 'Leader: \K\d+'
}

for id in 1 2 3; do
  start controller $id "CONTROLLER://127.0.0.1:964$id"
  start broker $id "PLAINTEXT://127.0.0.1:909$id"
done
wait_for brokers_run

if [[ ${2-} != again ]]; then
  barnabas topic create board --partitions 1 --replicas 3 --config min.insync.replicas=2
  wait_for leader
  victim=$(leader)
  # One producer sends both halves. The leader dies when a part of the first has been committed.
  {
    seq $((records / 2))
    wait_for barnabas consume board -o start -n 1
    kill -KILL "${pids[broker$victim]}"
    seq $((records / 2 + 1)) $records
  } | barnabas produce board --rate 10000
  unset "pids[broker$victim]"
  successor=$(leader)
  [[ $successor != "$victim" ]]
  echo "killed broker $victim; broker $successor leads"
fi

kafka-console-consumer.sh --bootstrap-server $bootstrap --topic board --partition 0 --offset earliest \
  --max-messages $records --timeout-ms 60000 | cmp - <(seq $records)
[[ $(kafka-get-offsets.sh --bootstrap-server $bootstrap --topic board) == "board:0:$records" ]]
echo "read back $records records"
