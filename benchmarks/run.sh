#!/bin/bash
# Runs a benchmark. Each takes --help, and builds what it needs unless --bin names a directory of binaries.
#
#   benchmarks/run.sh [compare]     Barnabas and Apache Kafka, or another build, in turn: JSON, a table and a chart
#   benchmarks/run.sh publish FILE  writes such results into the performance page, and its chart
#   benchmarks/run.sh sizing        real brokers with many partitions, producers and gigabytes
#   benchmarks/run.sh scaling       how work grows with partitions and spreads over threads; estimates a larger broker
#   benchmarks/run.sh main          start-up, idle cost and failover of Barnabas alone
#   benchmarks/run.sh beside-build  this build against another one
#   benchmarks/run.sh beside-kafka  CPU against Kafka at equal durability
#   benchmarks/run.sh FEATURE       clients, consumer-groups, disks, gray-faults, mirror, moves, schemas,
#                                   share-ordering, tiering, transactions or undelete
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }

name=compare
case ${1:-} in
  -h | --help) usage && exit ;;
  '' | -*) ;;
  *) name=${1//-/_} && shift ;;
esac
case $name in
  compare | publish | scaling | sizing) script=suite/$name.py ;;
  main) script=measure.py ;;
  beside_*) script=$name.py ;;
  *) script=measure_$name.py ;;
esac
if [[ ! -f $here/$script ]]; then
  echo "run.sh: there is no benchmark '${name//_/-}'" >&2
  usage >&2
  exit 2
fi
PYTHONPATH=$here exec python3 -B "$here/$script" "$@"
