// Estimates of the memory that groups take, with the allocator's and the containers' overhead.

#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/assignment/subscriptions.h"
#include "broker/group/state/commands.h"

namespace barnabas::group {

inline constexpr size_t kMemberBytes = 768;
inline constexpr size_t kOffsetBytes = 160;
inline constexpr size_t kAssignedPartitionBytes = 100;
inline constexpr size_t kNameBytes = 64;

// The name is also stored as a key in GroupTable and in GroupMemory.
inline size_t group_bytes(std::string_view group) { return 1024 + 3 * group.size(); }
// Each pending offset has the names of its group and topic, in two indexes.
inline size_t pending_offset_bytes(std::string_view group, std::string_view topic) {
  return 3 * kOffsetBytes + 2 * (group.size() + topic.size());
}

inline size_t text_bytes(const std::optional<std::string>& text) {
  return text.has_value() ? text->size() : 0;
}

inline size_t name_bytes(const std::vector<std::string>& names) {
  size_t bytes = 0;
  for (const std::string& name : names) bytes += kNameBytes + name.size();
  return bytes;
}

inline size_t pair_bytes(const std::map<std::string, std::string>& pairs) {
  size_t bytes = 0;
  for (const auto& [key, value] : pairs) bytes += 2 * kNameBytes + key.size() + value.size();
  return bytes;
}

inline size_t subscription_bytes(const Subscriptions& subscriptions) {
  size_t bytes = 0;
  for (const auto& [subscription, members] : subscriptions.all()) {
    bytes += name_bytes(subscription.topics) + subscription.regex.size();
  }
  return bytes;
}

inline size_t protocol_bytes(const std::vector<Protocol>& protocols) {
  size_t bytes = 0;
  for (const Protocol& one : protocols) {
    bytes += 2 * (kNameBytes + one.name.size()) + one.metadata.size();
  }
  return bytes;
}

}  // namespace barnabas::group
