#!/bin/bash
# Runs one end-to-end test in a network of its own, with only the loopback interface up: its ports
# are free, and nothing it does reaches beyond. Where that is not allowed it takes part in the host's
# network, on ports that the test picks.
#
#   run.sh [--secure] tests/e2e/FOLDER/NAME_test.py [test names]
set -euo pipefail
python=${BARNABAS_PYTHON:-python3}
export PYTHONPATH=$PWD/tests/harness
if [[ $1 == --secure ]]; then # tests/harness/secure_mode.py
  export BARNABAS_SECURE=1 PYTHONPATH=$PYTHONPATH:$PYTHONPATH/secure_site
  shift
fi
if unshare --net --mount true 2>/dev/null; then
  # shellcheck disable=SC2016 # the inner shell reads its own namespace
  exec unshare --net --mount sh -c \
    'ip link set lo up; export BARNABAS_OWN_NETWORK="$(readlink /proc/self/ns/mnt)"; exec "$@"' sh "$python" -B "$@"
fi
exec "$python" -B "$@"
