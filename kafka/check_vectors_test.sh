#!/bin/bash
# The program that a person runs on vector files: its last line, its exit code, and that it takes
# files as they come.
#   check_vectors_test.sh CHECK_VECTORS
set -uo pipefail
check=$PWD/$1
scratch=${TEST_TMPDIR:-$(mktemp -d)}
failures=0

# expect LAST_LINE CODE FILE...
expect() {
  local line=$1 code=$2 said rc=0
  shift 2
  said=$("$check" "$@" 2>"$scratch/errors") || rc=$?
  if [[ $(tail -n 1 <<<"$said") != "$line" || $rc != "$code" ]]; then
    echo "FAILED: check_vectors $*: exit $rc instead of $code, '$line' is not the last line of:"
    echo "$said"
    head -n 5 "$scratch/errors"
    failures=$((failures + 1))
  fi
}

sound='{"message":"TransactionLog","record":0,"kind":"key","version":0,"case":"x",'
sound+='"hex":"00026162","framed":"000000026162","json":{"transactionalId":"ab"}}'
printf '%s\n\n%s\n' "$sound" "$sound" >"$scratch/sound.jsonl"
printf '%s\n%s\n' "$sound" "${sound/00026162/00026163}" >"$scratch/wrong.jsonl"
gzip -c "$scratch/sound.jsonl" >"$scratch/compressed"
head -c 60 "$scratch/compressed" >"$scratch/cut"

expect '2 passed, 0 failed' 0 "$scratch/sound.jsonl"
expect '2 passed, 0 failed' 0 "$scratch/compressed"
expect '1 passed, 1 failed' 1 "$scratch/wrong.jsonl"
grep -q "wrong.jsonl:2: " "$scratch/errors" || {
  echo "FAILED: the line that disagrees is not named: $(cat "$scratch/errors")"
  failures=$((failures + 1))
}
expect '2 passed, 1 failed' 1 "$scratch/sound.jsonl" "$scratch/no-such-file"
expect '0 passed, 1 failed' 1 "$scratch/cut"
expect '0 passed, 1 failed' 1 "$scratch" # a directory
expect '' 2

# Skipped vectors are counted apart; all the others agree.
said=$("$check" kafka/testdata/{scram,record-batches-reject}.jsonl.zst) || failures=$((failures + 1))
if ! grep -Eq '^[1-9][0-9]* lines skipped: scram exchanges$' <<<"$said" ||
  [[ $(tail -n 1 <<<"$said") != '109 passed, 0 failed' ]]; then
  echo "FAILED: $said"
  failures=$((failures + 1))
fi

# As `bazel run` starts it: names are meant from where the person stands.
(cd / && BUILD_WORKING_DIRECTORY=$scratch "$check" sound.jsonl >/dev/null) || {
  echo "FAILED: a relative name is not found under bazel run"
  failures=$((failures + 1))
}
exit "$failures"
