#include "cli/kafka_tools/framework/tools.h"

#include "cli/kafka_tools/node/node_tools.h"
#include "cli/kafka_tools/perf/perf_tools.h"
#include "cli/kafka_tools/registry/run_class.h"
#include "cli/kafka_tools/share/share_tools.h"
#include "cli/kafka_tools/streams/streams_groups.h"
#include "cli/kafka_tools/verifiable/verifiable_tools.h"

namespace barnabas::cli::kafka_tools {

const std::vector<Tool>& all_tools() {
  static const std::vector<Tool> tools = {
      {"kafka-topics", topics},
      {"kafka-configs", with_bootstrap_controller<configs>},
      {"kafka-acls", with_bootstrap_controller<acls>},
      {"kafka-client-metrics", client_metrics},
      {"kafka-delegation-tokens", delegation_tokens},
      {"kafka-consumer-groups", consumer_groups},
      {"kafka-streams-groups", run_streams_groups},
      {"kafka-streams-application-reset", streams_application_reset},
      {"kafka-console-producer", console_producer},
      {"kafka-console-consumer", console_consumer},
      {"kafka-groups", list_all_groups},
      {"kafka-share-groups", share_groups},
      {"kafka-console-share-consumer", console_share_consumer},
      {"kafka-get-offsets", get_offsets},
      {"kafka-delete-records", delete_records},
      {"kafka-log-dirs", log_dirs},
      {"kafka-leader-election", leader_election},
      {"kafka-reassign-partitions", with_bootstrap_controller<reassign_partitions>},
      {"kafka-broker-api-versions", broker_api_versions},
      {"kafka-metadata-quorum", with_bootstrap_controller<quorum_tool>},
      {"kafka-features", with_bootstrap_controller<features>},
      {"kafka-transactions", transactions},
      {"kafka-cluster", with_bootstrap_controller<cluster>},
      {"kafka-storage", storage_tool},
      {"kafka-server-start", server_start},
      {"kafka-server-stop", server_stop},
      {"kafka-dump-log", dump_log},
      {"kafka-run-class", run_class},
      {"kafka-producer-perf-test", producer_perf_test},
      {"kafka-consumer-perf-test", consumer_perf_test},
      {"kafka-e2e-latency", e2e_latency},
      {"kafka-verifiable-producer", verifiable_producer},
      {"kafka-verifiable-consumer", verifiable_consumer},
  };
  return tools;
}

const Tool* find_tool(std::string_view program) {
  program = program.substr(program.rfind('/') + 1);
  if (program.ends_with(".sh")) program.remove_suffix(3);
  for (const Tool& tool : all_tools()) {
    if (program == tool.name) return &tool;
  }
  return nullptr;
}

}  // namespace barnabas::cli::kafka_tools
