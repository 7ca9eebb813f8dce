#!/bin/sh
# Fails if a FILE includes a header of the project that the file HEADERS does not list (library.bzl).
#   check_includes.sh LABEL STAMP HEADERS FILE...
set -eu
label=$1 stamp=$2
shift 2
awk -F '["<>]' -v label="$label" '
  FILENAME == ARGV[1] {
    sub(/^bazel-out\/[^\/]*\/bin\/(.*\/_cc\/[^\/]*\/)?/, "")
    declared[$0]
    next
  }
  /^[ \t]*#[ \t]*include[ \t]*("|<proto\/)/ && !($2 in declared) {
    print FILENAME ":" FNR ": error: " $2 " is not a header of " label " or of its deps"
    failed = 1
  }
  END { exit failed }' "$@" >&2
: >"$stamp"
