#!/bin/bash
# Checks the Python and shell files that exempt.txt does not list: ruff and shellcheck on all of
# them, and mypy on Python files outside tests.
#
#   tools/lint/new_scripts.sh [DIRECTORY]
#
# BARNABAS_PYTHON names a Python with ruff and mypy; tests/run.sh installs one.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
# shellcheck source=tests/client_setup.sh
source "$here/../../tests/client_setup.sh"
cd "${1:-$here/../..}"

shell=() scripts=() typed=()
while IFS= read -r file; do
  case $file in
    tests/*.py | *_test.py) scripts+=("$file") ;;
    *.py) scripts+=("$file") typed+=("$file") ;;
    *) shell+=("$file") ;;
  esac
done < <(find . -name '.?*' '!' -name .ci -prune -o -type f \
  '(' -name '*.py' -o -name '*.sh' -o '!' -name '*.*' -perm -u+x ')' -printf '%P\n' |
  grep -vxFf "$here/exempt.txt")

failed=0
if ((${#shell[@]})); then shellcheck --format=gcc "${shell[@]}" || failed=1; fi
if ((${#scripts[@]})); then
  "$python" -m ruff check --quiet --no-cache --output-format=concise --config "$here/../../ruff.toml" \
    "${scripts[@]}" || failed=1
fi
if ((${#typed[@]})); then
  "$python" -m mypy --strict --follow-imports=silent --ignore-missing-imports --allow-untyped-calls \
    --explicit-package-bases --cache-dir=/dev/null --no-error-summary "${typed[@]}" || failed=1
fi
exit "$failed"
