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
    const auto adds = [&](const char* policy) {
      return absl::StrContains(now->value, policy) && !absl::StrContains(old.value, policy);
    };
    const bool ends_tiering = old.value == "true" && !absl::EqualsIgnoreCase(now->value, "true");
    if (ends_tiering || adds("delete") || adds("compact") ||
        (deletes && retention_of(now->value) < retention_of(old.value))) {
      out.push_back(absl::StrCat(old.key, ": ", old.value, " -> ", now->value));
    }
  }
  return out;
}

}  // namespace barnabas::cli
