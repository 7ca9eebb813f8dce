#!/bin/bash
# Runs ESLint on all JavaScript, and the type checker and Prettier on the console's pages. Installs
# them from npm on first use, in the versions of javascript/package-lock.json.
#
#   tools/lint/javascript.sh [--format] [DIRECTORY]    # --format: lets Prettier rewrite the files
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
mode=--check
if [[ ${1:-} == --format ]]; then
  mode=--write
  shift
fi
cd "${1:-$here/../..}"

tools=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-javascript
if ! cmp -s "$here/javascript/package-lock.json" "$tools/installed"; then
  mkdir -p "$tools"
  cp "$here"/javascript/package{,-lock}.json "$tools"
  (cd "$tools" && timeout 300 npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2)
  cp "$here/javascript/package-lock.json" "$tools/installed"
fi
# The file's imports are resolved from its own folder.
cp "$here/javascript/eslint.config.mjs" "$tools"

mapfile -t files < <(find . -name '.?*' -prune -o -name node_modules -prune -o -type f \
  '(' -name '*.js' -o -name '*.mjs' -o -name '*.cjs' ')' -print)
bin=$tools/node_modules/.bin
failed=0
"$bin/prettier" "$mode" --log-level=warn --print-width=100 'console/web/**/*.{js,css,html}' || failed=1
"$bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings=0 "${files[@]}" || failed=1
"$bin/tsc" --project console/web || failed=1
exit "$failed"
