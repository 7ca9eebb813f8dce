// Compares a topic file with the cluster's topics.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands/topic/topic_file.h"
#include "client/operations/settings.h"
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
  std::vector<std::string> kept;     // a note on each config that is left out, but not reset
};

using ClusterTopics = std::map<std::string, proto::TopicView>;

// Leaves out the configs that tools set for the time of a move or a repair.
TopicSpec spec_of(const proto::TopicView& topic);
// Whether the topic has a config that the file does not mention.
bool omits_configs(const TopicSpec& spec, const proto::TopicView& topic);
// `defaults`: each value that a topic without configs has on some broker. Empty if unknown.
TopicPlan plan_topics(const std::vector<TopicSpec>& wanted, const ClusterTopics& existing,
                      const std::vector<client::Setting>& defaults, bool prune);

}  // namespace barnabas::cli
