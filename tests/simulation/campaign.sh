#!/bin/bash
# Runs new seeds on all cores for a given time and prints their totals as one row: date, commit,
# seeds, minutes, runs, simulated hours, faults, acknowledged, consumed, violations.
#
#   tests/simulation/campaign.sh --minutes 60 [--jobs N] [--reports DIR] [--first SEED] [SIMULATE_OPTION...]
#
# The row is appended to DIR/campaigns.txt, and the next campaign continues after its last seed.
# With options of simulate (--beyond, --set, --plant) the runs differ, so the row is only printed.
# Failure reports stay in DIR. Exits with 1 if a seed failed, or, without a row, if a process died.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

minutes=10
jobs=$(nproc)
reports=${TMPDIR:-/tmp}/barnabas-campaign
first=
options=()
while (($#)); do
  case "$1" in
    --minutes) minutes=$2 && shift 2 ;;
    --jobs) jobs=$2 && shift 2 ;;
    --first) first=$2 && shift 2 ;;
    --reports) reports=$2 && shift 2 ;;
    --help | -h)
      sed -n '2,/^set/{/^# \{0,1\}/s///p}' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    *) options+=("$1") && shift ;;
  esac
done

record=$reports/campaigns.txt
mkdir -p "$reports"
touch "$record"
if [[ -z $first ]]; then
  last=$(sed -n 's/^| [0-9-]* | [0-9a-f]* | [0-9]*-\([0-9]*\) |.*/\1/p' "$record" | sort -n | tail -1)
  # docs/internals/simulation.md covers the seeds up to 2002000.
  first=$((${last:-2002000} + 1))
fi

deploy/install_deps.sh --only=build,test-libraries >&2
tools/bazel build --noshow_progress //tests/simulation:simulate
simulate=$reports/simulate # a copy: the tree may be built again meanwhile
rm -f "$simulate" "$reports"/totals.*
cp bazel-bin/tests/simulation/simulate "$simulate"
commit=$(git rev-parse --short HEAD)

children=()
for ((job = 0; job < jobs; ++job)); do
  "$simulate" --minutes "$minutes" --first $((first + job)) --stride "$jobs" \
    --totals "$reports/totals.$job" "${options[@]}" >"$reports/$commit-$((first + job)).log" 2>&1 &
  children+=($!)
done
trap 'kill "${children[@]}" 2>/dev/null || true' INT TERM
failed=0
lost=0
for child in "${children[@]}"; do
  code=0
  wait "$child" || code=$?
  case $code in
    0) ;;
    11 | 12 | 13) failed=1 ;; # runs that failed, and are counted
    *)
      echo "a process of the campaign ended with $code" >&2
      lost=1
      ;;
  esac
done
if ((lost)); then
  echo "what it counted is missing, so nothing is recorded; reports: $reports" >&2
  exit 1
fi

cat "$reports"/totals.* | awk -F= -v first="$first" -v commit="$commit" -v date="$(date -u +%F)" \
  -v minutes="$minutes" '
  $1 == "last" { if ($2 > last) last = $2; next }
  /^fault:/ { sub(/^fault:/, "", $1); if (!($1 in faults)) kinds[++n] = $1 }
  n && $1 == kinds[n] || $1 in faults { faults[$1] += $2; all += $2; next }
  { sum[$1] += $2 }
  END {
    for (i = 1; i <= n; ++i)
      if (faults[kinds[i]]) by = by (by == "" ? "" : ", ") kinds[i] " " faults[kinds[i]]
    printf "| %s | %s | %d-%d | %s | %d | %.1f | %d (%s) | %d | %d | %d |\n", date, commit, first,
      last, minutes, sum["seeds"], sum["simulated_us"] / 3.6e9, all, by, sum["acknowledged"],
      sum["consumed"], sum["violations"]
  }' >"$reports/row"
if ((${#options[@]} == 0)); then cat "$reports/row" >>"$record"; fi
cat "$reports/row"
echo "reports: $reports"
exit "$failed"
