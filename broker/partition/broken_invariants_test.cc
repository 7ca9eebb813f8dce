// A broken invariant fences its replica, and the broker goes on (S13).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/partition/testing/two_nodes.h"
#include "common/invariant.h"
#include "common/sim/probes.h"

namespace barnabas::partition {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class BrokenInvariants : public TwoNodes {
 protected:
  BrokenInvariants() {
    lead(kSelf);
    a.produce({});
    replicate(a, b);
    a.answers.clear();
  }

  const ContainBrokenInvariants contain_;
};

TEST_F(BrokenInvariants, AWrongHighWatermarkAcknowledgesNothingAndFencesTheLeader) {
  ASSERT_EQ(a.partition->view().high_watermark, Offset{1});
  const Planted bug("partition: the fastest replica is enough");
  ASSERT_FALSE(a.produce({}).has_value());
  run();

  ASSERT_EQ(a.answers.size(), 1U);
  EXPECT_EQ(a.answers[0].error, kafka::ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{1});
  EXPECT_THAT(a.proposer.lost, ElementsAre(HasSubstr("the high watermark passes a member")));
  EXPECT_EQ(a.fetch(0).error, kafka::ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(a.partition->disk_failure().ok());
  EXPECT_THAT(first_broken_invariant(), HasSubstr("the high watermark passes a member"));

  image.in_sync = {kOther};
  lead(kOther);
  EXPECT_FALSE(b.fetch(0).records.empty());
  EXPECT_TRUE(b.proposer.lost.empty());
}

TEST_F(BrokenInvariants, AStepThatBreaksTheCoresStateFencesTheReplica) {
  image.in_sync = {kOther};  // without the leader
  commit();
  EXPECT_THAT(a.proposer.lost, ElementsAre(HasSubstr("the leader is not in the ISR")));
  EXPECT_NE(a.produce({}).value().error, kafka::ErrorCode::kNone);
}

}  // namespace
}  // namespace barnabas::partition
