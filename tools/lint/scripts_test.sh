#!/bin/bash
# Python, shell and Bazel files, which clang-format does not know: no tabs, no blanks at the end of
# a line, at most 120 columns, a line end at the end; Python and shell parse. And what clang-format
# knows and no target has that lint looks at: the C++ of tools/, Java and JavaScript.
# Reads the tree itself, so it is run each time (tag "external").
#   scripts_test.sh [DIRECTORY]   another tree
set -euo pipefail
export LC_ALL=C.UTF-8
cd "${1:-$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../..}"

# Scripts without an ending are those that can be run.
mapfile -t files < <(find . -name '.?*' '!' -name .ci -prune -o -type f -size +0 '(' -name '*.py' \
  -o -name '*.sh' -o '!' -name '*.*' -perm -u+x -o -name '*.bzl' -o -name '*.BUILD' \
  -o -name BUILD.bazel -o -name WORKSPACE ')' -print)

found=$(
  grep -nHP '\t|\s$|.{121}' "${files[@]}" || true
  for file in "${files[@]}"; do
    if [[ $(tail -c 1 "$file") ]]; then echo "$file: no line end at its end"; fi
    if [[ $file == *.sh || -x $file && $file != *.py ]]; then bash -n "$file" 2>&1 || true; fi
  done
  find . -path './tools/*.cc' -o -path './tools/*.h' -o -name '*.java' -o -name '*.js' |
    xargs clang-format-22 --dry-run --Werror 2>&1 || true
  python3 -c '
import sys
for path in filter(lambda path: path.endswith(".py"), sys.argv):
    try:
        compile(open(path, "rb").read(), path, "exec")
    except SyntaxError as error:
        print(f"{path}:{error.lineno}: {error.msg}")' "${files[@]}"
)
if [[ $found ]]; then
  echo "a tab, a blank at the end of the line, more than 120 columns, or what is said there:"
  echo "$found"
  exit 1
fi
[[ $# -gt 0 ]] && exit

# And it would notice.
wrong=$(mktemp -d)
trap 'rm -rf "$wrong"' EXIT
mkdir "$wrong/.ci" "$wrong/tools"
printf 'int  one;\n' | tee "$wrong/format.java" >"$wrong/tools/format.h"
printf 'if true; then\n' | tee "$wrong/syntax.sh" >"$wrong/.ci/syntax"
chmod +x "$wrong/.ci/syntax"
printf 'def one(:\n    pass\n' >"$wrong/syntax.py"
printf 'one = 1\n\ttwo = 2\n' >"$wrong/tab.bzl"
printf 'one = 1 \n' >"$wrong/blank.BUILD"
printf '# %0120d\n' 0 >"$wrong/BUILD.bazel"
printf 'one = 1' >"$wrong/end.py"
said=$("$BASH" "${BASH_SOURCE[0]}" "$wrong" || true)
for name in tools/format.h format.java syntax.sh .ci/syntax syntax.py tab.bzl blank.BUILD BUILD.bazel end.py; do
  if ! grep -qF "./$name:" <<<"$said"; then
    echo "$name passes"
    exit 1
  fi
done
