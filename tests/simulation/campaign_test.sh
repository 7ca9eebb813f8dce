#!/bin/bash
# What campaign.sh makes of its processes' ends: in a tree of its own, with a simulator that only
# says what it would have counted.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
mkdir -p "$tree"/{tests/simulation,reports,bin,deploy,tools/build,bazel-bin/tests/simulation}
cp "$here/campaign.sh" "$tree/tests/simulation/"
for command in deploy/install_deps.sh tools/bazel bin/git; do
  printf '#!/bin/bash\necho abc1234\n' >"$tree/$command"
done
# Process N ends with the N-th number of $ENDS; one that is killed has told nothing.
cat >"$tree/bazel-bin/tests/simulation/simulate" <<'FAKE'
#!/bin/bash
while (($#)); do
  case "$1" in
    --first) first=$2 ;;
    --totals) totals=$2 ;;
  esac
  shift
done
code=$(cut -d' ' -f$((first % 2 + 1)) <<<"$ENDS")
((code == 137)) && exit 137
printf 'seeds=10\nlast=%d\nsimulated_us=3600000000\nfault:kill-all=5\n' $((first + 20)) >"$totals"
exit "$code"
FAKE
chmod +x "$tree"/{bin/git,deploy/install_deps.sh,tools/bazel} "$tree/bazel-bin/tests/simulation/simulate"
export PATH="$tree/bin:$PATH" ENDS

record=$tree/reports/campaigns.txt
touch "$record"
failed=0
# ENDS, what the campaign must end with, lines that it must add, options.
check() {
  local ends=$1 expected=$2 lines=$3 code=0
  shift 3
  cp "$record" "$tree/before"
  ENDS=$ends "$tree/tests/simulation/campaign.sh" --minutes 7 --jobs 2 --reports "$tree/reports" \
    "$@" >"$tree/said" 2>&1 || code=$?
  local added
  added=$(diff "$tree/before" "$record" |
    grep -c '^> | [0-9-]* | abc1234 | [0-9]*-[0-9]* | 7 | 20 | 2.0 | 10 (kill-all 10) |' || true)
  if [[ $code -ne $expected || $added -ne $lines ]]; then
    echo "processes that end with $ends $*: the campaign ended with $code, expected $expected," \
      "and added $added lines, expected $lines:"
    cat "$tree/said"
    failed=1
  fi
}
check "0 0" 0 1
check "0 13" 1 1
check "11 12" 1 1
check "0 137" 1 0
check "0 1" 1 0
check "0 0" 0 0 --beyond
# A failure of an earlier campaign with the same commit is not one of this campaign.
echo correctness >"$tree/reports/abc1234-1.log"
check "0 0" 0 1
# Each campaign continues after the last recorded seed, unless --first names another.
check "0 0" 0 1 --first 500
starts=$(cut -d'|' -f4 "$record" | cut -d- -f1 | xargs)
if [[ $starts != "2002001 2002023 2002045 2002067 500" ]]; then
  echo "the campaigns started at the seeds $starts"
  failed=1
fi
exit "$failed"
