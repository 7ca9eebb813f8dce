#include "common/limits/refusal_report.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "common/metrics/metrics.h"
#include "common/refusals.h"

namespace barnabas {

void collect_refusals(Exposition& into) {
  for (size_t i = 0; i < std::size(kSharedLimitTypes); ++i) {
    into.counter("barnabas_limit_refusals_total",
                 "Connections and requests that were refused because a shared limit was used up",
                 static_cast<double>(refusals_at(static_cast<SharedLimit>(i)).count),
                 {{"limit", kSharedLimitTypes[i].name}});
  }
}

void raise_refusals(Instant now, Conditions::Raise raise) {
  std::map<Condition, std::vector<std::string>> details;
  for (size_t i = 0; i < std::size(kSharedLimitTypes); ++i) {
    const SharedLimitType& type = kSharedLimitTypes[i];
    const RefusalCount refused = refusals_at(static_cast<SharedLimit>(i));
    if (refused.count == 0 || now - refused.last >= kLimitShownFor) continue;
    details[type.blocks_all_clients ? Condition::kConnectionsFull : Condition::kLimitReached]
        .push_back(absl::StrCat(type.name, " (", refused.count, " refused",
                                refused.subject.empty() ? "" : ", last ", refused.subject,
                                "): ", type.fix));
  }
  for (const auto& [condition, limits] : details) raise(condition, absl::StrJoin(limits, "; "));
}

void watch_refusals(Conditions& conditions) {
  conditions.watch([](Conditions::Raise raise) { raise_refusals(system_clock().now(), raise); });
}

}  // namespace barnabas
