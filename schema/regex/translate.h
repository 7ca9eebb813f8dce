// Spells a parsed regular expression for the two engines.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <optional>
#include <string>

#include "schema/regex/syntax.h"

namespace barnabas::schema::regex {

struct LinearForm {
  std::string text;
  size_t width = 0;        // the positions in the pattern that RE2 may track for one byte of text
  size_t copies = 1;       // the most that repeats make of one character
  size_t repetitions = 0;  // the sum of the counts
  size_t folded = 0;       // the sum of Term::folded
};

// For RE2. Empty unless the expression is regular, and within the limits on RE2's parsing.
std::optional<LinearForm> linear_form(const Syntax& syntax);

// The number of the callout before a backreference. All others have 0.
inline constexpr unsigned kBackreferenceCallout = 1;

struct BacktrackingForm {
  std::string text;
  size_t groups = 0;        // each one enlarges every backtracking frame
  size_t folded = 0;        // Term::folded, for each time that `text` has the term
  bool steps_back = false;  // a lookbehind recurses once for each character
};

// For PCRE2, whose own limit counts neither a scan nor the attempts at other start positions. So
// the text has callouts, and the work between two of them is small or is the distance that it moves
// forward. UNIMPLEMENTED if PCRE2 would give it another meaning, or it is too large.
absl::StatusOr<BacktrackingForm> backtracking_form(const Syntax& syntax);

}  // namespace barnabas::schema::regex
