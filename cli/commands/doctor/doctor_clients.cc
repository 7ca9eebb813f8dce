#include "cli/commands/doctor/doctor_clients.h"

#include <absl/strings/str_cat.h>

#include <set>
#include <string>
#include <utility>

#include "client/clients/ask_brokers.h"
#include "client/clients/findings.h"
#include "client/operations/group_facts.h"

namespace barnabas::cli {

std::vector<Advice> advise_client_list(const client::ClientList& list) {
  std::vector<Advice> advice;
  std::set<std::pair<std::string, std::string>> seen;
  for (const client::ClientActivity& one : list.clients) {
    for (const client::ClientFinding& finding : client::find_client_problems(one, list)) {
      if (seen.emplace(finding.kind, finding.subject).second && advice.size() < kMaxClientAdvice) {
        advice.push_back({finding.text, finding.cause, finding.fix});
      }
    }
  }
  if (seen.size() > kMaxClientAdvice) {
    advice.push_back({absl::StrCat("more findings about clients: ", seen.size() - kMaxClientAdvice),
                      "only those of the busiest clients are shown",
                      "barnabas client list, then barnabas client describe"});
  }
  return advice;
}

std::vector<Advice> advise_clients(client::WireCluster& cluster, int64_t now_ms) {
  auto list =
      client::ask_for_clients(cluster.pool(), {.metric_prefixes = client::finding_metrics()});
  if (!list) return {};
  // One at a time, so that a group that the user may not read hides no other.
  for (const std::string& name : client::groups_of_busy_consumers(list.value())) {
    const auto facts = client::gather(cluster, {name}, now_ms);
    if (!facts) continue;
    for (const client::GroupFacts& group : facts.value())
      list.value().group_lag_ms[name] = group.lag_ms();
  }
  return advise_client_list(list.value());
}

}  // namespace barnabas::cli
