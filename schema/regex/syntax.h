// Parses a regular expression of ECMA-262, with the meaning that it has under the flag `u`.
//
// Schemas are also written for other engines, so it accepts what has only one possible meaning: the
// laxer syntax of Annex B, (?i), (?P<name>), \A, \z, \x{41} and \pL.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::schema::regex {

inline constexpr size_t kMaxPatternBytes = 16 << 10;
inline constexpr int kMaxGroupNesting = 32;
inline constexpr uint32_t kUnbounded = UINT32_MAX;

struct Term {
  enum Kind : uint8_t {
    kCharacter,  // any one of a set
    kAnchor,
    kSequence,
    kChoice,
    kRepeat,
    kCapture,
    kBackreference,
    kLookahead,
    kLookbehind,
  };

  Kind kind = kSequence;
  std::string text = {};         // of a character or an anchor, as PCRE2 spells it
  std::vector<Term> parts = {};  // one, except in a sequence or a choice
  uint32_t min = 0, max = 0;     // of a repeat
  uint32_t group = 0;            // of a capture or a backreference; the first is 1
  bool is_lazy = false;
  bool is_negated = false;  // a lookaround
  bool ignores_case = false;
  size_t folded = 0;  // the code points whose other case an engine looks up to compile it
};

struct Syntax {
  Term root;
  std::set<uint32_t> referenced_groups;
  size_t largest_set = 1;  // the ranges and properties of one character
  bool is_regular = true;  // without lookarounds and backreferences
  // RE2 differs in rare cases: it has its own Unicode tables, ends a line only at \n, and finds \B
  // between the bytes of one character.
  bool differs_in_re2 = false;
};

// INVALID_ARGUMENT if no engine could run it, and UNIMPLEMENTED if it is over a limit or has
// another engine's syntax.
absl::StatusOr<Syntax> parse_syntax(std::string_view source);

}  // namespace barnabas::schema::regex
