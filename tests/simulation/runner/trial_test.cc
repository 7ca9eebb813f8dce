#include "tests/simulation/runner/trial.h"

#include <glog/logging.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>

namespace barnabas::simulation {
namespace {

class TrialTest : public ::testing::Test {
 protected:
  TrialTest() { FLAGS_minloglevel = google::GLOG_FATAL; }
};

TEST_F(TrialTest, TheSameSeedIsTheSameRunInAnotherProcess) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    Trial trial;
    trial.options = draw(seed);
    trial.options.calm_phase = Duration(0);
    const Verdict here = run_here(trial);
    const Verdict apart = run_apart(trial);
    EXPECT_EQ(here.outcome, Outcome::kPassed) << here.report;
    EXPECT_EQ(here.fingerprint, apart.fingerprint) << "seed " << seed;
    EXPECT_EQ(here.last_draw, apart.last_draw) << "seed " << seed;
    EXPECT_EQ(here.happened.events, apart.happened.events) << "seed " << seed;
    EXPECT_EQ(here.branches, apart.branches) << "seed " << seed;
  }
}

TEST_F(TrialTest, AProcessThatEndsWithoutAVerdictIsACrash) {
  Trial trial;
  trial.options.seed = 7;
  const Verdict killed = judge_child(trial, W_EXITCODE(0, SIGSEGV), "");
  EXPECT_EQ(killed.outcome, Outcome::kCrash);
  EXPECT_NE(killed.report.find("seed 7, the process ended by signal 11"), std::string::npos);
  EXPECT_EQ(judge_child(trial, W_EXITCODE(3, 0), "").invariant, "exit 3");
  EXPECT_EQ(judge_child(trial, W_EXITCODE(0, 0), "").outcome, Outcome::kCrash) << "said nothing";
}

// Nothing but the bytes of the records differs, not the time or the order of any event.
TEST_F(TrialTest, ARunThatIsNotTheSameASecondTimeIsReported) {
  Trial trial;
  trial.options = draw(2);
  trial.options.calm_phase = Duration(0);
  trial.options.safety_phase = std::chrono::seconds(2);
  trial.options.faults.clear();
  trial.options.directory_faults.clear();
  trial.twice = true;
  EXPECT_EQ(run_apart(trial).outcome, Outcome::kPassed);
  trial.impure = true;
  const Verdict verdict = run_apart(trial);
  EXPECT_EQ(verdict.outcome, Outcome::kCorrectness);
  EXPECT_EQ(verdict.invariant, "a seed is one run");
}

TEST_F(TrialTest, ARunThatDoesNotComeBackIsALivenessFailure) {
  Trial trial;
  trial.options = draw(1);
  trial.options.calm_phase = Duration(0);
  trial.options.liveness_limit = Duration(0);
  const Verdict verdict = run_apart(trial);
  EXPECT_EQ(verdict.outcome, Outcome::kLiveness);
  EXPECT_NE(verdict.report.find("seed 1"), std::string::npos);
}

// Before anything has begun, when nothing can happen.
TEST_F(TrialTest, WhatDoesNotHappenWithinItsBoundIsALivenessFailure) {
  simulation::Run run{SwarmOptions()};
  const Duration limit = std::chrono::seconds(1);
  EXPECT_TRUE(run.until([] { return true; }, limit, "it happens"));
  EXPECT_TRUE(run.until([] { return false; }, limit, "")) << "it need not happen";
  EXPECT_FALSE(run.until([] { return false; }, limit, "it happens"));
  EXPECT_EQ(run.findings().invariant(), "I25 after healing everything works again within a bound");
}

TEST_F(TrialTest, AMajorityThatDoesNotWorkIsALivenessFailure) {
  Trial trial;
  trial.options.seed = 1;
  trial.options.cluster.controllers = 3;
  trial.options.cluster.brokers = 3;
  trial.options.workload.churn = false;
  trial.options.safety_phase = std::chrono::seconds(1);
  trial.options.majority_first = true;
  trial.options.liveness_limit = Duration(0);
  const Verdict verdict = run_apart(trial);
  EXPECT_EQ(verdict.outcome, Outcome::kLiveness);
  EXPECT_EQ(verdict.invariant,
            "I25 a majority that is healed works without the others within a bound")
      << verdict.report;
}

}  // namespace
}  // namespace barnabas::simulation
