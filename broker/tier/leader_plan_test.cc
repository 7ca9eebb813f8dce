#include <gtest/gtest.h>

#include <utility>

#include "broker/partition/testing/log_history.h"
#include "broker/tier/replica/tiered_log.h"

namespace barnabas::tier {
namespace {

TEST(TieredLeadership, S44_ALogThatDoesNotContinueTheTierRestartsAtItsEnd) {
  const metadata::TierState tier{.end = Offset{4}, .last_epoch = LeaderEpoch{2}};
  const std::pair<const char*, bool> restarts[] = {
      {"1122", false}, {"..2233", false}, {"....", false},  {"....23", false}, {".....3", false},
      {"", true},      {"112", true},     {"111133", true}, {"1133", true},    {"....11", true}};
  for (const auto& [epochs, expected] : restarts) {
    const partition::LeaderPlan plan = partition::plan_for_epochs(
        epochs, [&](const auto& log) { return plan_tiered_leadership(log, tier); });
    EXPECT_EQ(plan.action == partition::LeaderPlan::Action::kRestart, expected) << epochs;
    EXPECT_EQ(plan.offset, expected ? tier.end : kNoOffset) << epochs;
  }
}

}  // namespace
}  // namespace barnabas::tier
