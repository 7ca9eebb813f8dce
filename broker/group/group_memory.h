// Charges the groups of one shard to the memory budget. A group is charged to the user who last
// made it larger, and to no user after a load.
//
// A command is charged the most that it can add. From time to time all groups are measured, which
// replaces those estimates.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/group/state/group_table.h"
#include "common/limits/memory_budget.h"

namespace barnabas::group {

class GroupMemory {
 public:
  static constexpr Duration kMeasureEvery = std::chrono::seconds(30);
  static constexpr Duration kMeasureAtMostEvery = std::chrono::seconds(1);

  explicit GroupMemory(GroupTable& table) : table_(table), budget_(table.options.memory) {}

  // Charges the command. Returns the error to respond with if the budget is exhausted.
  kafka::ErrorCode admit(const Command& command, Instant now);
  void measure(Instant now);
  Instant next_measurement() const;  // Instant::max(): none
  void clear();

 private:
  MemoryCharge& charge_of(const std::string& user);

  GroupTable& table_;
  const std::shared_ptr<const MemoryBudget> budget_;        // may be null
  std::map<std::string, std::string, std::less<>> owners_;  // by group
  std::map<std::string, MemoryCharge> charges_;             // by user
  Instant measured_at_{};
  bool has_estimates_ = false;
};

}  // namespace barnabas::group
