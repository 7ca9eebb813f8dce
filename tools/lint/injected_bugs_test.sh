#!/bin/bash
# The tree passes injected_bugs.py, which reports each wrong form and no right one.
# Reads the tree itself, so it is run each time (tag "external").
set -euo pipefail
check=$(dirname "$(realpath "${BASH_SOURCE[0]}")")/injected_bugs.py
python3 -B "$check"

tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
cat >"$tree/core.cc" <<'SOURCE'
// planted("a") in a comment
bool right(int n) {
  INJECTED_BUG("a", return true);
  const char* text = "if (planted(\"a\")";
  if (n > 1'000 && *text == '(') {
    INJECTED_BUG("a", { n = 0; });
  }
  const auto lambda = [] { INJECTED_BUG("a", return); };
  run(n, [&] { INJECTED_BUG("a", n = 0); });
  switch (n) {
    case 1:
      INJECTED_BUG("a", break);
  }
}
bool wrong(int n) {
  if (planted("a")) return true;  // refused
  if (n > 0) INJECTED_BUG("a", return true);  // refused
  if (n > 0) {} else INJECTED_BUG("a", return true);  // refused
  if ([] { INJECTED_BUG("a", return false); return true; }()) return true;  // refused
  CHECK([] { INJECTED_BUG("a", return true); return false; }());  // refused
  const Row rows[] = {{[] { INJECTED_BUG("a", return); }}};  // refused
  const Row more[]{{[] { INJECTED_BUG("a", return); }}};  // refused
  n = ({ 0; }) + INJECTED_BUG("a", 1);  // refused
  INJECTED_BUG("a", n = 0), ++n;  // refused
  INJECTED_BUG(name, n = 0);  // refused
}
#define HIDDEN INJECTED_BUG("a", return)  // refused
SOURCE
echo 'void test() { const Planted planted("a"); }' >"$tree/core_test.cc"
if said=$(python3 -B "$check" "$tree"); then
  echo "wrong forms pass"
  exit 1
fi
diff <(grep -n '// refused' "$tree/core.cc" | sed 's/:.*//; s/^/core.cc:/' | sort) <(cut -d: -f1,2 <<<"$said" | sort)
