#!/bin/bash
# One lint action (lint.bzl), which prints only what is wrong:
#   run.sh format STAMP FILE...
#   run.sh tidy STAMP FILE PLUGIN FLAG...
set -euo pipefail
what=$1 stamp=$2 file=$3
shift 3
case $what in
  format)
    if ! clang-format-22 --dry-run --Werror "$file" "$@"; then
      echo "format: run clang-format-22 -i on the files above" >&2
      exit 1
    fi
    ;;
  tidy)
    if ! out=$(clang-tidy-22 --load="$1" --quiet --config-file=.clang-tidy "$file" -- \
      -x c++ "${@:2}" 2>&1); then
      grep -v -e 'warnings generated' -e '^Suppressed' -e '^Use -header-filter' <<<"$out" >&2
      exit 1
    fi
    ;;
esac
# For coverage.py: the files that the chunk includes.
sed -n 's/^#include "\(.*\.cc\)"$/\1/p' "$file" >"$stamp"
