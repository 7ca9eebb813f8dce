// Selects records by the text in their key, value or headers.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <string>

#include "kafka/records/record.h"

namespace re2 {
class RE2;
}

namespace barnabas::console {

inline constexpr size_t kMaxFilterBytes = 1024;

class RecordFilter {
 public:
  enum class Field { kAny, kKey, kValue, kHeaders };

  // Matches every record.
  RecordFilter() = default;
  // Plain text ignores case. A regular expression has RE2's syntax, and so takes linear time.
  static absl::StatusOr<RecordFilter> create(const std::string& text, bool is_regex, Field field);

  bool matches(const kafka::RecordView& record) const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
  Field field_ = Field::kAny;
};

}  // namespace barnabas::console
