#include "console/records/filter.h"

#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>

namespace barnabas::console {
namespace {

constexpr int64_t kMaxPatternMemory = 1 << 20;

}  // namespace

absl::StatusOr<RecordFilter> RecordFilter::create(const std::string& text, bool is_regex,
                                                  Field field) {
  RecordFilter filter;
  if (text.empty()) return filter;
  if (text.size() > kMaxFilterBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the filter is longer than ", kMaxFilterBytes, " bytes"));
  }
  re2::RE2::Options options;
  options.set_literal(!is_regex);
  options.set_case_sensitive(is_regex);
  options.set_log_errors(false);
  options.set_max_mem(kMaxPatternMemory);
  filter.pattern_ = std::make_shared<const re2::RE2>(text, options);
  filter.field_ = field;
  if (filter.pattern_->ok()) return filter;
  return absl::InvalidArgumentError("the filter is no regular expression: " +
                                    filter.pattern_->error());
}

bool RecordFilter::matches(const kafka::RecordView& record) const {
  if (pattern_ == nullptr) return true;
  const auto contains = [&](std::optional<std::string_view> bytes) {
    return bytes.has_value() &&
           re2::RE2::PartialMatch(re2::StringPiece(bytes->data(), bytes->size()), *pattern_);
  };
  const auto searches = [&](Field field) { return field_ == Field::kAny || field_ == field; };
  if (searches(Field::kKey) && contains(record.key)) return true;
  if (searches(Field::kValue) && contains(record.value)) return true;
  return searches(Field::kHeaders) &&
         std::ranges::any_of(record.headers(), [&](const kafka::RecordHeaderView& header) {
           return contains(header.key) || contains(header.value);
         });
}

}  // namespace barnabas::console
