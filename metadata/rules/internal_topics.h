// The settings that an internal topic has whatever the cluster's defaults, and what it holds.

#pragma once

#include <string>
#include <string_view>

#include "common/topic_names.h"
#include "metadata/image.h"
#include "metadata/settings/schema_settings.h"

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

// What is lost with the topic, besides its records. Empty for an ordinary topic.
inline std::string deletion_warning(std::string_view topic) {
  const auto loses = [&](const char* what) -> std::string {
    const std::string name(topic);
    std::string loss = "Deleting " + name + " loses " + what;
    if (!is_internal_topic(topic)) return loss;
    return loss + ". Clients create an empty one within seconds. While the old one is in the " +
           "trash, barnabas topic undelete " + name + " --replace brings it back";
  };
  if (topic == kOffsetsTopic) {
    return loses(
        "every group and its committed offsets: consumers then start at auto.offset.reset, and "
        "skip or repeat records");
  }
  if (topic == kTransactionStateTopic) {
    return loses(
        "every transactional id and the state of its transaction: open transactions then hang, "
        "and block read_committed consumers");
  }
  if (topic == kShareStateTopic) {
    return loses(
        "the acknowledgements of every share group: its records are then skipped or delivered "
        "again");
  }
  if (topic == kSchemasTopic) {
    return loses("every registered schema: records that carry their ids can no longer be decoded");
  }
  return "";
}

}  // namespace barnabas::metadata
