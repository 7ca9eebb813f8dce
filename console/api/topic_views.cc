#include "console/api/topic_views.h"

#include <algorithm>

namespace barnabas::console {

client::Result<proto::DescribeTopicsAnswer> topic_views_of_brokers(
    client::BrokerPool& pool, const std::vector<std::string>& names, const std::string& tried) {
  if (const auto link = pool.any(tried); !link) {
    client::Problem problem = link.error();
    problem.tried = tried;
    return problem;
  }
  auto response = pool.metadata(names.empty() ? std::nullopt : std::optional(names));
  if (!response.ok()) return pool.broken(response.status(), tried);
  proto::DescribeTopicsAnswer views;
  for (auto& topic : response->body.topics) {
    proto::TopicView& view = *views.add_topics();
    view.set_name(std::string(topic.name.value_or("")));
    view.set_internal(topic.is_internal);
    view.mutable_error()->set_code(topic.error_code);
    view.set_partition_count(static_cast<int32_t>(topic.partitions.size()));
    std::ranges::sort(topic.partitions, {}, [](const auto& one) { return one.partition_index; });
    for (const auto& partition : topic.partitions) {
      proto::PartitionView& out = *view.add_partitions();
      out.set_index(partition.partition_index);
      out.set_leader(partition.leader_id);
      out.set_leader_epoch(partition.leader_epoch);
      out.mutable_replicas()->Add(partition.replica_nodes.begin(), partition.replica_nodes.end());
      out.mutable_in_sync()->Add(partition.isr_nodes.begin(), partition.isr_nodes.end());
      if (out.index() == 0) view.set_replication_factor(out.replicas_size());
      view.set_leaderless(view.leaderless() + (out.leader() < 0));
      view.set_under_replicated(view.under_replicated() +
                                (out.in_sync_size() < out.replicas_size()));
    }
  }
  return views;
}

client::Result<proto::DescribeTopicsAnswer> topic_views(Call& call,
                                                        const std::vector<std::string>& names,
                                                        bool with_partitions,
                                                        const std::string& tried) {
  return call.check_quorum().has_value()
             ? call.controllers.describe_topics(names, with_partitions, tried)
             : topic_views_of_brokers(call.brokers.pool(), names, tried);
}

}  // namespace barnabas::console
