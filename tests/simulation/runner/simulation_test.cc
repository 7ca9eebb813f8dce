// Whole clusters from seeds, under faults, judged by all checks. BUILD.bazel splits the seeds into
// targets that run side by side.

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <map>
#include <string>

#include "tests/simulation/runner/names.h"
#include "tests/simulation/runner/trial.h"
#include "tools/sanitizers/seeds.h"

namespace barnabas::simulation {
namespace {

// A run of this many seeds must reach every mark. BUILD.bazel has two such runs, and short ones.
constexpr uint64_t kSeedsForAllMarks = 150;
constexpr uint64_t kSeedsUnderAsan = 8;
constexpr double kSimulatedHoursMin = 25;
constexpr uint64_t kTwicePerHundred = 5;

TEST(SimulationTest, EverySeedKeepsItsPromisesUnderFaultsAndRecovers) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  install_crash_report();
  const char* const set = std::getenv("FIRST_SEED");
  const uint64_t first = set == nullptr ? 1 : std::stoull(set);
  const char* const count = std::getenv("SEEDS");
  const uint64_t asked = count == nullptr ? kSeedsForAllMarks : std::stoull(count);
  const uint64_t seeds = kAllSeeds ? asked : std::min(asked, kSeedsUnderAsan);
  const std::clock_t start = std::clock();
  Happenings total;
  std::map<std::string, uint64_t> branches;
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    Trial trial;
    trial.options = draw(seed);
    if (!kAllSeeds) trial.options.calm_phase = Duration(0);
    trial.twice = seed * 37 % 100 < kTwicePerHundred;
    const Verdict verdict = run_here(trial);
    ASSERT_EQ(verdict.outcome, Outcome::kPassed) << verdict.report;
    total += verdict.happened;
    for (const auto& [branch, times] : verdict.branches) branches[branch] += times;
  }
  const double took = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  const double simulated = static_cast<double>(total.simulated.count()) / 1e6;
  std::printf("%s\n%.1f simulated hours in %.0f s: %.0f simulated seconds per second\n",
              to_string(total).c_str(), simulated / 3600, took, simulated / took);
  // Nothing is proved by runs in which nothing happens.
  EXPECT_GT(total.all_faults(), 5 * total.runs);
  EXPECT_GT(total.acknowledged, 100 * total.runs);
  EXPECT_GT(total.leaderships, 5 * total.runs);
  EXPECT_GT(total.images, 10 * total.runs);
  if (seeds < kSeedsForAllMarks) return;
  EXPECT_GE(simulated / 3600, kSimulatedHoursMin);
  EXPECT_GT(total.topics_deleted, total.runs);
  EXPECT_GT(total.topics_undeleted, total.runs / 4);
  EXPECT_GT(total.deletions_refused, total.runs / 4);
  EXPECT_GT(total.topics_told_apart, total.runs);
  EXPECT_GT(total.transactions, 10 * total.runs);
  EXPECT_GT(total.tier_commits, 5 * total.runs);
  EXPECT_GT(total.tier_reads, 50 * total.runs);
  EXPECT_GT(total.schemas, 10 * total.runs);
  EXPECT_GT(total.mirrored, total.runs / 4);
  EXPECT_GT(total.majorities, total.runs / 10);
  EXPECT_GT(total.rollbacks, total.runs / 10);
  EXPECT_GT(total.demotions, total.runs / 10);
  for (const char* mark : kOwnMarks) {
    EXPECT_GT(branches[mark], 0U) << "no seed came through: " << mark;
  }
}

}  // namespace
}  // namespace barnabas::simulation
