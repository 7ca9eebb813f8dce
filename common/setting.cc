#include "common/setting.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <concepts>

namespace barnabas {
namespace {

// Parses one text into each type of SettingField.
struct SettingParser {
  const ConfigKey& key;
  absl::string_view text;

  // A kDouble, such as a rate, may have an integer field. It then saturates.
  std::optional<int64_t> number() const {
    if (int64_t whole = 0; absl::SimpleAtoi(text, &whole)) return whole;
    double real = 0;
    if (key.type != KeyType::kDouble || !absl::SimpleAtod(text, &real)) return std::nullopt;
    return real < static_cast<double>(INT64_MAX) ? static_cast<int64_t>(real) : INT64_MAX;
  }

  std::chrono::milliseconds unit() const {
    if (key.name.ends_with(".minutes")) return std::chrono::minutes(1);
    if (key.name.ends_with(".seconds")) return std::chrono::seconds(1);
    return std::chrono::milliseconds(1);
  }

  void operator()(bool* field) const { *field = absl::EqualsIgnoreCase(text, "true"); }
  void operator()(std::string* field) const { *field = std::string(text); }
  void operator()(double* field) const {
    if (double real = 0; absl::SimpleAtod(text, &real)) *field = real;
  }
  template <std::integral Integer>
  void operator()(Integer* field) const {
    if (const auto value = number()) *field = static_cast<Integer>(*value);
  }
  template <class Rep, class Period>
  void operator()(std::chrono::duration<Rep, Period>* field) const {
    const std::chrono::duration<Rep, Period> step = unit();
    const auto value = number();
    if (!value.has_value()) return;
    const int64_t limit = INT64_MAX / step.count();
    *field = step * std::clamp(*value, -limit, limit);
  }
  void operator()(std::vector<std::string>* field) const {
    *field = split_setting_list({text.data(), text.size()});
  }
};

}  // namespace

bool ConfigKey::allows(std::string_view value) const {
  return allowed.empty() || std::ranges::count(split_setting_list(allowed), value) > 0;
}

bool ConfigKey::is_in_range(double value) const {
  return value >= static_cast<double>(min) &&
         (max == INT64_MAX || value <= static_cast<double>(max));
}

std::vector<std::string> split_setting_list(std::string_view text) {
  std::vector<std::string> items;
  const absl::string_view all(text.data(), text.size());
  for (const absl::string_view item : absl::StrSplit(all, ',', absl::SkipWhitespace())) {
    items.emplace_back(absl::StripAsciiWhitespace(item));
  }
  return items;
}

void assign_setting(const ConfigKey& key, std::string_view text, SettingField field) {
  std::visit(SettingParser{key, {text.data(), text.size()}}, field);
}

}  // namespace barnabas
