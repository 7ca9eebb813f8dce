#!/bin/bash
# Builds the fuzzers with Clang, ASan and UBSan, and runs each for a while.
#
#   tests/fuzz/run.sh [SECONDS [NAME...]]     # default: 30 seconds, all fuzzers
#
# Corpora, logs and crashing inputs stay in ~/.cache/barnabas-fuzz. Exits 1 if a fuzzer crashed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
seconds=${1:-30}
names=("${@:2}")
if [[ ! $seconds =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: tests/fuzz/run.sh [SECONDS [NAME...]]" >&2
  exit 2
fi

deploy/install_deps.sh --no-lint --no-test --fuzz
work=${XDG_CACHE_HOME:-$HOME/.cache}/barnabas-fuzz
mkdir -p "$work"
# By itself, Clang would use the distribution's older standard library.
gcc_files=$(dirname "$("$(deploy/gcc.sh)" -print-libgcc-file-name)")
tools/bazel build --config=fuzz //tests/fuzz "--repo_env=BAZEL_CXXOPTS=--gcc-install-dir=$gcc_files" \
  "--linkopt=--gcc-install-dir=$gcc_files" "--linkopt=-Wl,-rpath,$gcc_files" \
  "--linkopt=/usr/lib/llvm-22/lib/clang/22/lib/linux/libclang_rt.fuzzer_no_main-$(uname -m).a"
cp -f bazel-bin/tests/fuzz/fuzz "$work"
((${#names[@]})) || mapfile -t names < <("$work/fuzz")

status=0
for name in "${names[@]}"; do
  mkdir -p "$work/$name"
  # Printing the name of each function reached would take most of the handlers fuzzer's time.
  if "$work/fuzz" "$name" "$work/$name" -max_total_time="$seconds" -max_len=16384 -timeout=10 \
    -malloc_limit_mb=256 -print_funcs=0 -artifact_prefix="$work/$name-" >"$work/$name.log" 2>&1; then
    echo "$name: $(tail -n 1 "$work/$name.log")"
  else
    tail -n 60 "$work/$name.log"
    echo "$name: FAILED. Repeat it with: $work/fuzz $name FILE"
    status=1
  fi
done
exit "$status"
