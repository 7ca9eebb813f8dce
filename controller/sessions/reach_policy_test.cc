#include "controller/sessions/reach_policy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <memory>

#include "common/random.h"

namespace barnabas::controller {
namespace {

using Reached = std::set<BrokerId>;
constexpr Duration kReportStep = std::chrono::milliseconds(100);

Reached reached_of(std::initializer_list<int> ids) {
  Reached out;
  for (const int id : ids) out.insert(BrokerId{id});
  return out;
}

class ReachPolicyTest : public ::testing::Test {
 protected:
  bool report(int standby, const Reached& theirs, const Reached& own) {
    return policy_.reported(ControllerId{standby}, theirs, own, now_);
  }
  // The time until standby 2 is chosen, if that is within a minute.
  std::optional<Duration> time_to_choose(const Reached& theirs, const Reached& own) {
    for (const Instant since = now_; now_ - since < std::chrono::minutes(1); now_ += kReportStep) {
      if (report(2, theirs, own)) return now_ - since;
    }
    return std::nullopt;
  }

  const Reached all_ = reached_of({1, 2, 3});
  ReachPolicy policy_;
  Instant now_{std::chrono::hours(1)};
};

TEST_F(ReachPolicyTest, SurveysFirstAndChoosesAStandbyThatStaysBetter) {
  EXPECT_FALSE(report(2, reached_of({3}), reached_of({1, 2})));
  EXPECT_FALSE(policy_.needs_survey(now_));
  now_ += kReportStep;
  EXPECT_FALSE(report(2, reached_of({3}), reached_of({1, 2})));
  EXPECT_TRUE(policy_.needs_survey(now_));
  EXPECT_EQ(time_to_choose(all_, reached_of({1, 2})), ReachPolicy::kPatience);
  EXPECT_EQ(policy_.cut_off(now_), reached_of({3}));
  EXPECT_EQ(policy_.cut_off(now_ + std::chrono::seconds(1)), Reached());
}

TEST_F(ReachPolicyTest, S106_ATieIsReportedAndChangesNothing) {
  EXPECT_EQ(time_to_choose(reached_of({2, 3}), reached_of({1, 2})), std::nullopt);
  EXPECT_EQ(policy_.cut_off(now_), reached_of({3}));
}

TEST_F(ReachPolicyTest, ReportsThatArriveInBurstsProveNothing) {
  for (int stall = 0; stall < 10; ++stall, now_ += 2 * ReachPolicy::kMaxReportGap) {
    for (int queued = 0; queued < 5; ++queued) EXPECT_FALSE(report(2, all_, {}));
    EXPECT_FALSE(policy_.needs_survey(now_));
  }
}

TEST_F(ReachPolicyTest, WaitsForTheBestStandbyUnlessItsTransferHasFailed) {
  for (int round = 0; round < 10; ++round, now_ += kReportStep) {
    EXPECT_EQ(report(3, all_, reached_of({1})), round >= 3);
    EXPECT_FALSE(report(2, reached_of({1, 2}), reached_of({1})));
  }
  policy_.transfer_failed(ControllerId{3}, now_);
  EXPECT_FALSE(report(3, all_, reached_of({1})));
  EXPECT_TRUE(report(2, reached_of({1, 2}), reached_of({1})));
}

TEST_F(ReachPolicyTest, EachRecentHandOverDoublesThePatience) {
  for (int i = 0; i < 3; ++i) policy_.handed_over(policy_.relapses(now_), now_);
  EXPECT_EQ(time_to_choose(all_, {}), 8 * ReachPolicy::kPatience);
  EXPECT_EQ(policy_.relapses(now_ + 3 * ReachPolicy::kForgetOneAfter), 0);
  policy_.handed_over(1'000'000, now_);
  EXPECT_EQ(policy_.relapses(now_), ReachPolicy::kMaxRelapses);
}

// Three controllers and five brokers, with a random set of working links.
class ReachModel {
 public:
  explicit ReachModel(uint64_t seed) : random_(seeded_random(seed)) {}

  void draw_links() {
    for (Reached& reached : links_) {
      reached.clear();
      for (int broker = 1; broker <= 5; ++broker) {
        if (random_->chance(70)) reached.insert(BrokerId{broker});
      }
    }
  }
  // Returns the number of hand-overs. A few reports get lost.
  int run(Duration time) {
    int hand_overs = 0;
    for (const Instant until = now_ + time; now_ < until; now_ += kReportStep) {
      for (size_t standby = 0; standby < links_.size(); ++standby) {
        if (standby == active_ || random_->chance(1)) continue;
        ReachPolicy& policy = policies_[active_];
        const ControllerId id{static_cast<int32_t>(standby)};
        if (!policy.reported(id, links_[standby], links_[active_], now_)) continue;
        EXPECT_GT(links_[standby].size(), links_[active_].size());
        const int32_t relapses = policy.relapses(now_);
        for (ReachPolicy& each : policies_) each.handed_over(relapses, now_);
        policy.forget_reports();
        active_ = standby;
        ++hand_overs;
      }
    }
    return hand_overs;
  }
  bool is_best_active() const {
    return std::ranges::none_of(
        links_, [this](const Reached& other) { return other.size() > links_[active_].size(); });
  }

 private:
  std::unique_ptr<Random> random_;
  std::array<Reached, 3> links_;
  std::array<ReachPolicy, 3> policies_;
  size_t active_ = 0;
  Instant now_{std::chrono::hours(1)};
};

TEST(ReachPolicyProperty, S106_FlappingLinksCauseFewHandOversAndSteadyOnesEndAtTheBest) {
  int total = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    ReachModel model(seed);
    const Duration period = kReportStep * static_cast<int>(2 * seed);  // up to 4 s
    int while_flapping = 0;
    for (Duration time{0}; time < std::chrono::seconds(50); time += period) {
      model.draw_links();
      while_flapping += model.run(period);
    }
    EXPECT_LE(while_flapping, ReachPolicy::kMaxRelapses) << "seed " << seed;
    EXPECT_LE(model.run(std::chrono::minutes(1)), 2) << "seed " << seed;
    EXPECT_TRUE(model.is_best_active()) << "seed " << seed;
    EXPECT_EQ(model.run(std::chrono::seconds(30)), 0) << "seed " << seed;
    total += while_flapping;
  }
  EXPECT_GT(total, 20);
}

}  // namespace
}  // namespace barnabas::controller
