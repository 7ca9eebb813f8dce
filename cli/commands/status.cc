// barnabas status: one screen on the whole cluster, and an exit code for monitoring.

#include "cli/commands/status.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <string>

#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/table.h"
#include "client/find_brokers.h"
#include "client/health/health.h"

namespace barnabas::cli {
namespace {

using client::address_of;
using client::without_name;

// How much of the disk is taken, by whomever.
std::string disk_text(const proto::BrokerView& broker) {
  const int64_t total = broker.disk_total_bytes();
  if (total <= 0) return "";
  return absl::StrCat((total - broker.disk_free_bytes()) * 100 / total, "%");
}

std::string verdict(const Output& output, const client::Health& health) {
  return output.painted(health.word(), health.level == 0   ? kGreen
                                       : health.level == 1 ? kYellow
                                                           : kRed);
}

void print_nodes(const Output& output, const proto::DescribeClusterAnswer& cluster,
                 const proto::DescribeQuorumAnswer* quorum) {
  Table table({{"node"},
               {"state"},
               {"address"},
               {"leaders", Align::kRight},
               {"replicas", Align::kRight},
               {"lag", Align::kRight},
               {"last activity", Align::kRight},
               {"uptime", Align::kRight},
               {"disk", Align::kRight},
               {"rack"},
               {"version"}});
  if (quorum != nullptr) {
    for (const proto::VoterView& voter : quorum->voters()) {
      const bool leads = voter.id() == quorum->leader();
      const bool known = quorum->answered_by() == quorum->leader();
      const bool heard = voter.since_contact_ms() >= 0;
      table.add({absl::StrCat("controller ", voter.id()), leads ? "active" : "standby",
                 voter.endpoint(), "", "", known && !leads ? absl::StrCat(voter.lag()) : "",
                 leads || !known ? ""
                 : heard         ? text_of(Milliseconds(voter.since_contact_ms()))
                                 : "never",
                 "", "", "", ""});
    }
    for (const auto* members : {&quorum->learners(), &quorum->observers()}) {
      for (const proto::VoterView& member : *members) {
        const bool learns = member.kind() == "learner";
        table.add({absl::StrCat("controller ", member.id()), member.kind(), member.endpoint(), "",
                   "", learns ? absl::StrCat(member.lag()) : "",
                   text_of(Milliseconds(member.since_contact_ms())), "", "", "", ""});
      }
    }
  }
  for (const proto::BrokerView& broker : cluster.brokers()) {
    table.add(
        {absl::StrCat("broker ", broker.id()), broker.state(), address_of(broker),
         absl::StrCat(broker.leaders()), absl::StrCat(broker.replicas()),
         absl::StrCat(std::max<int64_t>(0, cluster.index() - broker.metadata_index())),
         broker.since_heartbeat_ms() < 0 ? "-" : text_of(Milliseconds(broker.since_heartbeat_ms())),
         broker.uptime_ms() > 0 ? text_of(Milliseconds(broker.uptime_ms())) : "", disk_text(broker),
         broker.rack(), broker.software()});
  }
  output.print(table);
}

// Prints each broker's advertised addresses and their sources, to expose a wrong guess.
void print_told(const Output& output, const proto::DescribeClusterAnswer& cluster) {
  bool any = false;
  Table table({{"node"}, {"listener"}, {"clients from"}, {"are told"}, {"because"}});
  for (const proto::BrokerView& broker : cluster.brokers()) {
    const std::string node = absl::StrCat("broker ", broker.id());
    any = any || !broker.advertised().empty() || !broker.told().empty();
    std::set<std::string> set;
    for (const std::string& one : broker.advertised()) {
      const std::string listener = one.substr(0, one.find("://"));
      set.insert(listener);
      table.add({node, listener, "everywhere", without_name(one), "config set at runtime"});
    }
    for (const proto::ToldAddress& told : broker.told()) {
      if (set.contains(told.listener())) continue;
      table.add({node, told.listener(), told.network(), told.address(), told.reason()});
    }
  }
  if (!any) return;
  output.out << '\n';
  output.print(table);
}

// Their own error messages name every cause but this one.
void print_unreached(const Output& output, const proto::DescribeClusterAnswer& cluster) {
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.unreached().empty()) continue;
    output.out << "  - "
               << output.painted(
                      absl::StrCat("clients at ", absl::StrJoin(broker.unreached(), ", "),
                                   " keep requesting metadata from broker ", broker.id(),
                                   " and never connect to the advertised addresses"),
                      kYellow)
               << ": run barnabas doctor HOST:PORT there, with the address that they use\n";
  }
}

// A warning that leaves the verdict alone: the broker serves.
void print_slow_disks(const Output& output, const proto::DescribeClusterAnswer& cluster) {
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.disk_wait_ms() <= 0) continue;
    output.out << "  - "
               << output.painted(absl::StrCat("the disk of broker ", broker.id(), " is slow"),
                                 kYellow)
               << ": a sync took " << broker.disk_wait_ms() << " ms\n";
  }
}

// Moves leave the verdict alone: the old replicas serve until the new ones are in sync.
void print_moves(const Output& output, const proto::DescribeClusterAnswer& cluster) {
  if (cluster.moving() > 0) {
    output.out << "  - " << counted(cluster.moving(), "partition is", "partitions are")
               << " being moved: barnabas partition moves\n";
  }
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (!broker.decommissioning()) continue;
    output.out << "  - broker " << broker.id() << " is being decommissioned\n";
  }
}

}  // namespace

int status(AdminClient& client, const Output& output) {
  ASSIGN_OR_FAIL(output, const auto found, client::cluster_status(client));
  const auto& [health, quorum, described, result] = found;
  if (output.data()) {
    output.print_data(client::status_json(found));
    return health.level;
  }
  if (!described.has_value()) {
    if (!output.quiet) {
      output.out << "cluster " << verdict(output, health) << ": "
                 << absl::StrJoin(health.reasons, "; ") << '\n';
    }
    output.fail(result.error());
    return health.level;
  }
  const proto::DescribeClusterAnswer& cluster = *described;
  if (output.quiet) {
    output.out << health.word() << '\n';
    return health.level;
  }
  output.out << "cluster " << cluster.cluster_id() << "   " << verdict(output, health) << "   "
             << counted(cluster.topics(), "topic", "topics") << ", "
             << counted(cluster.partitions(), "partition", "partitions") << ": "
             << cluster.leaderless() << " leaderless, " << cluster.under_replicated()
             << " under-replicated, " << cluster.under_min_in_sync() << " under min ISR\n"
             << "quorum  leader " << cluster.controller() << "   term " << quorum.value().term()
             << "   committed " << quorum.value().commit() << '\n';
  for (const std::string& reason : health.reasons) output.out << "  - " << reason << '\n';
  for (const std::string& warning : health.warnings) {
    output.out << "  - " << output.painted("warning", kYellow) << ": " << warning << '\n';
  }
  print_unreached(output, cluster);
  print_slow_disks(output, cluster);
  print_moves(output, cluster);
  print_nodes(output, cluster, &quorum.value());
  if (output.wide()) print_told(output, cluster);
  return health.level;
}

void define_status(Command& command) {
  command.watchable = true;
  command.default_timeout = std::chrono::seconds(3);
  command.run = [](const Context& context) { return status(context.client, context.output); };
}

}  // namespace barnabas::cli
