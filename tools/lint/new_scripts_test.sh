#!/bin/bash
# The tree passes new_scripts.sh, and each of its three checkers rejects a faulty file.
# Reads the tree itself, so it is run each time (tag "external").
set -euo pipefail
check=$(dirname "$(realpath "${BASH_SOURCE[0]}")")/new_scripts.sh
"$check"

tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
mkdir "$tree/tests"
printf '#!/bin/bash\ncd somewhere\n' | tee "$tree/tests/run.sh" >"$tree/unchecked_cd.sh"
printf 'import os\n' >"$tree/tests/unused_import.py"
printf 'def one(x):\n    return x\n' | tee "$tree/tests/untyped_helper.py" >"$tree/untyped.py"
if said=$("$check" "$tree"); then
  echo "faulty files pass"
  exit 1
fi
named=$(grep -oE '^[a-z_/]+\.(py|sh):' <<<"$said" | LC_ALL=C sort -u | tr -d '\n')
if [[ $named != tests/unused_import.py:unchecked_cd.sh:untyped.py: ]]; then
  echo "the wrong files are reported: $said"
  exit 1
fi
