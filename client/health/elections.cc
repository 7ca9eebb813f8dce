#include "client/health/elections.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <cstdint>
#include <set>
#include <string>

#include "client/health/conditions.h"
#include "client/text/words.h"

namespace barnabas::client {

std::optional<Advice> advise_waiting_elections(const proto::DescribeClusterAnswer& cluster) {
  constexpr size_t kPartitionsNamed = 3;
  const proto::WaitingElections& waiting = cluster.waiting_elections();
  if (waiting.first().empty()) return std::nullopt;
  std::vector<std::string> names;
  std::set<int32_t> absent;
  for (const proto::WaitingElection& one : waiting.first()) {
    if (names.size() < kPartitionsNamed) {
      names.push_back(absl::StrCat(one.topic(), ":", one.partition()));
    }
    absent.insert(one.absent().begin(), one.absent().end());
  }
  const bool more = waiting.count() > std::ssize(names);
  std::string first_step = absent.empty()
                               ? "wait for the brokers to report their logs"
                               : absl::StrCat("start broker ", absl::StrJoin(absent, " or "));
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (!absent.contains(broker.id()) || !has_offline_directory(broker)) continue;
    absl::StrAppend(&first_step, " (broker ", broker.id(),
                    " needs its offline log directory back, and a restart)");
  }
  return Advice{
      absl::StrCat(counted(waiting.count(), "partition waits", "partitions wait"),
                   " for a second replica before electing a leader: ", absl::StrJoin(names, ", "),
                   more ? ", ..." : ""),
      "a replica that restarted uncleanly may have lost records, so two logs are compared",
      absl::StrCat(first_step, ", or accept a possible loss with barnabas topic elect ",
                   names.front(), " --unclean")};
}

std::vector<Advice> advise_kept_tails(const proto::DescribeClusterAnswer& cluster) {
  std::vector<Advice> out;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.kept_tails() == 0) continue;
    out.push_back({absl::StrCat("broker ", broker.id(), " has set aside records of ",
                                counted(broker.kept_tails(), "log", "logs"),
                                " that may have been acknowledged"),
                   "a leader was elected without a comparison of logs, and may lack them",
                   "read the *-tail-kept directories in its log.dirs with barnabas log dump, then "
                   "delete them"});
  }
  return out;
}

}  // namespace barnabas::client
