#!/bin/bash
# Each name in INJECTED_BUG("...") and reached("...") in the code stands in mistakes.txt and marks.txt,
# and each name there stands in the code: a list that has gone stale promises what nobody checks.
# Each mistake names the files that plant it and must see it, and each mark that the whole cluster
# does not demand the test that does: these must say so, and be built by their folder's BUILD.bazel.
# Reads the tree itself, so it is run each time (tag "external").
#   names_test.sh [DIRECTORY]   with other lists than the tree's
set -euo pipefail
export LC_ALL=C
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
lists=$(realpath "${1:-$here}")
cd "$here/../.."
failed=0

names_in_code() {
  grep -rPzo --include='*.cc' --include='*.h' --exclude='*_test.cc' "\b$1\(\s*\"\K[^\"]+" \
    broker cli controller kafka metadata raft storage | tr '\0' '\n' | sed 's/^[^:]*\.\(cc\|h\)://' |
    sort -u
}

fail() {
  echo "tests/simulation/$1"
  failed=1
}

compare() {
  local word=$1 list=$2
  local known
  known=$(sed -e "/^#/d" -e "/^$/d" -e "s/ *|.*//" "$lists/$list" | sort)
  if [[ $(uniq -d <<<"$known") ]]; then
    fail "$list names twice: $(uniq -d <<<"$known")"
  fi
  while IFS= read -r name; do
    [[ -z $name ]] && continue
    fail "$list lacks \"$name\", which is in the code: $word(\"$name\")"
  done < <(comm -23 <(names_in_code "$word") <(sort -u <<<"$known"))
  while IFS= read -r name; do
    [[ -z $name ]] && continue
    fail "$list has \"$name\", and no $word(\"$name\") is in the code"
  done < <(comm -13 <(names_in_code "$word") <(sort -u <<<"$known"))
}

# Who is said to catch it, or to demand it, must know of it, and must be run.
check_file() {
  local list=$1 name=$2 file=$3
  if [[ ! -f $file ]]; then
    fail "$list: \"$name\" names $file, which is not there"
  elif ! grep -qF -e "\"$name\"" -e "| $name |" "$file"; then
    fail "$list: \"$name\" names $file, which does not know of it"
  else
    local build
    build=$(dirname "$file")/BUILD.bazel
    local target rule=folder_library
    target=$(basename "$file" .cc)
    if [[ $file == *_test.cc ]]; then rule=folder_test; fi
    if ! grep -qE "^$rule\(|\"$target(\.cc)?\"" "$build"; then
      fail "$list: \"$name\" names $file, which $build does not build"
    fi
  fi
}

check_files() {
  local list=$1 needed=$2
  local name files file
  while IFS='|' read -r name files; do
    name=${name%"${name##*[![:space:]]}"}
    if [[ -z ${files// /} && $needed = needed ]]; then
      fail "$list: nothing catches \"$name\": name the test that plants it and must see it"
    fi
    for file in $files; do check_file "$list" "$name" "$file"; done
  done < <(sed -e "/^#/d" -e "/^$/d" "$lists/$list")
}

compare INJECTED_BUG mistakes.txt
compare reached marks.txt
check_files mistakes.txt needed
check_files marks.txt ""
[[ $# -gt 0 || $failed -ne 0 ]] && exit "$failed"

# And it would notice: the same with wrong lists.
wrong=$(mktemp -d)
trap 'rm -rf "$wrong"' EXIT
sed -e 's/^\(raft: votes twice\) |.*/\1/' \
  -e 's,^\(group: loses a parked join\) |.*,\1 | raft/core/simulation_test.cc,' \
  -e '/^raft: learner counted/d' "$lists/mistakes.txt" >"$wrong/mistakes.txt"
{
  cat "$lists/marks.txt"
  echo "raft: never | raft/no_such_test.cc"
} >"$wrong/marks.txt"
said=$("$BASH" "${BASH_SOURCE[0]}" "$wrong" || true)
for expected in 'nothing catches "raft: votes twice"' \
  '"group: loses a parked join" names raft/core/simulation_test.cc, which does not know of it' \
  'lacks "raft: learner counted", which is in the code' \
  'has "raft: never", and no reached("raft: never") is in the code' \
  '"raft: never" names raft/no_such_test.cc, which is not there'; do
  if ! grep -qF "$expected" <<<"$said"; then
    echo "wrong lists pass; nobody said: $expected"
    failed=1
  fi
done
exit "$failed"
