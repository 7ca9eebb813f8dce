// Kafka's rule for topic names, and the names of the cluster's own topics.

#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "common/uuid.h"

namespace barnabas {

inline constexpr char kOffsetsTopic[] = "__consumer_offsets";
inline constexpr char kTransactionStateTopic[] = "__transaction_state";
inline constexpr char kShareStateTopic[] = "__share_group_state";
// The topics in which coordinators keep their state.
inline constexpr std::array<std::string_view, 3> kInternalTopics = {
    kOffsetsTopic, kTransactionStateTopic, kShareStateTopic};
// The name of the controllers' log in the Kafka protocol. It is not a topic.
inline constexpr char kMetadataTopic[] = "__cluster_metadata";

constexpr bool is_internal_topic(std::string_view name) {
  return std::ranges::find(kInternalTopics, name) != kInternalTopics.end();
}

// Committed offsets are stored under this prefix and the topic's id while the topic is in the
// trash (metadata/rules/trash.h). No topic can have such a name.
inline constexpr std::string_view kTrashPrefix = "trash:";

inline std::string trash_name(const Uuid& topic) {
  return std::string(kTrashPrefix) + topic.text();
}
// In memory, for the offset of an open transaction whose key a namesake's record has taken.
inline std::string displaced_name(const Uuid& topic) { return trash_name(topic) + ":displaced"; }
constexpr bool is_trash_name(std::string_view name) { return name.starts_with(kTrashPrefix); }

inline constexpr size_t kMaxTopicNameLength = 249;

constexpr bool has_only_topic_name_characters(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
}

enum class TopicNameError { kNone, kEmpty, kDots, kTooLong, kIllegalCharacter };

// Topic names become directory names, so a name with an error must never be accepted.
constexpr TopicNameError topic_name_error(std::string_view name) {
  if (name.empty()) return TopicNameError::kEmpty;
  if (name == "." || name == "..") return TopicNameError::kDots;
  if (name.size() > kMaxTopicNameLength) return TopicNameError::kTooLong;
  if (!has_only_topic_name_characters(name)) return TopicNameError::kIllegalCharacter;
  return TopicNameError::kNone;
}

constexpr bool is_topic_name(std::string_view name) {
  return topic_name_error(name) == TopicNameError::kNone;
}

}  // namespace barnabas
