#!/bin/bash
# Runs three controllers and three brokers under faults, and prints a verdict (docs/guide/chaos.md).
#
#   tests/chaos/run.sh [--minutes N] [--seed S] [--faults LIST|gray|all] [--workloads LIST] [--bin DIR]
#                      [--disks N] [--secure] [--mirror] [--report FILE.html] [--json FILE]
#   tests/chaos/run.sh --endurance [--minutes N]
#
# Installs what is missing. Exits 0 when clean, 1 on a violation, and 2 when it could not run.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source=tests/client_setup.sh
source "$root/tests/client_setup.sh"

cannot_run() {
  echo "COULD NOT RUN: $1"
  exit 2
}
trap 'cannot_run interrupted' INT TERM

if [[ -z ${BARNABAS_PYTHON:-} ]] && ! python3 -c 'import ensurepip' 2>/dev/null; then
  "$root/deploy/install_deps.sh" --only=build,test || cannot_run "deploy/install_deps.sh failed"
fi
require_python_clients cannot_run

# Without a JDK and Maven, the Java workloads are reported as skipped.
if [[ -z ${BARNABAS_CLIENTS:-} ]]; then
  export BARNABAS_CLIENTS=$clients
  if [[ ! -e $BARNABAS_CLIENTS/java/Member.class ]] && command -v javac >/dev/null && command -v mvn >/dev/null; then
    install_other_clients || true
  fi
  if [[ -z ${BARNABAS_KAFKA:-} ]] && command -v javac >/dev/null && command -v mvn >/dev/null &&
    "$root/tests/differential/fetch_kafka.sh" "$cache/barnabas-kafka"; then
    export BARNABAS_KAFKA=$cache/barnabas-kafka
  fi
fi

export PATH=$PATH:/usr/sbin:/sbin PYTHONPATH=$root/tests/harness:$root/deploy/cluster
exec "$python" -B "$root/tests/chaos/chaos.py" "$@"
