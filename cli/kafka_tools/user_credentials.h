// The SCRAM credentials of kafka-configs --entity-type users.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// An empty `user` describes all users.
Result<void> describe_credentials(WireCluster& cluster, const std::string& user, Streams streams);

// `additions` maps a mechanism to "[iterations=N,]password=PASSWORD". Prints nothing.
Result<void> alter_credentials(WireCluster& cluster, const std::string& user,
                               const std::map<std::string, std::string>& additions,
                               const std::vector<std::string>& removals);

// The command line for an error message, with the words that hold a password hidden.
std::string without_passwords(const std::vector<std::string>& words);

}  // namespace barnabas::cli::kafka_tools
