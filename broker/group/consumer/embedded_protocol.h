// The subscriptions and assignments that classic consumers embed in JoinGroup and SyncGroup.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/assignment/partition_set.h"

namespace barnabas::group {

// Both parsers leave out the partitions of topics that do not exist. nullopt: malformed.

struct EmbeddedSubscription {
  std::vector<std::string> topics;
  PartitionSet owned;  // empty for eager consumers, which revoke everything before they join
  std::optional<std::string> rack;
};
std::optional<EmbeddedSubscription> parse_embedded_subscription(std::string_view bytes,
                                                                const Catalog& catalog);

struct EmbeddedAssignment {
  PartitionSet partitions;
  bool has_user_data = false;
};
std::optional<EmbeddedAssignment> parse_embedded_assignment(std::string_view bytes,
                                                            const Catalog& catalog);

// In the version of the member's `subscription`.
std::string encode_embedded_assignment(const PartitionSet& partitions,
                                       std::string_view subscription, const Catalog& catalog);

}  // namespace barnabas::group
