#!/bin/bash
# What lint is to find it finds, and what is sound it lets pass: format, a guarded field that is
# touched without its mutex, a use after a move.
set -uo pipefail
scratch=${TEST_TMPDIR:-$(mktemp -d)}
run=tools/lint/run.sh
failures=0

# verdict WANTED NAME WHAT [WORD]: runs the action on $scratch/NAME.
verdict() {
  local wanted=$1 name=$2 what=$3 word=${4:-} said rc=0
  local more=()
  if [[ $what == tidy ]]; then
    more=(tools/lint/own_declarations.so -std=c++23 -Wthread-safety -I. --config=tools/lint/clang.cfg
      -include-pch tools/lint/headers.pch)
  fi
  rm -f "$scratch/stamp"
  said=$("$run" "$what" "$scratch/stamp" "$scratch/$name" "${more[@]}" 2>&1) || rc=$?
  if [[ $wanted == good && ($rc -ne 0 || ! -e $scratch/stamp) ]]; then
    echo "FAILED: $what finds fault with $name: $said"
  elif [[ $wanted == bad && ($rc -eq 0 || -e $scratch/stamp) ]]; then
    echo "FAILED: $what lets $name pass"
  elif [[ -n $word && $said != *"$word"* ]]; then
    echo "FAILED: $what on $name does not say '$word': $said"
  else
    echo "$what, $name: $wanted"
    return
  fi
  failures=$((failures + 1))
}

counter() { # the body of add()
  cat <<EOF
#include "common/mutex.h"

class Counter {
 public:
  void add() {
$1
  }

 private:
  barnabas::Mutex mutex_;
  int count_ GUARDED_BY(mutex_) = 0;
};

void count(Counter& counter) { counter.add(); }
EOF
}

cp .clang-format "$scratch" # as it lies above every file of the tree
echo 'int one() { return 1; }' >"$scratch/formatted.cc"
echo 'int  one( ) {return 1;}' >"$scratch/unformatted.cc"
counter '    const barnabas::MutexLock lock(mutex_);
    ++count_;' >"$scratch/guarded.cc"
counter '    ++count_;' >"$scratch/unguarded.cc"
cat >"$scratch/moved.cc" <<'EOF'
#include <string>
#include <utility>

std::string twice(std::string text) {
  std::string out = std::move(text);
  return out + text;
}
EOF
cat >"$scratch/library.cc" <<'EOF'
#include <expected>
#include <format>
#include <ranges>
#include <string>
#include <vector>

std::expected<std::string, int> numbers(const std::expected<int, int>& count) {
  return count.transform([](int end) {
    return std::format("{}", std::views::iota(0, end) | std::ranges::to<std::vector>());
  });
}
EOF

printf 'message One {\n  int32 one = 1;\n}\n' >"$scratch/formatted.proto"
echo 'message One { int32  one=1; }' >"$scratch/unformatted.proto"

verdict good formatted.cc format
verdict bad unformatted.cc format "run clang-format-22 -i"
verdict good formatted.proto format
verdict bad unformatted.proto format
verdict good guarded.cc tidy
verdict good library.cc tidy # needs the standard library of GCC 16
verdict bad unguarded.cc tidy thread-safety
verdict bad moved.cc tidy bugprone-use-after-move
# In a unity chunk, a finding names the source file and its line.
printf '#include "%s"\n' formatted.cc moved.cc unguarded.cc >"$scratch/chunk.cc"
verdict bad chunk.cc tidy moved.cc:6:
verdict bad chunk.cc tidy unguarded.cc:6:
# One file of a chunk must not hide a header's name from the next.
echo 'inline constexpr int kSize = 1;' >"$scratch/size.h"
echo 'namespace n { namespace { constexpr int kSize = 2; } int two() { return kSize; } }' >"$scratch/hides.cc"
printf '#include "size.h"\nnamespace n { int one() { return kSize; } }\n' >"$scratch/uses.cc"
printf '#include "%s"\n' uses.cc hides.cc >"$scratch/apart.cc"
printf '#include "%s"\n' hides.cc uses.cc >"$scratch/hidden.cc"
verdict good apart.cc tidy
verdict bad hidden.cc tidy "only through its unit"
# Nor may a header that only the other file includes.
echo 'namespace n { inline constexpr int kSize = 2; }' >"$scratch/inner.h"
echo '#include "inner.h"' >"$scratch/hides.cc"
verdict good apart.cc tidy
verdict bad hidden.cc tidy "inner.h, which this file sees only through its unit"
exit "$failures"
