// A regular expression in the syntax of ECMA-262.
//
// PCRE2 runs it, and each piece of its work is taken from the caller's budget. Where RE2 can run it
// cheaply, RE2 does: it needs no memory for each round of a loop, as in a megabyte of base64. RE2
// also takes over a search in which PCRE2 has used up as many steps as RE2 may need.

#pragma once

#include <absl/status/status.h>

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "schema/limits.h"

namespace barnabas::schema::regex {

// For one engine's programs of all patterns of one schema.
inline constexpr size_t kMaxPatternMemory = 32 << 20;
// The backtracking memory of one search.
inline constexpr size_t kMaxSearchBytes = 64 << 20;

// Each engine's allowance for one schema, in bytes. Slow compiling is charged as bytes too.
struct PatternMemory {
  StepBudget backtracking{kMaxPatternMemory};
  StepBudget linear{kMaxPatternMemory};
};

// Thread-safe.
class Pattern {
 public:
  // Takes the most bytes that its programs may ever use from `memory`.
  Pattern(std::string_view source, PatternMemory& memory);
  ~Pattern();

  // INVALID_ARGUMENT if it is malformed, UNIMPLEMENTED if it cannot be run, and RESOURCE_EXHAUSTED
  // if `memory` was spent.
  const absl::Status& status() const { return status_; }
  bool runs_on_re2() const { return linear_bytes_ > 0; }
  // Whether it matches anywhere in the UTF-8 `text`. Empty if status() is an error or `budget` is
  // spent. A search that needs more than kMaxSearchBytes spends it.
  std::optional<bool> search(const std::string& text, StepBudget& budget) const;

 private:
  struct Programs;

  std::string source_;
  size_t linear_bytes_ = 0;  // that RE2 may use; 0: it is not used
  bool backtracks_ = false;  // PCRE2 has compiled it
  absl::Status status_;
  // Built on first use: a program takes kilobytes, and most schemas never validate a record.
  mutable std::once_flag once_;
  mutable std::unique_ptr<const Programs> programs_;
};

}  // namespace barnabas::schema::regex
