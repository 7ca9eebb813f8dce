// The brokers and their throughput, as far as the user may describe topics. It needs no quorum.

#include <absl/strings/str_cat.h>

#include "console/api/topic_views.h"
#include "console/history/log_totals.h"
#include "console/history/sample.h"

namespace barnabas::console {

client::Result<std::string> describe_brokers(Call& call) {
  client::BrokerPool& pool = call.brokers.pool();
  TRY_ASSIGN(const auto views, topic_views_of_brokers(pool, {}, "list the brokers"));
  std::map<int32_t, int> leaders;
  std::map<int32_t, int> replicas;
  int partitions = 0;
  int under_replicated = 0;
  for (const proto::TopicView& topic : views.topics()) {
    partitions += topic.partition_count();
    under_replicated += topic.under_replicated();
    for (const proto::PartitionView& partition : topic.partitions()) {
      ++leaders[partition.leader()];
      for (const int32_t replica : partition.replicas()) ++replicas[replica];
    }
  }
  std::vector<Json> rows;
  for (const client::Node& node : pool.nodes()) {
    // Without a quorum, a broker that has died stays in the metadata.
    pool.restart_timeout();
    rows.push_back(Json{{"id", node.id},
                        {"state", pool.broker(node.id).ok() ? "running" : "unreachable"},
                        {"rack", node.rack.value_or("")},
                        {"listeners", Json::array({node.endpoint})},
                        {"leaders", leaders[node.id]},
                        {"replicas", replicas[node.id]}});
  }
  return client::json_text({{"cluster_id", call.connection.cluster->id()},
                            {"brokers", rows},
                            {"topics", views.topics_size()},
                            {"partitions", partitions},
                            {"leaderless", leaders[-1]},
                            {"under_replicated", under_replicated}});
}

client::Result<std::string> sample_throughput(Call& call) {
  const std::string only = call.params.text("topic");
  TRY(call.params.result());
  client::BrokerPool& pool = call.brokers.pool();
  TRY_ASSIGN(const auto led, led_partitions(pool, only));
  const client::PartitionLogs logs = client::look_at_logs(call.reachable, led);
  std::map<std::string, LogTotals> totals = {{"all", {}}};  // and by leader
  for (const client::Node& node : pool.nodes()) totals[absl::StrCat(node.id)];
  for (const auto& [partition, log] : logs.logs) {
    totals["all"].add(partition, log);
    totals[absl::StrCat(pool.leader_of(partition).value_or(-1))].add(partition, log);
  }
  Json object;
  for (const auto& [name, sum] : totals) object[name] = sum.json();
  return client::json_text(
      {{"totals", object}, {"time_ms", call.now_ms}, {"missing", logs.missing}});
}

}  // namespace barnabas::console
