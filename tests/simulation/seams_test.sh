#!/bin/bash
# What a daemon does is decided by what comes through its four seams: time, chance, messages, disks.
# So nothing but the real sides of those, and what starts a process, may ask the operating system
# for the time or for chance, start threads, or sleep: a seed would no longer give the same run.
# Reads the tree itself, so it is run each time (tag "external").
#   seams_test.sh [DIRECTORY]   another tree
set -euo pipefail
export LC_ALL=C
cd "${1:-$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../..}"

# The seams' real sides, and what no simulated process has.
allowed='common/(clock|random|process/(cpu_limit|logging|process|service_manager))\.cc|common/(net|grpc)/'
allowed+='|common/process/call_thread\.'
allowed+='|common/tls/|storage/disk/(overlap|posix_disk)\.cc|(broker|controller)/server/daemon\.cc'
banned='(system|steady|high_resolution)_clock::now|\b(gettimeofday|clock_gettime)\('
banned+='|\btime\((nullptr|NULL|0)\)|random_device|mt19937|/dev/u?random|absl::(Now|BitGen)\b'
banned+='|\b(s?rand|getrandom|getentropy|arc4random)\(|\bget(pid|tid)\(|pthread_create'
banned+='|std::(j?thread|async|this_thread)\b|\b(u|nano)?sleep(_for|_until)?\('

found=$(grep -rnE --include='*.cc' --include='*.h' --exclude='*_test.cc' --exclude-dir=testing \
  "$banned" broker common controller kafka metadata monitoring raft security storage |
  grep -vE "^($allowed)" | grep -vE '^[^:]*:[0-9]*: *//' || true)
if [[ $found ]]; then
  echo "not through a seam (common/clock.h, random.h, executor.h):"
  echo "$found"
  exit 1
fi
[[ $# -gt 0 ]] && exit

# And it would notice.
wrong=$(mktemp -d)
trap 'rm -rf "$wrong"' EXIT
mkdir -p "$wrong"/{broker,common,controller,kafka,metadata,monitoring,raft,security,storage}
echo 'const auto now = std::chrono::steady_clock::now();' >"$wrong/raft/core.cc"
if "$BASH" "${BASH_SOURCE[0]}" "$wrong" >/dev/null; then
  echo "a core that reads the clock passes"
  exit 1
fi
