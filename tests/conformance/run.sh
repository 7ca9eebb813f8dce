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
cache=${XDG_CACHE_HOME:-$HOME/.cache}

cannot_run() {
  echo "COULD NOT RUN: $1" >&2
  exit 2
}

python=${BARNABAS_PYTHON:-$cache/barnabas-python/bin/python}
if [[ -z ${BARNABAS_PYTHON:-} ]] && ! "$python" -c 'import confluent_kafka' 2>/dev/null; then
  echo "installing the Python clients into $cache/barnabas-python"
  python3 -m venv "$cache/barnabas-python" || cannot_run "python3 -m venv failed; run deploy/install_deps.sh"
  "$python" -m pip install --quiet --disable-pip-version-check -r "$root/tests/requirements.txt" ||
    cannot_run "pip could not install the Python clients"
  cp "$root/tests/requirements.txt" "$cache/barnabas-python"
fi

export PATH=$PATH:/usr/sbin:/sbin PYTHONPATH=$root/tests/harness:$root/deploy/cluster
exec "$python" -B "$root/tests/conformance/conformance.py" "$@"
