// barnabas node list.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/node/node_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "client/find_brokers.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

const char* node_note(const proto::BrokerView& broker) {
  if (broker.decommissioning()) return "decommissioning";
  if (broker.has_health()) return broker.health().demoted() ? "demoted" : "sick";
  return broker.draining() ? "draining" : "";
}

}  // namespace

int node_list(AdminClient& client, const Output& output) {
  ASSIGN_OR_FAIL(output, proto::DescribeClusterAnswer cluster,
                 client.describe_cluster("list nodes"));
  std::sort(cluster.mutable_brokers()->begin(), cluster.mutable_brokers()->end(),
            [](const auto& a, const auto& b) { return a.id() < b.id(); });
  if (output.data()) {
    output.print_data(client::message_json(cluster), "brokers");
    return 0;
  }
  if (output.quiet) {
    for (const proto::BrokerView& broker : cluster.brokers()) output.out << broker.id() << '\n';
    return 0;
  }
  if (cluster.brokers().empty()) {
    output.note("no broker has ever been registered");
    return 0;
  }
  Table table({{"node", Align::kRight},
               {"state"},
               {"address"},
               {"rack"},
               {"version"},
               {"leaders", Align::kRight},
               {"replicas", Align::kRight},
               {"epoch", Align::kRight},
               {"metadata", Align::kRight},
               {"last activity", Align::kRight},
               {"note"}});
  for (const proto::BrokerView& broker : cluster.brokers()) {
    std::string address = broker.listeners().empty() ? "-" : broker.listeners(0);
    if (!output.wide()) address = client::without_name(address);
    table.add(
        {absl::StrCat(broker.id()), broker.state(), address, broker.rack(), broker.software(),
         absl::StrCat(broker.leaders()), absl::StrCat(broker.replicas()),
         output.wide() ? absl::StrCat(broker.epoch()) : "",
         output.wide() ? absl::StrCat(broker.metadata_index()) : "",
         broker.since_heartbeat_ms() < 0 ? "-" : text_of(Milliseconds(broker.since_heartbeat_ms())),
         node_note(broker)});
  }
  output.print(table);
  return 0;
}

void define_node_list(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) { return node_list(context.client, context.output); };
}

}  // namespace barnabas::cli
