// Changes the settings of topics, groups, one broker or all brokers. The same decision updates the
// partitions that a setting affects: min.insync.replicas clears ELRs (S19), acks.durability changes
// the durability mode (S11), and unclean.leader.election.enable elects leaders.

#pragma once

#include <string>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

Decided<proto::AlterConfigsAnswer> decide_alter_configs(const metadata::Image& image,
                                                        const proto::AlterConfigsRequest& command,
                                                        const Limits& limits,
                                                        bool by_mirror = false);

// Adds the records that replace one node's published file values, and their consequences. Returns
// false if they do not fit into one decision.
bool replace_file_values(const metadata::Image& image, const std::string& name,
                         const metadata::ConfigMap& values, const Limits& limits,
                         proto::Decision& decision);

}  // namespace barnabas::controller
