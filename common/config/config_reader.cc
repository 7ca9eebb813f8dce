#include "common/config/config_reader.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "common/nearest.h"

namespace barnabas {
namespace {

absl::string_view absl_view(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

std::string ConfigReader::text(std::string_view key, std::string_view otherwise) const {
  const Properties::Entry* entry = properties_.find(key);
  if (entry == nullptr) return std::string(otherwise);
  return std::string(absl::StripAsciiWhitespace(entry->value));
}

std::vector<std::string> ConfigReader::list(std::string_view key) const {
  return split_setting_list(text(key, ""));
}

std::vector<std::string> ConfigReader::list(const ConfigKey& key) const {
  return split_setting_list(text(key));
}

void ConfigReader::read(const DeclaredSetting& setting, std::string_view name) {
  if (!setting.field.has_value() || !has(name)) return;
  const size_t before = findings_.size();
  check(setting.key, name);
  if (findings_.size() == before) assign_setting(setting.key, text(name, ""), *setting.field);
}

void ConfigReader::check(const ConfigKey& key, std::string_view name) {
  switch (key.type) {
    case KeyType::kBool:
      boolean(name, false);
      return;
    case KeyType::kInt:
      number(name, 0, std::max<int64_t>(key.min, INT32_MIN),
             key.max == INT64_MAX ? INT32_MAX : key.max);
      return;
    case KeyType::kLong:
      number(name, 0, key.min, key.max);
      return;
    case KeyType::kDouble:
      if (double value = 0; !absl::SimpleAtod(text(name, ""), &value) || !key.is_in_range(value)) {
        fail(name, key.max == INT64_MAX
                       ? absl::StrCat("must be a number of ", key.min, " or more")
                       : absl::StrCat("must be a number from ", key.min, " to ", key.max));
      }
      return;
    case KeyType::kList:
      if (!std::ranges::all_of(list(name), [&](const auto& item) { return key.allows(item); })) {
        fail(name, absl::StrCat("each part must be one of ", absl_view(key.allowed)));
      }
      return;
    case KeyType::kString:
      if (!key.allows(text(name, "")))
        fail(name, absl::StrCat("must be one of ", absl_view(key.allowed)));
      return;
    case KeyType::kPassword:
      return;
  }
}

int64_t ConfigReader::number(std::string_view key, int64_t otherwise, int64_t min, int64_t max) {
  if (!has(key)) return otherwise;
  int64_t value = 0;
  if (!absl::SimpleAtoi(text(key, ""), &value)) {
    fail(key, "not a whole number");
    return otherwise;
  }
  if (value < min || value > max) {
    fail(key, absl::StrCat("must be between ", min, " and ", max));
    return otherwise;
  }
  return value;
}

bool ConfigReader::boolean(std::string_view key, bool otherwise) {
  if (!has(key)) return otherwise;
  const std::string value = text(key, "");
  if (absl::EqualsIgnoreCase(value, "true")) return true;  // in any case, as in Kafka
  if (absl::EqualsIgnoreCase(value, "false")) return false;
  fail(key, "must be true or false");
  return otherwise;
}

std::optional<std::string> ConfigReader::in_unit(std::string_view key, int64_t factor) {
  if (!has(key)) return std::nullopt;
  const int64_t value = number(key, 0, -1, INT64_MAX / factor);
  return std::to_string(value > 0 ? value * factor : value);
}

void ConfigReader::add(std::string_view key, std::string text, bool is_error) {
  const Properties::Entry* entry = properties_.find(key);
  findings_.push_back(
      {entry == nullptr ? 0 : entry->line, std::string(key), std::move(text), is_error});
}

void ConfigReader::remark(std::string_view key, std::string why) {
  add(key, std::move(why), /*is_error=*/false);
}

void ConfigReader::fail(std::string_view key, std::string_view why) {
  add(key, absl::StrCat(properties_.where(key), ": ", absl_view(why)));
}

std::string ConfigReader::place(std::string_view key) const {
  const Properties::Entry* entry = properties_.find(key);
  if (entry == nullptr) return properties_.source();
  if (!entry->origin.empty()) return entry->origin;
  return absl::StrCat(properties_.source(), ":", entry->line);
}

void ConfigReader::fail_hidden(std::string_view key, std::string_view why) {
  add(key, absl::StrCat(place(key), ": ", absl_view(key), ": ", absl_view(why)));
}

void ConfigReader::warn(std::string_view key, std::string_view why) {
  remark(key, absl::StrCat(place(key), ": ", absl_view(key), ": ", absl_view(why)));
  findings_.back().is_warning = true;
}

std::vector<std::string> ConfigReader::warnings() const {
  std::vector<std::string> out;
  for (const ConfigFinding& finding : findings_) {
    if (finding.is_warning) out.push_back(finding.text);
  }
  return out;
}

std::optional<std::string> ConfigReader::unknown(std::string_view key,
                                                 const std::vector<std::string>& known) {
  const auto near = nearest_match(key, known);
  const Properties::Entry* entry = properties_.find(key);
  const size_t slips = std::max<size_t>(1, key.size() / 10);
  if (entry != nullptr && entry->origin == "environment" &&
      (!near.has_value() || edit_distance(key, *near) > slips)) {
    // Omit the value: it may be another program's secret.
    return absl::StrCat("ignored, not a setting of this program: ",
                        entry->text.substr(0, entry->text.find('=')), " (environment)");
  }
  fail(key, near.has_value() ? absl::StrCat("there is no such key; is ", *near, " meant?")
                             : "there is no such key, and no similar one");
  return std::nullopt;
}

void ConfigReader::contradict(std::string_view one, std::string_view other, std::string_view why) {
  add(one, absl::StrCat(properties_.where(one), " contradicts ", properties_.where(other), ": ",
                        absl_view(why), "; change one of the two"));
}

void ConfigReader::fail_whole(std::string_view why) {
  add("", absl::StrCat(properties_.source(), ": ", absl_view(why)));
}

}  // namespace barnabas
