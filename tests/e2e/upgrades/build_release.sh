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
  bazel=$PWD/tools/bazel
  source=$(mktemp -d)
  trap 'rm -rf "$source"' EXIT
  git archive "$commit" | tar -x -C "$source"
  cd "$source"
  # The releases before 0.2.0 were written for the distribution's compiler.
  options=(--compilation_mode=opt)
  case $commit in 349bd24 | 31ae2deb | 4e457c19) options+=(--repo_env=CC=/usr/bin/gcc --copt=-g0 --disk_cache=) ;; esac
  "$bazel" build "${options[@]}" \
    //broker:barnabas-broker //controller:barnabas-controller //cli:barnabas >&2
  mkdir -p "$bin.new"
  cp -f bazel-bin/broker/barnabas-broker bazel-bin/controller/barnabas-controller bazel-bin/cli/barnabas "$bin.new"
  "$bazel" clean --expunge >&2
  mv "$bin.new" "$bin"
fi
echo "$bin"
