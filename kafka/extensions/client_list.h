// A broker's clients inside DescribeCluster (60). The request's tagged field holds a
// ListClientsRequest, which may be empty, and the response's a ListClientsAnswer
// (proto/clients.proto). Other brokers ignore the field.

#pragma once

#include <optional>
#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kClientListTag = 15002;

inline std::optional<std::string_view> client_list_bytes(const UnknownTags& tags) {
  for (const UnknownTag& field : tags.all()) {
    if (field.tag == kClientListTag) return field.bytes;
  }
  return std::nullopt;
}

}  // namespace barnabas::kafka
