#!/bin/bash
# Builds a release from this repository's history, once, and prints the directory of its binaries.
# The first run takes about fifteen minutes on two cores.
#   build_release.sh [COMMIT]   the previous release by default
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

commit=${1:-bcf617af}
bin="${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-$commit"
if [[ ! -d $bin ]]; then
  deploy/install_deps.sh --no-lint --no-test >&2
  bazel=$PWD/tools/bazel gcc=$(deploy/gcc.sh)
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar -x -C "$source"
  cd "$source"
  # The releases before 0.2.0 were written for the distribution's compiler.
  case $commit in 349bd24 | 31ae2deb | 4e457c19) gcc=/usr/bin/gcc ;; esac
  "$bazel" build --compilation_mode=opt "--repo_env=CC=$gcc" \
    //broker:barnabas-broker //controller:barnabas-controller //cli:barnabas >&2
  mkdir -p "$bin.new"
  cp -f bazel-bin/broker/barnabas-broker bazel-bin/controller/barnabas-controller bazel-bin/cli/barnabas "$bin.new"
  "$bazel" clean --expunge >&2
  mv "$bin.new" "$bin"
fi
echo "$bin"
