#!/bin/bash
# Installs what an example needs, then runs its demo.py.
#
#   examples/scaffold/launch.sh NAME [java] [postgresql]
#
# Builds Barnabas, unless BARNABAS_BIN names a directory with the three binaries.
set -euo pipefail
if [[ -n ${BARNABAS_BIN:-} ]]; then BARNABAS_BIN=$(realpath "$BARNABAS_BIN"); fi
cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.."
source tests/client_setup.sh
name=$1
shift

for need; do
  case $need in
    java)
      if ! command -v javac >/dev/null || ! command -v mvn >/dev/null; then deploy/install_deps.sh --only=java; fi
      export BARNABAS_KAFKA=$cache/barnabas-kafka
      tests/differential/fetch_kafka.sh "$BARNABAS_KAFKA"
      ;;
    postgresql)
      if ! compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null; then deploy/install_deps.sh --only=postgresql; fi
      ;;
  esac
done

if ! python3 -c 'import ensurepip' 2>/dev/null; then deploy/install_deps.sh --only=python; fi
examples_env=$cache/barnabas-examples/python
install_python_env "$examples_env" examples/requirements.txt

if [[ -z ${BARNABAS_BIN:-} ]]; then
  echo "Building Barnabas. The first build takes several minutes."
  deploy/install_deps.sh --only=build
  tools/bazel build //cli:barnabas //broker:barnabas-broker //controller:barnabas-controller
  BARNABAS_BIN=$(tools/bazel info bazel-bin)/examples-bin
  mkdir -p "$BARNABAS_BIN"
  ln -sf ../cli/barnabas ../broker/barnabas-broker ../controller/barnabas-controller "$BARNABAS_BIN"
fi
for binary in barnabas barnabas-broker barnabas-controller; do
  if [[ ! -x $BARNABAS_BIN/$binary ]]; then
    echo "There is no $binary in $BARNABAS_BIN. Correct BARNABAS_BIN, or unset it to build Barnabas." >&2
    exit 2
  fi
done

export BARNABAS_BIN PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1
exec "$examples_env/bin/python" -m "examples.$name.demo"
