// The part of kafka-configs that describes and alters client quotas.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

struct QuotaTarget {
  std::string type;                 // "users", "clients" or "ips"
  bool named = false;               // false: all of this type
  std::optional<std::string> name;  // unset while named: the default
};
using QuotaTargets = std::vector<QuotaTarget>;

// As in Kafka's tool, the n-th name or default belongs to the n-th --entity-type. Empty if the
// command is about something else.
QuotaTargets quota_targets(const Arguments& arguments, const std::vector<std::string>& words);

Result<void> describe_quotas(WireCluster& cluster, const QuotaTargets& targets, Streams streams);
Result<void> alter_quotas(WireCluster& cluster, const QuotaTargets& targets,
                          const std::map<std::string, std::string>& additions,
                          const std::vector<std::string>& removals, Streams streams);

}  // namespace barnabas::cli::kafka_tools
