#include "cli/kafka_tools/registry/run_class.h"

#include <string_view>
#include <utility>

#include "common/version.h"

namespace barnabas::cli::kafka_tools {
namespace {

// Without the packages, which differ between Kafka's releases.
constexpr std::pair<std::string_view, std::string_view> kToolClasses[] = {
    {"AclCommand", "kafka-acls"},
    {"BrokerApiVersionsCommand", "kafka-broker-api-versions"},
    {"ClientMetricsCommand", "kafka-client-metrics"},
    {"ConfigCommand", "kafka-configs"},
    {"ConsoleConsumer", "kafka-console-consumer"},
    {"ConsoleProducer", "kafka-console-producer"},
    {"ConsoleShareConsumer", "kafka-console-share-consumer"},
    {"ConsumerGroupCommand", "kafka-consumer-groups"},
    {"ConsumerPerformance", "kafka-consumer-perf-test"},
    {"DelegationTokenCommand", "kafka-delegation-tokens"},
    {"DeleteRecordsCommand", "kafka-delete-records"},
    {"DumpLogSegments", "kafka-dump-log"},
    {"EndToEndLatency", "kafka-e2e-latency"},
    {"GetOffsetShell", "kafka-get-offsets"},
    {"GroupsCommand", "kafka-groups"},
    {"Kafka", "kafka-server-start"},
    {"ProducerPerformance", "kafka-producer-perf-test"},
    {"ReassignPartitionsCommand", "kafka-reassign-partitions"},
    {"ShareGroupCommand", "kafka-share-groups"},
    {"StorageTool", "kafka-storage"},
    {"StreamsGroupCommand", "kafka-streams-groups"},
    {"StreamsResetter", "kafka-streams-application-reset"},
    {"TopicCommand", "kafka-topics"},
    {"VerifiableConsumer", "kafka-verifiable-consumer"},
    {"VerifiableProducer", "kafka-verifiable-producer"},
};

}  // namespace

int run_class(const std::vector<std::string>& words, Streams streams) {
  const std::string wanted = words.empty() ? "" : words[0];
  if (wanted == "--version") {
    streams.out << "barnabas " << kVersion << '\n';
    return 0;
  }
  const bool of_kafka = wanted.starts_with("kafka.") || wanted.starts_with("org.apache.kafka.");
  for (const auto& [name, tool] : kToolClasses) {
    if (of_kafka && wanted.substr(wanted.rfind('.') + 1) == name) {
      return find_tool(tool)->run({words.begin() + 1, words.end()}, streams);
    }
  }
  streams.err << "Barnabas runs no Java. Give the full name of one of these classes, such as "
                 "org.apache.kafka.tools.GetOffsetShell:\n";
  for (const auto& [name, tool] : kToolClasses) streams.err << "  " << name << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
