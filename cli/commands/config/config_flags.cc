#include "cli/commands/config/config_flags.h"

#include "client/find_brokers.h"
#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::cli {

void target_options(Command& command, ConfigOptions& options, size_t min, size_t max) {
  auto& names = command.store<client::TargetNames>();
  command.option("--topic", names.topics, "Configs of this topic");
  command.option("--group", names.groups, "Configs of this consumer group or share group");
  command.option("--node", names.nodes, "Configs of this broker");
  command.option("--cluster", names.cluster, "Cluster-wide defaults for all brokers");
  command.validate(
      [&, min, max](const Input&) { return client::parse_targets(names, min, max, options); });
}

void logger_option(Command& command, ConfigOptions& options) {
  command.option("--logger", options.loggers,
                 "Log levels of the --node, such as root=DEBUG, instead of its configs");
}

client::WireCluster connect_to_nodes(const Context& context) {
  return {context.common.connection, {.timeout = context.common.timeout}, [&context] {
            return client::find_brokers(context.client);
          }};
}

}  // namespace barnabas::cli
