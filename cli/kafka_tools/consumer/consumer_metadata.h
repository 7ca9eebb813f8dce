// The topics that a consumer subscribes to, and their leaders.

#pragma once

#include "cli/kafka_tools/consumer/consumer_network.h"
#include "common/uuid.h"

namespace barnabas::cli::kafka_tools {

class ConsumerMetadata {
 public:
  struct Leader {
    int32_t id = -1;
    int32_t epoch = -1;
    Uuid topic_id;
  };
  struct Topic {
    Uuid id;
    std::map<int32_t, Leader> leaders;
  };

  ConsumerMetadata(const ConsumerOptions& options, ConsumerNetwork& network)
      : options_(options), network_(network) {}

  Result<void> refresh_if_due();
  void refresh_soon();
  // Also tracks these topics from now on. A group's leader needs those of all members.
  Result<void> track(const std::set<std::string>& topics);

  int64_t version() const { return version_; }  // rises with each refresh
  const std::set<std::string>& subscription() const { return subscription_; }
  const std::map<std::string, Topic>& topics() const { return topics_; }
  // Null if there is no live leader. That schedules a refresh.
  const Leader* find_leader(const TopicPartition& partition);

 private:
  Result<void> refresh();

  const ConsumerOptions& options_;
  ConsumerNetwork& network_;
  std::set<std::string> subscription_;
  std::set<std::string> tracked_;
  std::map<std::string, Topic> topics_;
  int64_t version_ = 0;
  client::Deadline refreshed_;
  client::Deadline due_;
};

}  // namespace barnabas::cli::kafka_tools
