// Faults that the design does not promise to survive (syncs that lie, old images of disks, bit rot,
// cut tails, disks wiped without regard): what was acknowledged may be lost, but nothing false is
// served; nor does the quorum lose anything when one voter's disk is damaged.

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <string>

#include "common/sim/bug_search.h"
#include "common/sim/probes.h"
#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

TEST(BeyondTheAtlas, WhatIsServedIsTrue) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  Happenings total;
  uint64_t passes = 0;
  uint64_t refusals = 0;
  uint64_t lost = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    simulation::Run run(draw_beyond_the_atlas(seed));
    run.execute();
    ASSERT_FALSE(run.findings().any()) << run.report();
    total += run.happened();
    RiskyRecords& risky = run.workload().risky();
    passes += risky.passes();
    refusals += risky.refusals();
    lost += risky.loss().lost();
  }
  std::printf(
      "%s\n%d passes of reading, %d refusals, %d acknowledged records lost, %d damages to voters\n",
      to_string(total).c_str(), static_cast<int>(passes), static_cast<int>(refusals),
      static_cast<int>(lost), static_cast<int>(total.voter_damages));
  EXPECT_GT(passes, 10 * total.runs);
  EXPECT_GT(refusals, total.runs);
  EXPECT_GT(total.voter_damages, 0U);
  for (const char* branch :
       {"partition: a read found damage", "broker: a damaged replica is copied again",
        "scrub: damage was located", "scrub: a gap was repaired from a peer",
        "storage: recovery passed a gap"}) {
    EXPECT_EQ(reached_branches().count(branch), 1U) << branch;
  }
  EXPECT_GT(total.batches_compared, total.runs);
}

// The same runs would see what a broker serves that its disk has damaged (S25).
TEST(BeyondTheAtlas, S25_DamageThatIsServedIsSeen) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  const auto play = [](uint64_t seed) -> std::string {
    SwarmOptions options = draw_beyond_the_atlas(seed);
    options.cluster.broker.scrub_bytes_per_second = 0;  // it would repair the damage first
    return simulation::Run(options).execute();
  };
  const std::string found =
      search_for_bug("storage: a cold read is not verified", 1, 25, play).finding;
  EXPECT_TRUE(found.find("does not match its checksum") != std::string::npos ||
              found.starts_with(kInvariantFired))
      << found;
}

}  // namespace
}  // namespace barnabas::simulation
