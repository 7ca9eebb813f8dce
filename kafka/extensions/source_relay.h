// Read-only requests to a mirror's source inside DescribeCluster (60). The broker sends them with
// the mirror's credentials, so the caller needs neither those nor a route to the source.
//
// The request's tagged field holds a SourceRelayRequest, and the response's a SourceRelayAnswer
// (proto/admin.proto). Other brokers ignore the field.

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kSourceRelayTag = 15075;

// Named limits of one call.
inline constexpr int kMaxRelayedRequests = 100;
inline constexpr size_t kMaxRelayedRequestBytes = size_t{4} << 20;
inline constexpr size_t kMaxRelayedResponseBytes = size_t{16} << 20;
inline constexpr int32_t kMaxRelayedFetchBytes = 1 << 20;  // beyond the first batch
inline constexpr int32_t kMaxRelayedFetchWaitMs = 500;
// Later versions name topics by id, which the broker cannot authorize.
inline constexpr int16_t kNewestRelayedFetch = 12;
// The only broker config that is relayed.
inline constexpr std::string_view kRelayedBrokerConfig = "allow.everyone.if.no.acl.found";

// Empty. If an OffsetFetch request has it, so has each partition whose offset a mirror committed.
inline constexpr uint32_t kCopiedOffsetTag = 15076;

inline bool has_copied_offset_tag(const UnknownTags& tags) {
  return std::ranges::any_of(tags.all(),
                             [](const UnknownTag& field) { return field.tag == kCopiedOffsetTag; });
}

inline std::optional<std::string_view> source_relay_bytes(const UnknownTags& tags) {
  for (const UnknownTag& field : tags.all()) {
    if (field.tag == kSourceRelayTag) return field.bytes;
  }
  return std::nullopt;
}

}  // namespace barnabas::kafka
