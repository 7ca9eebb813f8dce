#!/bin/bash
# Runs the same client tests on Barnabas and Apache Kafka, and writes docs/reference/compatibility.md.
#
#   tests/conformance/run.sh [--system barnabas|kafka] [--suite NAME,...] [--job REGEX] [--failed]
#   tests/conformance/run.sh --list | --report | --help
#
# Fetches and builds what is missing. BARNABAS_BIN names a folder of binaries to test instead of this checkout's.
# Exits 0 if every difference is listed in differences.toml, 1 if one is not, and 2 if it could not run.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source=tests/client_setup.sh
source "$root/tests/client_setup.sh"

cannot_run() {
  echo "COULD NOT RUN: $1" >&2
  exit 2
}

[[ -n ${BARNABAS_PYTHON:-} ]] || require_python_clients cannot_run

export PATH=$PATH:/usr/sbin:/sbin PYTHONPATH=$root/tests/harness:$root/deploy/cluster
exec "$python" -B "$root/tests/conformance/conformance.py" "$@"
