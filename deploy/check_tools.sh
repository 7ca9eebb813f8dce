#!/bin/bash
# Checks that the gcc and the python3 on PATH are new enough to build and test Barnabas.
#
# BARNABAS_DISTRIBUTION_TOOLS=1 accepts the older ones of the supported distributions. They build the
# binaries and the packages, but not the tests.
set -euo pipefail

gcc=16 python=3.14
if [[ ${BARNABAS_DISTRIBUTION_TOOLS:-} == 1 ]]; then gcc=12 python=3.11; fi

# require NAME OLDEST COMMAND...: the command's output ends with the version.
failed=0
require() {
  local found
  found=$("${@:3}") || found=''
  found=${found##* }
  if [[ $found != [0-9]* ]] || ! printf '%s\n' "$2" "$found" | sort --version-sort --check=quiet; then
    echo "Barnabas needs $1 $2 or later as \`$3\` on PATH, and found ${found:-none}." >&2
    failed=1
  fi
}
require GCC "$gcc" gcc -dumpfullversion
require Python "$python" python3 --version

if ((failed)) && [[ ${BARNABAS_DISTRIBUTION_TOOLS:-} != 1 ]]; then
  echo "To build with the distribution's own versions instead, set BARNABAS_DISTRIBUTION_TOOLS=1." >&2
fi
exit "$failed"
