#include "broker/partition/core/follower_plan.h"

#include <gtest/gtest.h>

#include <functional>

namespace barnabas::partition {
namespace {

// The log holds 10 to 20 in epoch 3, and is committed up to 15. The leader's epoch is 5.
struct FollowerCase {
  const char* name;
  std::function<void(FollowerFacts&)> log;
  LeaderFacts leader;
  FollowerPlan::Action action;
  int64_t offset = -1;
};

TEST(FollowerPlans, S32_EveryStateOfTheLogHasItsAction) {
  using enum FollowerPlan::Action;
  const auto plain = [](FollowerFacts&) {};
  const auto compacted_and_away = [](FollowerFacts& log) {
    log.is_compacted = log.missed_unclean_election = true;
  };
  const auto compacted_with_a_tail = [&](FollowerFacts& log) {
    compacted_and_away(log);
    log.keeps_dropped_records = true;
  };
  const auto starts_at = [](int64_t start) { return LeaderFacts{.local_start = Offset{start}}; };
  const auto diverges_at = [](int64_t end) {
    return LeaderFacts{.local_start = Offset{0}, .agreement_end = Offset{end}};
  };
  const auto out_of_range = [](int64_t start, bool may_truncate = true) {
    return LeaderFacts{true, Offset{start}, std::nullopt, may_truncate};
  };
  const FollowerCase cases[] = {
      {"equal epochs", plain, starts_at(0), kAppend},
      {"an uncommitted tail", plain, diverges_at(17), kTruncate, 17},
      {"a divergence beyond the end", plain, diverges_at(20), kWait},
      {"behind the leader's start", plain, out_of_range(30), kRestart, 30},
      {"behind, with records to keep", [](auto& log) { log.keeps_dropped_records = true; },
       out_of_range(30), kFindDivergence, 30},
      {"ends uncommitted at the leader's start", plain, out_of_range(20), kRestart, 20},
      {"ends committed at the leader's start", [](auto& log) { log.high_watermark = log.end; },
       out_of_range(20), kRaiseStart, 20},
      {"trimmed more than the leader", plain, out_of_range(5), kRestart, 5},
      {"the same in the ISR", [](auto& log) { log.may_be_elected = true; }, out_of_range(5, false),
       kWait},
      {"an unknown leader start", plain, out_of_range(-1), kWait},
      {"missed an unclean election", [](auto& log) { log.missed_unclean_election = true; },
       starts_at(0), kAppend},
      {"the same, compacted", compacted_and_away, starts_at(0), kRestart, 0},
      {"the same, in the ELR",
       [&](auto& log) {
         compacted_and_away(log);
         log.may_be_elected = true;
       },
       starts_at(0), kAppend},
      {"the same, with a tail that the leader lacks", compacted_with_a_tail, diverges_at(17),
       kTruncate, 17},
      {"the same, with no such tail", compacted_with_a_tail, diverges_at(20), kRestartCompared, 0},
      {"the same, in a deleted epoch", compacted_with_a_tail, out_of_range(12), kRestart, 12},
      {"empty after an unclean election",
       [](auto& log) {
         log.missed_unclean_election = true;
         log.local_start = log.end;
         log.last_record_epoch = kNoLeaderEpoch;
       },
       starts_at(0), kRestart, 0},
      {"restarted, and not synced yet",
       [](auto& log) {
         log.is_blank = log.restart_is_unsynced = log.missed_unclean_election = true;
       },
       starts_at(0), kWait},
      {"compacted, and cut below the high watermark",
       [](auto& log) { log.is_compacted = log.compaction_in_doubt = true; }, starts_at(0), kRestart,
       0},
      {"added again", [](auto& log) { log.maybe_added_again = true; }, starts_at(0), kAppend},
      {"added again, with an open transaction",
       [](auto& log) { log.maybe_added_again = log.has_open_transactions = true; }, starts_at(0),
       kRestart, 0},
  };
  for (const FollowerCase& one : cases) {
    FollowerFacts log{Offset{10}, Offset{20}, Offset{15}, LeaderEpoch{3}};
    one.log(log);
    replication::FetchPosition asked;
    asked.leader_epoch = LeaderEpoch{5};
    asked.offset = must_find_divergence(log) ? kBeyondEveryLog : log.end;
    asked.last_epoch =
        must_restart(log) && !must_find_divergence(log) ? kNoLeaderEpoch : log.last_record_epoch;
    ASSERT_TRUE(is_current(log, asked)) << one.name;
    const FollowerPlan plan = plan_follower(log, asked, one.leader);
    EXPECT_EQ(plan.action, one.action) << one.name;
    EXPECT_EQ(plan.offset, Offset{one.offset}) << one.name;
  }
}

TEST(FollowerPlanSteps, ATruncationBelowTheLogStartRestartsTheLog) {
  const struct {
    int64_t to, leader_start;
    FollowerPlan::Action action;
    int64_t offset;
  } rows[] = {
      {12, 3, FollowerPlan::Action::kTruncate, 12},
      {10, 3, FollowerPlan::Action::kTruncate, 10},
      {9, 3, FollowerPlan::Action::kRestartCompared, 3},
      {9, -1, FollowerPlan::Action::kRestartCompared, 9},
  };
  for (const auto& row : rows) {
    const FollowerPlan plan = plan_truncation(Offset{10}, Offset{row.to}, Offset{row.leader_start});
    EXPECT_EQ(plan.action, row.action) << row.to;
    EXPECT_EQ(plan.offset, Offset{row.offset}) << row.to;
  }
}

TEST(FollowerPlanSteps, OnlyAnEmptyLogRestartsAtABatchThatHoldsItsEnd) {
  const struct {
    int64_t start, first, last;
    bool restarts;
  } rows[] = {
      {10, 8, 12, true}, {10, 8, 10, true}, {10, 10, 12, false},
      {10, 5, 9, false}, {7, 8, 12, false},
  };
  for (const auto& row : rows) {
    const FollowerPlan plan =
        plan_append(Offset{row.start}, Offset{10}, Offset{row.first}, Offset{row.last});
    EXPECT_EQ(plan.action == FollowerPlan::Action::kRestartCompared, row.restarts) << row.first;
    EXPECT_EQ(plan.offset, row.restarts ? Offset{row.first} : kNoOffset) << row.first;
  }
}

}  // namespace
}  // namespace barnabas::partition
