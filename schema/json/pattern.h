// A regular expression in the syntax of ECMA-262, run by RE2.

#pragma once

#include <absl/status/status.h>

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "schema/limits.h"

namespace re2 {
class RE2;
}

namespace barnabas::schema::json {

class Pattern {
 public:
  // Takes the most bytes that RE2 may ever use for this pattern from `memory`.
  Pattern(std::string_view source, StepBudget& memory);
  ~Pattern();

  // INVALID_ARGUMENT if it is malformed, UNIMPLEMENTED if RE2 cannot run it, and
  // RESOURCE_EXHAUSTED if `memory` was spent.
  const absl::Status& status() const { return status_; }
  // Whether it matches anywhere in `text`. Empty if status() is an error or `budget` is spent.
  std::optional<bool> search(const std::string& text, StepBudget& budget) const;

 private:
  std::unique_ptr<re2::RE2> build() const;

  std::string translated_;
  size_t max_bytes_ = 0;
  size_t width_ = 0;  // the most positions in the pattern that RE2 tracks for one byte of text
  absl::Status status_;
  // Built on first use: a program takes kilobytes, and most schemas never validate a record.
  mutable std::once_flag once_;
  mutable std::unique_ptr<re2::RE2> program_;
};

}  // namespace barnabas::schema::json
