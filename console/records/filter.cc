#include "console/records/filter.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace barnabas::console {
namespace {

constexpr int64_t kMaxPatternMemory = 1 << 20;

// A long double holds every 64-bit integer.
std::optional<long double> decimal_of(std::string_view text) {
  long double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(number)) {
    return std::nullopt;
  }
  return number;
}

}  // namespace

absl::StatusOr<RecordFilter> RecordFilter::create(const std::string& text, bool is_regex,
                                                  Field field) {
  RecordFilter filter;
  filter.field_ = field;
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
  if (filter.pattern_->ok()) return filter;
  return absl::InvalidArgumentError("the filter is not a valid regular expression: " +
                                    filter.pattern_->error());
}

absl::StatusOr<RecordFilter> RecordFilter::create_for_json(const std::string& path, Test test,
                                                           const std::string& text, bool is_regex,
                                                           Field field) {
  if (is_regex && test != Test::kContains) {
    return absl::InvalidArgumentError("a regular expression works only with \"contains\"");
  }
  auto filter = create(text, is_regex, field);
  if (!filter.ok()) return filter;
  filter->path_ = parse_json_path(path);
  filter->test_ = test;
  filter->operand_ = text;
  if (filter->path_.has_value()) return filter;
  return absl::InvalidArgumentError(
      "the JSON field must be a path such as customer.name or items[0].sku");
}

bool RecordFilter::contains(std::string_view text) const {
  return re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *pattern_);
}

bool RecordFilter::accepts(std::string_view text, JsonKind kind) const {
  if (test_ == Test::kContains && pattern_ == nullptr) return true;
  if (kind == JsonKind::kContainer) return false;
  if (test_ == Test::kContains) return contains(text);
  const auto number = decimal_of(text);
  const auto operand = decimal_of(std::string(absl::StripAsciiWhitespace(operand_)));
  if (test_ == Test::kEquals || test_ == Test::kDiffers) {
    // 7.0 equals 7, but "007" does not.
    const bool equal =
        text == operand_ || (kind == JsonKind::kNumber && number && number == operand);
    return equal == (test_ == Test::kEquals);
  }
  if (kind == JsonKind::kLiteral || number.has_value() != operand.has_value()) return false;
  if (number.has_value()) return test_ == Test::kLess ? number < operand : number > operand;
  return test_ == Test::kLess ? text < operand_ : text > operand_;
}

bool RecordFilter::matches_bytes(std::optional<std::string_view> bytes) const {
  if (!bytes.has_value()) return false;
  if (path_.has_value()) {
    return any_json_value(*bytes, *path_, [this](std::string_view text, JsonKind kind) {
      return accepts(text, kind);
    });
  }
  return contains(*bytes) ||
         (bytes->find('\\') != bytes->npos && contains(resolve_json_escapes(*bytes)));
}

bool RecordFilter::matches(const kafka::RecordView& record) const {
  if (pattern_ == nullptr && !path_.has_value()) return true;
  const auto searches = [&](Field field) { return field_ == Field::kAny || field_ == field; };
  if (searches(Field::kKey) && matches_bytes(record.key)) return true;
  if (searches(Field::kValue) && matches_bytes(record.value)) return true;
  return searches(Field::kHeaders) &&
         std::ranges::any_of(record.headers(), [&](const kafka::RecordHeaderView& header) {
           return matches_bytes(header.key) || matches_bytes(header.value);
         });
}

}  // namespace barnabas::console
