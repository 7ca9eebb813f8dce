// Kafka's rules for topic names. Files are named after the topic, and metric names replace "." by
// "_", so "a.b" and "a_b" cannot both exist.

#pragma once

#include <string>
#include <string_view>

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {

inline constexpr size_t kMaxTopicNameLength = 249;

Failure check_topic_name(std::string_view name);
// True for the topics in which coordinators keep their state.
bool is_internal_topic(std::string_view name);
// Names that differ only in "." and "_" have the same key.
std::string collision_key(std::string_view name);

}  // namespace barnabas::controller
