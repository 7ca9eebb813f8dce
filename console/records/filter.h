// Selects records by the text in their key, value or headers, or by a field of their JSON.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>

#include "console/records/json_search.h"
#include "kafka/records/record.h"

namespace re2 {
class RE2;
}

namespace barnabas::console {

inline constexpr size_t kMaxFilterBytes = 1024;

class RecordFilter {
 public:
  enum class Field { kAny, kKey, kValue, kHeaders };
  enum class Test { kContains, kEquals, kDiffers, kLess, kGreater };

  // Matches every record.
  RecordFilter() = default;
  // Plain text ignores case. A regular expression has RE2's syntax, and so takes linear time.
  static absl::StatusOr<RecordFilter> create(const std::string& text, bool is_regex, Field field);
  // Tests the field at `path` (json_search.h). kContains with an empty text asks only for its
  // presence.
  static absl::StatusOr<RecordFilter> create_for_json(const std::string& path, Test test,
                                                      const std::string& text, bool is_regex,
                                                      Field field);

  bool matches(const kafka::RecordView& record) const;

 private:
  bool contains(std::string_view text) const;
  bool accepts(std::string_view text, JsonKind kind) const;
  bool matches_bytes(std::optional<std::string_view> bytes) const;

  std::shared_ptr<const re2::RE2> pattern_;
  Field field_ = Field::kAny;
  std::optional<std::string> path_;
  Test test_ = Test::kContains;
  std::string operand_;
};

}  // namespace barnabas::console
