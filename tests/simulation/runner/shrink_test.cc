#include "tests/simulation/runner/shrink.h"

#include <glog/logging.h>
#include <gtest/gtest.h>

#include "tests/simulation/runner/settings.h"

namespace barnabas::simulation {
namespace {

// Logs diverge only after a fault, so no invariant sees this bug before the first one.
TEST(Shrink, LeavesTheFewFaultsThatAMistakeNeeds) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  const std::string settings =
      "faults=power-broker+power-all+isolate+kill-broker,between_faults_ms=300,sync_us=5000,"
      "churn=0,groups=0,transactional=0,shares=0,calm_ms=0,directories=1,mirror=0,streams=0,"
      "tier=0,gray=0";
  Trial trial;
  trial.mistake = "partition: a follower never hears that it diverges";
  Verdict verdict;
  // Seeds 2 and 4 fail too, but their timing depends on most of their faults.
  for (uint64_t seed = 5; seed < 30 && verdict.outcome == Outcome::kPassed; ++seed) {
    trial.options = draw(seed);
    ASSERT_TRUE(apply_settings(settings, trial.options).ok());
    verdict = run_apart(trial);
  }
  ASSERT_NE(verdict.outcome, Outcome::kPassed);

  const Shrunk small = shrink(trial, settings, verdict, [](const std::string&) {});
  EXPECT_EQ(small.verdict.invariant, verdict.invariant);
  // How many are needed depends on the schedule, which changes with the brokers' code.
  EXPECT_LE(2 * small.verdict.struck.size(), verdict.struck.size()) << small.text();

  // What was found can be typed again, and is the same run.
  trial.options = draw(trial.options.seed);
  ASSERT_TRUE(apply_settings(small.settings, trial.options).ok());
  const Verdict again = run_apart(trial);
  EXPECT_EQ(again.finding, small.verdict.finding);
  EXPECT_EQ(again.fingerprint, small.verdict.fingerprint);
}

TEST(Settings, AreRefusedByNameAndByValue) {
  SwarmOptions options;
  EXPECT_TRUE(apply_settings("brokers=4,keep=1+3,faults=kill-all", options).ok());
  EXPECT_EQ(options.cluster.brokers, 4);
  EXPECT_EQ(options.keep_faults, (std::set<int>{1, 3}));
  EXPECT_EQ(options.faults, std::vector<Fault>{Fault::kKillAll});
  EXPECT_FALSE(apply_settings("brokers=many", options).ok());
  EXPECT_FALSE(apply_settings("faults=flood", options).ok());
  EXPECT_FALSE(apply_settings("colour=3", options).ok());
}

TEST(FaultPlan, GrayFaultsChangeNoneOfTheOthers) {
  SwarmOptions options = draw(3);
  ASSERT_TRUE(apply_settings("faults=kill-broker+isolate", options).ok());
  const std::vector<PlannedFault> without = plan_faults(options);
  ASSERT_TRUE(apply_settings("gray=1", options).ok());
  const std::vector<PlannedFault> with = plan_faults(options);
  ASSERT_GT(with.size(), without.size());
  for (size_t i = 0; i < without.size(); ++i) EXPECT_EQ(with[i].more, without[i].more);
  EXPECT_EQ(with.back().number, static_cast<int>(with.size()));
}

TEST(FaultPlan, LeavingOneOutChangesNoneOfTheOthers) {
  SwarmOptions options = draw(3);
  options.faults = {Fault::kKillBroker, Fault::kIsolate};
  const std::vector<PlannedFault> plan = plan_faults(options);
  ASSERT_GT(plan.size(), 3U);
  options.keep_faults = {2};
  EXPECT_EQ(plan_faults(options).size(), plan.size());
  EXPECT_EQ(plan_faults(options)[2].who, plan[2].who);
}

}  // namespace
}  // namespace barnabas::simulation
