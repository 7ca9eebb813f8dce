// The subscriptions and assignments that the members of a classic group exchange.

#pragma once

#include "cli/kafka_tools/consumer/client_assignors.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

// The member's ids are not part of a subscription.
std::string encode_subscription(std::string_view assignor, const Subscriber& member,
                                const std::optional<std::string>& rack);
Result<Subscriber> decode_subscription(std::string_view assignor, std::string_view bytes);

std::string encode_assignment(const PartitionSet& partitions);
PartitionSet decode_assignment(std::string_view bytes);

}  // namespace barnabas::cli::kafka_tools
