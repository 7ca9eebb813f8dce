#include "cli/commands/config/record_loss.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>

namespace barnabas::cli {
namespace {

std::string as_topic_key(const std::string& key) {
  return std::string(absl::StripPrefix(key, "log."));
}

// A negative value means no limit.
uint64_t retention_of(const std::string& value) {
  int64_t number = -1;
  return absl::SimpleAtoi(value, &number) && number >= 0 ? static_cast<uint64_t>(number)
                                                         : UINT64_MAX;
}

// The value that keeps the most records, or the fewest, in place of an assumed one.
std::string value_or_extreme(const Setting& setting, bool keeps_most) {
  if (!setting.assumed) return setting.value;
  if (setting.key == "cleanup.policy") return keeps_most ? "" : "compact,delete";
  return keeps_most ? "-1" : "0";
}

std::string shown_value(const Setting& setting) {
  return setting.assumed ? kUnknownDefault : setting.value;
}

// `deletes`: whether retention applies.
bool loses_records(const Setting& old, const Setting& now, bool deletes) {
  if (old.assumed && now.assumed) return false;
  const std::string from = value_or_extreme(old, /*keeps_most=*/true);
  const std::string to = value_or_extreme(now, /*keeps_most=*/false);
  const auto adds = [&](const char* policy) {
    return absl::StrContains(to, policy) && !absl::StrContains(from, policy);
  };
  const bool ends_tiering = from == "true" && !absl::EqualsIgnoreCase(to, "true");
  return ends_tiering || adds("delete") || adds("compact") ||
         (deletes && retention_of(to) < retention_of(from));
}

}  // namespace

bool can_lose_records(const std::string& key) {
  const std::string name = as_topic_key(key);
  return name == "cleanup.policy" || name == "retention.ms" || name == "retention.bytes" ||
         name == "remote.storage.enable";
}

std::vector<std::string> record_losses(const std::vector<Setting>& before,
                                       const std::vector<Setting>& after) {
  const bool deletes = std::ranges::none_of(after, [](const Setting& one) {
    return one.key == "cleanup.policy" && !absl::StrContains(one.value, "delete");
  });
  std::vector<std::string> out;
  for (const Setting& old : before) {
    const auto now = std::ranges::find(after, old.key, &Setting::key);
    if (!can_lose_records(old.key) || now == after.end()) continue;
    if (loses_records(old, *now, deletes)) {
      out.push_back(absl::StrCat(old.key, ": ", shown_value(old), " -> ", shown_value(*now)));
    }
  }
  return out;
}

bool reset_can_lose_records(const std::string& key, const std::string& value,
                            const std::vector<Setting>& defaults) {
  const bool delays_compaction = key == "min.compaction.lag.ms" || key == "delete.retention.ms";
  if (!can_lose_records(key) && !delays_compaction) return false;
  const Setting own{key, value, "topic"};
  return !std::ranges::contains(defaults, key, &Setting::key) ||
         std::ranges::any_of(defaults, [&](const Setting& one) {
           return one.key == key && loses_records(own, one, /*deletes=*/true);
         });
}

}  // namespace barnabas::cli
