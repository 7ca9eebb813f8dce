// The address of a broker's schema registry listener, inside DescribeCluster (60).
//
// The request has an empty tagged field. A broker with `schema.registry.listener` responds with
// its URL in the same field, such as "https://broker-1:8081". If the listener is bound to all
// addresses, the host is the one at which the client reaches this broker. Other brokers ignore the
// field.

#pragma once

#include <optional>
#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kRegistryAddressTag = 15001;

inline std::optional<std::string_view> registry_address(const UnknownTags& tags) {
  for (const UnknownTag& field : tags.all()) {
    if (field.tag == kRegistryAddressTag) return field.bytes;
  }
  return std::nullopt;
}

}  // namespace barnabas::kafka
