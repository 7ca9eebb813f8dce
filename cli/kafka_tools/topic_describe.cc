#include "cli/kafka_tools/topic_describe.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/kafka_tools/reassignments.h"
#include "common/topic_names.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/describe_topic_partitions.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int8_t kTopicResource = 2;
constexpr int8_t kDefaultConfig = 5;

constexpr int32_t kMovesTimeoutMs = 2000;

struct Partition {
  int32_t leader = -1;
  std::vector<int32_t> replicas, in_sync;
  std::optional<std::vector<int32_t>> eligible, last_known;  // where the broker tells
  ActiveReassignment move = {};

  size_t replication_factor() const { return replicas.size() - move.adding.size(); }
};

struct Topic {
  std::string name;
  Uuid id;
  std::map<int32_t, Partition> partitions;                    // by index
  std::vector<std::pair<std::string, std::string>> settings;  // that are not at their default
  int64_t min_in_sync = 1;
};

Result<void> add_pages(WireCluster& cluster, const std::vector<std::string>& names,
                       int32_t page_size, std::map<std::string, Topic>& topics) {
  kafka::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = page_size;
  for (const std::string& name : names) request.topics.emplace_back().name = name;
  std::string at;  // what the cursor borrows
  for (;;) {
    TRY_ASSIGN(const auto answer,
               as_result(cluster.pool().ask<kafka::DescribeTopicPartitionsResponse>(request)));
    for (const auto& in : answer.body.topics) {
      if (error_of(in) != ErrorCode::kNone) continue;  // deleted in between
      Topic& topic = topics[std::string(in.name.value_or(""))];
      topic.id = in.topic_id;
      for (const auto& partition : in.partitions) {
        topic.partitions[partition.partition_index] = {
            partition.leader_id, partition.replica_nodes, partition.isr_nodes,
            partition.eligible_leader_replicas, partition.last_known_elr};
      }
    }
    if (!answer.body.next_cursor.has_value()) return {};
    at = std::string(answer.body.next_cursor->topic_name);
    kafka::DescribeTopicPartitionsRequest::Cursor cursor;
    cursor.topic_name = at;
    cursor.partition_index = answer.body.next_cursor->partition_index;
    request.cursor = cursor;
    std::erase_if(request.topics, [&](const auto& topic) { return topic.name < at; });
  }
}

Result<void> add_from_metadata(WireCluster& cluster, const std::vector<std::string>& names,
                               std::map<std::string, Topic>& topics) {
  TRY_ASSIGN(const auto answer, as_result(cluster.pool().metadata(names)));
  for (const auto& in : answer.body.topics) {
    if (error_of(in) != ErrorCode::kNone) continue;
    Topic& topic = topics[std::string(in.name.value_or(""))];
    topic.id = in.topic_id;
    for (const auto& partition : in.partitions) {
      topic.partitions[partition.partition_index] = {
          partition.leader_id, partition.replica_nodes, partition.isr_nodes, {}, {}};
    }
  }
  return {};
}

Result<void> add_settings(WireCluster& cluster, bool required,
                          std::map<std::string, Topic>& topics) {
  kafka::DescribeConfigsRequest request;
  for (const auto& [name, topic] : topics) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResource;
    resource.resource_name = name;
    resource.configuration_keys.reset();
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::DescribeConfigsResponse>(request)));
  for (const auto& result : answer.body.results) {
    const auto found = topics.find(std::string(result.resource_name));
    if (required && error_of(result) != ErrorCode::kUnknownTopicOrPartition) {
      TRY(check_code(error_of(result), result.error_message));
    }
    if (found == topics.end() || error_of(result) != ErrorCode::kNone) continue;
    for (const auto& config : result.configs) {
      const std::string value(config.value.value_or(""));
      if (config.name == "min.insync.replicas" &&
          !absl::SimpleAtoi(value, &found->second.min_in_sync)) {
        return tool_error("min.insync.replicas is not a number in the broker's response");
      }
      if (config.config_source == kDefaultConfig) continue;
      found->second.settings.emplace_back(std::string(config.name), value);
    }
  }
  return {};
}

// Only a partition with a replica outside the ISR can be moving. The moves are optional: the user
// may not be allowed to list them, and the controllers may be down.
void add_moves(WireCluster& cluster, std::map<std::string, Topic>& topics) {
  const bool any_lags = std::any_of(topics.begin(), topics.end(), [](const auto& topic) {
    const auto& partitions = topic.second.partitions;
    return std::any_of(partitions.begin(), partitions.end(), [](const auto& partition) {
      return partition.second.in_sync.size() < partition.second.replicas.size();
    });
  });
  if (!any_lags) return;
  for (const auto& [id, move] :
       active_reassignments(cluster, kMovesTimeoutMs).value_or(ActiveReassignments())) {
    const auto topic = topics.find(id.topic);
    if (topic == topics.end() || !topic->second.partitions.contains(id.partition)) continue;
    Partition& partition = topic->second.partitions[id.partition];
    // A queued move has added no replica yet.
    if (move.replicas.size() == partition.replicas.size()) partition.move = move;
  }
}

std::string ids(const std::optional<std::vector<int32_t>>& list) {
  return list.has_value() ? absl::StrJoin(*list, ",") : "N/A";
}

void print(const Topic& topic, int32_t index, const Partition& partition, Streams streams) {
  streams.out << "\tTopic: " << topic.name << "\tPartition: " << index
              << "\tLeader: " << (partition.leader < 0 ? "none" : std::to_string(partition.leader))
              << "\tReplicas: " << ids(partition.replicas) << "\tIsr: " << ids(partition.in_sync);
  if (!partition.move.replicas.empty()) {
    streams.out << "\tAdding Replicas: " << ids(partition.move.adding)
                << "\tRemoving Replicas: " << ids(partition.move.removing);
  }
  streams.out << "\tElr: " << ids(partition.eligible)
              << "\tLastKnownElr: " << ids(partition.last_known) << '\n';
}

void print_head(const Topic& topic, Streams streams) {
  size_t replicas = 0;
  for (const auto& [index, partition] : topic.partitions) {
    replicas = std::max(replicas, partition.replication_factor());
  }
  streams.out << "Topic: " << topic.name << "\tTopicId: " << topic.id.text()
              << "\tPartitionCount: " << topic.partitions.size()
              << "\tReplicationFactor: " << replicas
              << "\tConfigs: " << absl::StrJoin(topic.settings, ",", absl::PairFormatter("="))
              << '\n';
}

// Whether the filters among the flags let a partition through.
struct Filter {
  bool under_replicated, unavailable, under_min, at_min;
  std::set<int32_t> live;

  bool any() const { return under_replicated || unavailable || under_min || at_min; }
  bool matches(const Topic& topic, const Partition& partition) const {
    const auto in_sync = static_cast<int64_t>(partition.in_sync.size());
    return (under_replicated && partition.in_sync.size() < partition.replication_factor()) ||
           (unavailable && live.count(partition.leader) == 0) ||
           (under_min && (partition.leader < 0 || in_sync < topic.min_in_sync)) ||
           (at_min && in_sync == topic.min_in_sync);
  }
};

}  // namespace

std::optional<std::string> described_topic_id(const Arguments& arguments) {
  if (!arguments.has("describe") || arguments.value("topic-id") == Uuid().text())
    return std::nullopt;
  return arguments.value("topic-id");
}

Result<std::vector<std::string>> topic_names(WireCluster& cluster, const Arguments& arguments) {
  const auto pattern = arguments.value("topic");
  TRY_ASSIGN(NamePattern compiled, NamePattern::compile(pattern.value_or(".*")));
  TRY_ASSIGN(const auto answer, as_result(cluster.pool().metadata(std::nullopt)));
  const std::optional<std::string> id = described_topic_id(arguments);
  std::vector<std::string> out;
  for (const auto& topic : answer.body.topics) {
    const std::string_view name = topic.name.value_or("");
    if (arguments.has("exclude-internal") && is_internal_topic(name)) continue;
    if (id.has_value()) {
      if (topic.topic_id.text() == *id) out.emplace_back(name);
    } else if (compiled.matches(name)) {
      out.emplace_back(name);
    }
  }
  if (out.empty() && id.has_value() && !arguments.has("if-exists")) {
    return tool_error(absl::StrCat("TopicId '", *id, "' does not exist as expected"));
  }
  std::sort(out.begin(), out.end());
  return out;
}

Result<void> describe_topics(WireCluster& cluster, const Arguments& arguments,
                             const std::vector<std::string>& names, Streams streams) {
  if (names.empty()) return {};
  TRY_ASSIGN(const auto page,
             arguments.narrow_or<int32_t>("partition-size-limit-per-response", 2000));
  std::map<std::string, Topic> topics;
  Result<void> outcome = add_pages(cluster, names, page, topics);
  if (!outcome && outcome.error().error_code == ErrorCode::kUnsupportedVersion) {
    outcome = add_from_metadata(cluster, names, topics);
  }
  TRY(outcome);
  for (auto& [name, topic] : topics) topic.name = name;
  const bool filters_by_configs =
      arguments.count(
          {"under-min-isr-partitions", "at-min-isr-partitions", "topics-with-overrides"}) > 0;
  TRY(add_settings(cluster, filters_by_configs, topics));
  add_moves(cluster, topics);

  Filter filter{arguments.has("under-replicated-partitions"),
                arguments.has("unavailable-partitions"),
                arguments.has("under-min-isr-partitions"),
                arguments.has("at-min-isr-partitions"),
                {}};
  for (const client::Node& node : cluster.pool().nodes()) filter.live.insert(node.id);
  const bool heads_only = arguments.has("topics-with-overrides");
  for (const auto& [name, topic] : topics) {
    if (heads_only && topic.settings.empty()) continue;
    if (!filter.any()) print_head(topic, streams);
    if (heads_only) continue;
    for (const auto& [index, partition] : topic.partitions) {
      if (!filter.any() || filter.matches(topic, partition)) {
        print(topic, index, partition, streams);
      }
    }
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
