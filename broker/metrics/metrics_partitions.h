// Partition metrics: counts by state and, for /metrics/full, series for each partition.

#pragma once

#include <string>
#include <vector>

#include "broker/metrics/metrics_traffic.h"
#include "broker/partition/partitions.h"
#include "broker/session/controller_session.h"
#include "common/metrics/metrics.h"
#include "monitoring/operations_port.h"

namespace barnabas::broker {

// A partition with a replica on this broker: its state in the image, and the local replica's state.
struct PartitionFacts {
  metadata::TopicPartition id;
  std::string topic;
  size_t replicas = 0;
  size_t in_sync = 0;
  size_t min_in_sync = 1;
  BrokerId leader = kNoBroker;
  bool leader_is_preferred = false;
  // The topic's partition count. Set in one partition of each topic, and 0 in the others.
  size_t partitions_of_topic = 0;

  bool here = false;  // false: not opened, or damaged
  partition::PartitionView view;
};

std::vector<PartitionFacts> collect_partition_facts(const ControllerSession& session,
                                                    const partition::Partitions& partitions,
                                                    BrokerId self);

class PartitionCollector {
 public:
  void collect(const std::vector<PartitionFacts>& partitions, BrokerId self,
               const http::MetricsQuery& query, Exposition& into);

 private:
  TrafficSums traffic_;
};

// "board" matches only that name, "bo*" matches by prefix, and "" matches every name.
bool matches(const std::string& asked, const std::string& name);
// An empty list matches every name.
bool matches_any(const std::vector<std::string>& asked, const std::string& name);

}  // namespace barnabas::broker
