// The settings that an internal topic has whatever the cluster's defaults.

#pragma once

#include <string_view>

#include "common/topic_names.h"
#include "metadata/image.h"

namespace barnabas::metadata {

// The file of the broker that creates the topic may override the segment size and the min ISR.
inline ConfigMap internal_topic_configs(std::string_view topic) {
  ConfigMap configs = {{"cleanup.policy", "compact"},
                       {"compression.type", "producer"},
                       // The members of one large group go into one record.
                       {"max.message.bytes", "16777216"},
                       {"segment.bytes", "104857600"}};
  // A lost record would leave a transaction half committed, or undo a confirmed acknowledgement.
  if (topic == kTransactionStateTopic || topic == kShareStateTopic) {
    configs.insert({{"acks.durability", "durable"},
                    {"min.insync.replicas", "2"},
                    {"unclean.leader.election.enable", "false"}});
  }
  return configs;
}

}  // namespace barnabas::metadata
