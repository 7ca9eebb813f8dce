#include "cli/commands/doctor/doctor_clients.h"

#include <absl/strings/str_cat.h>

#include <set>
#include <string>
#include <utility>

#include "client/clients/ask_brokers.h"
#include "client/clients/findings.h"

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

std::vector<Advice> advise_clients(client::BrokerPool& pool) {
  const auto list = client::ask_for_clients(pool, {.metric_prefixes = client::finding_metrics()});
  if (!list.ok()) return {};
  return advise_client_list(list.value());
}

}  // namespace barnabas::cli
