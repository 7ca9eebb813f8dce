// The types and states of groups. name_of() spells them as Kafka's responses do.

#pragma once

#include <array>
#include <cstddef>

namespace barnabas::group {

enum class GroupType { kClassic, kConsumer, kShare, kStreams };
inline constexpr std::array kGroupTypeNames = {"classic", "consumer", "share", "streams"};
inline constexpr size_t kGroupTypes = kGroupTypeNames.size();
inline const char* name_of(GroupType type) { return kGroupTypeNames.at(static_cast<size_t>(type)); }

enum class GroupState {
  kEmpty,
  kPreparingRebalance,   // classic
  kCompletingRebalance,  // classic
  kStable,
  kDead,
  kAssigning,    // consumer, streams: the target assignment is older than the group epoch
  kReconciling,  // consumer, streams: a member has not reached its target assignment
  kNotReady,     // streams: a topic of the topology is missing or has the wrong partitions
};
inline constexpr std::array kGroupStateNames = {
    "Empty", "PreparingRebalance", "CompletingRebalance", "Stable",
    "Dead",  "Assigning",          "Reconciling",         "NotReady"};
inline constexpr size_t kGroupStates = kGroupStateNames.size();
inline const char* name_of(GroupState state) {
  return kGroupStateNames.at(static_cast<size_t>(state));
}

}  // namespace barnabas::group
