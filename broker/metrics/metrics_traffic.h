// Traffic totals of the broker and of each topic, over replicas that are opened and closed.
//
// A counter must never decrease, or its rate would show a false burst. Each replica has its own
// counters. This class remembers their last values, so that they stay in the totals after the
// replica is gone.

#pragma once

#include <map>
#include <string>

#include "broker/partition/replica/traffic.h"
#include "common/metrics/metrics.h"
#include "metadata/image.h"

namespace barnabas::broker {

class TrafficSums {
 public:
  // Call it once for every local replica, then call end().
  void see(const metadata::TopicPartition& id, const std::string& topic,
           const partition::TrafficView& traffic);
  // Retires the replicas that see() has not reported since the last end().
  void end();

  const partition::TrafficView& all() const { return all_; }
  // Only topics with a replica on this broker.
  const std::map<std::string, partition::TrafficView>& topics() const { return topics_; }

 private:
  struct Replica {
    std::string topic;
    partition::TrafficView traffic;
    bool seen = false;
  };
  void retire(const Replica& replica);

  std::map<metadata::TopicPartition, Replica> replicas_;
  partition::TrafficView retired_;
  std::map<std::string, partition::TrafficView> retired_topics_;
  partition::TrafficView all_;
  std::map<std::string, partition::TrafficView> topics_;
};

void show_traffic(const partition::TrafficView& traffic, const Labels& labels, Exposition& into);

}  // namespace barnabas::broker
