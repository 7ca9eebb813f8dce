#!/bin/bash
# From a clone to a running cluster, with its main job shown: a broker that leads is killed while
# records go in, and every acknowledged one is there.
#
#   deploy/quickstart.sh            # install, build, start, show; again: only show
#   deploy/quickstart.sh --stop     # end the cluster; its data stays
#   deploy/quickstart.sh --fresh    # empty it first
#   deploy/quickstart.sh --bin DIR  # use these binaries: install and build nothing
#   deploy/quickstart.sh --help     # --dir, ports, number of lines
set -euo pipefail
deploy=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

building=1
for arg in "$@"; do
  case "$arg" in --stop | --help | -h | --bin | --bin=*) building=0 ;; esac
done
if ((building)); then
  echo "The quickstart installs what is missing: Bazel, mold and C++ libraries with apt, and GCC 16 from conda-forge."
  echo "Then it builds Barnabas. The first run takes 15 to 20 minutes on two cores."
  "$deploy/install_deps.sh" --only=build
elif ! command -v python3 >/dev/null; then
  echo "quickstart.sh: install Python 3.11 or later"
  exit 1
fi >&2
exec python3 "$deploy/quickstart/main.py" "$@"
