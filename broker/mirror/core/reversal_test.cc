#include "broker/mirror/replica/reversal.h"

#include <gtest/gtest.h>

#include "broker/partition/testing/log_history.h"

namespace barnabas::mirror {
namespace {

TEST(MirroredLeadership, AReversalCutsOnlyTheConfirmedRecordsThatTheCopyLacks) {
  using enum partition::LeaderPlan::Action;
  const struct {
    const char* epochs;
    int64_t kept_end;
    partition::LeaderPlan::Action action;
    const char* why;
  } cases[] = {
      {"112222", 4, kTruncate, "two records were never copied"},
      {"112222", 0, kRestart, "nothing was copied"},
      {"1122", 4, kKeep, "everything was copied"},
      {"112255", 4, kKeep, "the reversed mirror has appended already"},
      {"1122222", 4, kKeep, "the last record's loss was not confirmed"},
      {"113333", 4, kKeep, "the copied records were replaced here"},
      {".....2", 4, kKeep, "the log starts after the copy's end"},
      {"112222", -1, kKeep, "the mirror is not reversed"},
  };
  for (const auto& one : cases) {
    metadata::MirrorState state;
    state.first_epoch = LeaderEpoch{5};
    state.kept_end = Offset{one.kept_end};
    state.kept_epoch = LeaderEpoch{2};
    state.confirmed_end = Offset{6};
    const partition::LeaderPlan plan = partition::plan_for_epochs(
        one.epochs, [&](const auto& log) { return plan_mirrored_leadership(log, state); });
    EXPECT_EQ(plan.action, one.action) << one.why;
    EXPECT_EQ(plan.offset, one.action == kKeep ? kNoOffset : state.kept_end) << one.why;
  }
}

}  // namespace
}  // namespace barnabas::mirror
