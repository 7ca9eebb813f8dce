#!/bin/bash
# Runs three controllers and three brokers under faults, and prints a verdict (docs/guide/chaos.md).
#
#   tests/chaos/run.sh [--minutes N] [--seed S] [--faults LIST|all] [--workloads LIST] [--bin DIR]
#                      [--secure] [--report FILE.html]
#
# Installs what is missing. Exits 0 when clean, 1 on a violation, and 2 when it could not run.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cache=${XDG_CACHE_HOME:-~/.cache}

cannot_run() {
  echo "COULD NOT RUN: $1"
  exit 2
}
trap 'cannot_run interrupted' INT TERM

python=${BARNABAS_PYTHON:-$cache/barnabas-python/bin/python}
if ! "$python" -c 'import confluent_kafka' 2>/dev/null; then
  [[ -z ${BARNABAS_PYTHON:-} ]] || cannot_run "BARNABAS_PYTHON names no Python with confluent-kafka"
  echo "installing the Python clients into $cache/barnabas-python"
  python3 -c 'import ensurepip' 2>/dev/null || "$root/deploy/install_deps.sh" --no-lint ||
    cannot_run "deploy/install_deps.sh failed"
  python3 -m venv "$cache/barnabas-python" || cannot_run "python3 -m venv failed"
  "$python" -m pip install --quiet --disable-pip-version-check -r "$root/tests/requirements.txt" ||
    cannot_run "pip could not install the Python clients"
  cp "$root/tests/requirements.txt" "$cache/barnabas-python"
fi

# Without a JDK and Maven, the Java workload is reported as skipped.
if [[ -z ${BARNABAS_CLIENTS:-} ]]; then
  export BARNABAS_CLIENTS=$cache/barnabas-clients
  if [[ ! -e $BARNABAS_CLIENTS/java/Member.class ]] && command -v javac >/dev/null && command -v mvn >/dev/null; then
    # Files with a wrong hash must not be run.
    "$root/tests/clients/install.sh" "$BARNABAS_CLIENTS" || rm -rf "$BARNABAS_CLIENTS"
  fi
fi

export PATH=$PATH:/usr/sbin:/sbin PYTHONPATH=$root/tests/harness:$root/deploy/cluster
exec "$python" -B "$root/tests/chaos/chaos.py" "$@"
