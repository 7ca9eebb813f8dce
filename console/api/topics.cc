// The list of topics, one topic, and its partitions.

#include <algorithm>

#include "client/operations/group_facts.h"
#include "client/operations/partition_logs.h"
#include "client/text/message_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

// Further topics of a page are listed without their sizes.
constexpr size_t kMaxSizedPartitions = 20'000;

bool is_unhealthy(const proto::TopicView& topic) {
  return topic.leaderless() > 0 || topic.under_replicated() > 0;
}

Json topic_json(const proto::TopicView& topic) {
  return {{"name", topic.name()},
          {"internal", topic.internal()},
          {"partitions", topic.partition_count()},
          {"replication_factor", topic.replication_factor()},
          {"under_replicated", topic.under_replicated()},
          {"leaderless", topic.leaderless()}};
}

// Of one replica of each partition. Unknown if any partition's is.
void add_topic_size(const proto::TopicView& topic, const client::PartitionLogs& logs,
                    Json& object) {
  int64_t records = 0;
  int64_t bytes = 0;
  const auto add = [](int64_t& sum, int64_t part) {
    sum = sum < 0 || part < 0 ? client::kUnknown : sum + part;
  };
  for (int32_t index = 0; index < topic.partition_count(); ++index) {
    const auto found = logs.logs.find({topic.name(), index});
    const client::PartitionLog log =
        found == logs.logs.end() ? client::PartitionLog() : found->second;
    int64_t largest = client::kUnknown;
    for (const client::ReplicaLog& replica : log.replicas)
      largest = std::max(largest, replica.bytes);
    add(records, log.start < 0 || log.end < 0 ? client::kUnknown : log.end - log.start);
    add(bytes, largest);
  }
  object["records"] = client::number_or_null(records);
  object["bytes"] = client::number_or_null(bytes);
}

client::Result<proto::TopicView> named_topic(Call& call, bool with_partitions) {
  const std::string name = call.params.required_text("topic");
  if (call.params.problem()) return *call.params.problem();
  const std::string tried = "describe topic " + name;
  auto answer = call.controllers.describe_topics({name}, with_partitions, tried);
  if (!answer.ok()) return answer.problem();
  for (proto::TopicView& topic : *answer.value().mutable_topics()) {
    if (topic.error().code() == 0) return std::move(topic);
    return client::problem_of(topic.error().code(), topic.error().message(), tried, name);
  }
  return bad_request("topic must be a topic name");
}

Json partition_row(const proto::PartitionView& partition, const client::PartitionLog& log) {
  std::vector<Json> replicas;
  for (const client::ReplicaLog& replica : log.replicas) {
    replicas.push_back(Json{{"node", replica.node}, {"lag", replica.lag}});
  }
  return {{"state", client::message_json(partition)},
          {"start", client::number_or_null(log.start)},
          {"end", client::number_or_null(log.end)},
          {"bytes", client::number_or_null(log.bytes_on(partition.leader()))},
          {"replicas", replicas}};
}

}  // namespace

client::Result<std::string> list_topics(Call& call) {
  Paging paging(call.params);
  const bool internal = call.params.flag("internal");
  const bool only_unhealthy = call.params.flag("unhealthy");
  const bool with_sizes = call.params.flag("sizes");
  const bool by_partitions = call.params.choice("sort", {"name", "partitions"}) == 1;
  if (call.params.problem()) return *call.params.problem();
  const auto answer = call.controllers.describe_topics({}, /*partitions=*/false, "list topics");
  if (!answer.ok()) return answer.problem();
  std::vector<const proto::TopicView*> topics;
  for (const proto::TopicView& topic : answer.value().topics()) {
    if ((topic.internal() && !internal) || (only_unhealthy && !is_unhealthy(topic))) continue;
    if (paging.matches(topic.name())) topics.push_back(&topic);
  }
  std::ranges::sort(topics, [&](const proto::TopicView* a, const proto::TopicView* b) {
    if (by_partitions && a->partition_count() != b->partition_count()) {
      return a->partition_count() > b->partition_count();
    }
    return a->name() < b->name();
  });
  const auto page = paging.select(topics);
  std::set<client::TopicPartition> sized;
  for (const proto::TopicView* topic : page) {
    const auto count = static_cast<size_t>(topic->partition_count());
    if (!with_sizes || sized.size() + count > kMaxSizedPartitions) continue;
    for (int32_t index = 0; index < topic->partition_count(); ++index) {
      sized.insert({topic->name(), index});
    }
  }
  const client::PartitionLogs logs = client::look_at_logs(call.brokers, sized);
  std::vector<Json> rows;
  for (const proto::TopicView* topic : page) {
    Json object = topic_json(*topic);
    if (with_sizes) add_topic_size(*topic, logs, object);
    rows.push_back(object);
  }
  return paging.json(rows, {{"missing", logs.missing}});
}

client::Result<std::string> describe_topic(Call& call) {
  const auto topic = named_topic(call, /*with_partitions=*/false);
  if (!topic.ok()) return topic.problem();
  return client::json_text(topic_json(topic.value()));
}

client::Result<std::string> list_partitions(Call& call) {
  Paging paging(call.params);
  const bool only_unhealthy = call.params.flag("unhealthy");
  const auto topic = named_topic(call, /*with_partitions=*/true);
  if (!topic.ok()) return topic.problem();
  const std::string& name = topic.value().name();
  std::vector<const proto::PartitionView*> partitions;
  for (const proto::PartitionView& partition : topic.value().partitions()) {
    const bool healthy =
        partition.leader() >= 0 && partition.in_sync_size() == partition.replicas_size();
    if (!only_unhealthy || !healthy) partitions.push_back(&partition);
  }
  const auto page = paging.select(partitions);
  std::set<client::TopicPartition> led;
  for (const proto::PartitionView* partition : page) {
    if (partition->leader() >= 0) led.insert({name, partition->index()});
  }
  client::PartitionLogs logs = client::look_at_logs(call.brokers, led);
  std::vector<Json> rows;
  for (const proto::PartitionView* partition : page) {
    rows.push_back(partition_row(*partition, logs.logs[{name, partition->index()}]));
  }
  return paging.json(rows, {{"missing", logs.missing}});
}

}  // namespace barnabas::console
