// The list of topics, one topic, and its partitions.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <unordered_map>

#include "client/operations/group_facts.h"
#include "client/operations/partition_logs.h"
#include "client/operations/tiers.h"
#include "client/operations/trash.h"
#include "client/text/message_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"
#include "console/api/topic_views.h"
#include "console/history/log_totals.h"
#include "console/history/permissions.h"
#include "kafka/messages/describe_configs.h"

namespace barnabas::console {
namespace {

enum class LogOrder { kDefault, kSize, kRecords, kPartitions };

// Unknown figures come last.
int64_t sort_figure(const LogTotals& totals, LogOrder order) {
  return order == LogOrder::kSize ? totals.bytes : totals.records();
}

bool is_unhealthy(const proto::TopicView& topic) {
  return topic.leaderless() > 0 || topic.under_replicated() > 0;
}

// The Kafka protocol marks only the coordinators' topics. Registries and tools keep state too.
bool holds_internal_state(const proto::TopicView& topic) {
  return topic.internal() || topic.name() == "_schemas" || topic.name().starts_with("__") ||
         topic.name().starts_with("_confluent");
}

// Whether each topic is compacted, as far as the user may describe its settings. Only the brokers
// know a default that is set in their files.
std::map<std::string, bool> read_compaction(client::BrokerPool& pool,
                                            std::span<const proto::TopicView*> topics) {
  std::set<std::string> names;
  for (const proto::TopicView* topic : topics) names.insert(topic->name());
  const auto allowed = topics_that_allow(pool, acl::Operation::kDescribeConfigs, names);
  if (allowed.empty()) return {};
  constexpr int8_t kTopicResource = 2;
  kafka::DescribeConfigsRequest request;
  for (const auto& [name, id] : allowed) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResource;
    resource.resource_name = name;
    resource.configuration_keys = std::vector<std::string_view>{"cleanup.policy"};
  }
  const auto response = pool.ask<kafka::DescribeConfigsResponse>(request);
  if (!response.ok()) return {};
  std::map<std::string, bool> compacted;
  for (const auto& result : response->body.results) {
    for (const auto& config : result.configs) {
      compacted[std::string(result.resource_name)] =
          config.value.value_or("").find("compact") != std::string_view::npos;
    }
  }
  return compacted;
}

Json topic_json(const proto::TopicView& topic) {
  return {{"name", topic.name()},
          {"internal", holds_internal_state(topic)},
          {"mirror", topic.mirror()},
          {"partitions", topic.partition_count()},
          {"replication_factor", topic.replication_factor()},
          {"under_replicated", topic.under_replicated()},
          {"leaderless", topic.leaderless()}};
}

struct TopicSizes {
  std::map<std::string, LogTotals> totals;
  std::string missing;
};

TopicSizes measure_topics(Call& call, std::span<const proto::TopicView*> topics) {
  TopicSizes sizes;
  std::set<client::TopicPartition> wanted;
  for (const proto::TopicView* topic : topics) {
    if (wanted.size() + static_cast<size_t>(topic->partition_count()) > kMaxSizedPartitions) {
      sizes.totals[topic->name()].add({}, client::PartitionLog());
      sizes.missing =
          absl::StrCat("sizes are read for ", kMaxSizedPartitions, " partitions; filter the list");
      continue;
    }
    for (int32_t index = 0; index < topic->partition_count(); ++index) {
      wanted.insert({topic->name(), index});
    }
  }
  const client::PartitionLogs logs = client::look_at_logs(call.reachable, wanted);
  for (const auto& [partition, log] : logs.logs) sizes.totals[partition.topic].add(partition, log);
  if (!logs.missing.empty()) sizes.missing = logs.missing;
  return sizes;
}

client::Result<proto::TopicView> named_topic(Call& call, bool with_partitions) {
  const std::string name = call.params.required_text("topic");
  TRY(call.params.result());
  const std::string tried = "describe topic " + name;
  TRY_ASSIGN(auto answer, topic_views(call, {name}, with_partitions, tried));
  for (proto::TopicView& topic : *answer.mutable_topics()) {
    if (error_of(topic) == ErrorCode::kNone) return std::move(topic);
    return client::problem_of(error_of(topic), topic.error().message(), tried, name);
  }
  return bad_request("topic must be a topic name");
}

Json partition_row(const proto::PartitionView& partition, const client::PartitionLog& log) {
  std::vector<Json> replicas;
  for (const client::ReplicaLog& replica : log.replicas) {
    replicas.push_back(Json{{"node", replica.node}, {"lag", replica.lag}});
  }
  Json row{{"state", client::message_json(partition)},
           {"start", client::number_or_null(log.start)},
           {"end", client::number_or_null(log.end)},
           {"bytes", client::number_or_null(log.bytes_on(partition.leader()))},
           {"replicas", replicas}};
  if (partition.has_tier()) row["local_start"] = client::number_or_null(log.local_start);
  return row;
}

}  // namespace

client::Result<std::string> list_deleted_topics(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(const auto answer, client::list_deleted_topics(call.controllers));
  std::vector<const proto::DeletedTopicView*> topics;
  for (const proto::DeletedTopicView& topic : answer.topics()) {
    if (paging.matches(topic.name())) topics.push_back(&topic);
  }
  std::ranges::reverse(topics);  // the last deletion first
  std::vector<Json> rows;
  for (const proto::DeletedTopicView* topic : paging.select(topics)) {
    rows.push_back(client::message_json(*topic));
  }
  return paging.json(rows);
}

client::Result<std::string> list_topics(Call& call) {
  Paging paging(call.params);
  const bool internal = call.params.flag("internal");
  const bool only_unhealthy = call.params.flag("unhealthy");
  const auto order =
      static_cast<LogOrder>(call.params.choice("sort", {"name", "size", "records", "partitions"}));
  const bool by_logs = order == LogOrder::kSize || order == LogOrder::kRecords;
  const bool with_sizes = call.params.flag("sizes") || by_logs;
  TRY(call.params.result());
  TRY_ASSIGN(const auto answer, topic_views(call, {}, /*with_partitions=*/false, "list topics"));
  std::vector<const proto::TopicView*> topics;
  for (const proto::TopicView& topic : answer.topics()) {
    if ((holds_internal_state(topic) && !internal) || (only_unhealthy && !is_unhealthy(topic))) {
      continue;
    }
    if (paging.matches(topic.name())) topics.push_back(&topic);
  }
  std::ranges::sort(topics, [&](const proto::TopicView* a, const proto::TopicView* b) {
    if (order == LogOrder::kPartitions && a->partition_count() != b->partition_count()) {
      return a->partition_count() > b->partition_count();
    }
    return a->name() < b->name();
  });
  TopicSizes sizes;
  if (with_sizes) sizes = measure_topics(call, by_logs ? std::span(topics) : paging.select(topics));
  if (by_logs) {
    std::ranges::stable_sort(topics, std::greater(), [&](const proto::TopicView* topic) {
      return sort_figure(sizes.totals[topic->name()], order);
    });
  }
  const auto page = paging.select(topics);
  std::map<std::string, bool> compacted;
  if (with_sizes) compacted = read_compaction(call.brokers.pool(), page);
  std::vector<Json> rows;
  for (const proto::TopicView* topic : page) {
    Json object = topic_json(*topic);
    if (with_sizes) object.update(sizes.totals[topic->name()].json());
    if (compacted.contains(topic->name())) object["compacted"] = compacted[topic->name()];
    rows.push_back(object);
  }
  return paging.json(rows, {{"time_ms", call.now_ms}, {"missing", sizes.missing}});
}

client::Result<std::string> describe_topic(Call& call) {
  TRY_ASSIGN(const auto topic, named_topic(call, /*with_partitions=*/false));
  Json json = topic_json(topic);
  if (client::is_tiered(topic)) json["tiered"] = true;
  return client::json_text(json);
}

client::Result<std::string> list_partitions(Call& call) {
  Paging paging(call.params);
  const bool only_unhealthy = call.params.flag("unhealthy");
  const auto order =
      static_cast<LogOrder>(call.params.choice("sort", {"partition", "size", "records"}));
  TRY_ASSIGN(const auto topic, named_topic(call, /*with_partitions=*/true));
  const std::string& name = topic.name();
  std::vector<const proto::PartitionView*> partitions;
  for (const proto::PartitionView& partition : topic.partitions()) {
    const bool healthy =
        partition.leader() >= 0 && partition.in_sync_size() == partition.replicas_size();
    if (!only_unhealthy || !healthy) partitions.push_back(&partition);
  }
  const bool by_logs = order != LogOrder::kDefault;
  if (by_logs && partitions.size() > kMaxSizedPartitions) {
    return bad_request(
        absl::StrCat("the console sorts at most ", kMaxSizedPartitions, " partitions"));
  }
  std::set<client::TopicPartition> led;
  for (const auto* partition : by_logs ? std::span(partitions) : paging.select(partitions)) {
    if (client::is_served(*partition)) led.insert({name, partition->index()});
  }
  const bool tiered = client::is_tiered(topic);
  client::PartitionLogs logs =
      client::look_at_logs(call.reachable, led, tiered ? led : std::set<client::TopicPartition>());
  if (by_logs) {
    std::unordered_map<int32_t, LogTotals> totals;
    for (const auto* partition : partitions) {
      const client::TopicPartition id{name, partition->index()};
      totals[id.partition].add(id, logs.logs[id]);
    }
    std::ranges::stable_sort(partitions, std::greater(), [&](const auto* partition) {
      return sort_figure(totals[partition->index()], order);
    });
  }
  const auto page = paging.select(partitions);
  std::vector<Json> rows;
  for (const proto::PartitionView* partition : page) {
    rows.push_back(partition_row(*partition, logs.logs[{name, partition->index()}]));
  }
  return paging.json(rows, {{"missing", logs.missing}});
}

}  // namespace barnabas::console
