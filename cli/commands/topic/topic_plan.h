// Compares a topic file with the cluster's topics.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands/topic/topic_file.h"
#include "proto/admin.pb.h"

namespace barnabas::cli {

struct TopicChange {
  std::string action;  // "create", "configure", "add-partitions" or "delete"
  std::string topic;
  std::string detail;
  int line = 0;  // 0 for a deletion
  proto::AdminRequest request = {};
};

struct TopicPlan {
  std::vector<TopicChange> changes;  // deletions come last
  std::vector<std::string> errors;   // differences that `topic apply` cannot remove
};

using ClusterTopics = std::map<std::string, proto::TopicView>;

// Leaves out the configs that tools set for the time of a move or a repair.
TopicSpec spec_of(const proto::TopicView& topic);
TopicPlan plan_topics(const std::vector<TopicSpec>& wanted, const ClusterTopics& existing,
                      bool prune);

}  // namespace barnabas::cli
