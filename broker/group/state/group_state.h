// The types and states of groups. name_of() spells them as Kafka's responses do.

#pragma once

#include <cstddef>

namespace barnabas::group {

enum class GroupType { kClassic, kConsumer, kShare };
inline constexpr size_t kGroupTypes = 3;
const char* name_of(GroupType type);

enum class GroupState {
  kEmpty,
  kPreparingRebalance,   // classic
  kCompletingRebalance,  // classic
  kStable,
  kDead,
  kAssigning,    // consumer: the target assignment is older than the group epoch
  kReconciling,  // consumer: a member has not reached its target assignment
};
inline constexpr size_t kGroupStates = 7;
const char* name_of(GroupState state);

}  // namespace barnabas::group
