// A decision that breaks an invariant is not committed, and the controller goes on.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/invariant.h"
#include "common/sim/probes.h"
#include "controller/decide/rules/partition_invariants.h"
#include "controller/testing/controller_fixture.h"

namespace barnabas::controller {
namespace {

class RefusedDecisionTest : public ControllerTest {
 protected:
  metadata::PartitionImage partition() { return image().topic_by_name("foo")->partitions[0]; }

  const ContainBrokenInvariants contain_;
};

TEST_F(RefusedDecisionTest, AMoveThatCompletesWithoutItsNewReplicaIsRefused) {
  lead_with_brokers();
  ASSERT_EQ(ask(create("foo")).error().code(), 0);
  run(seconds(1));
  const metadata::PartitionImage before = partition();
  proto::AdminRequest move;
  proto::Reassignment& entry = *move.mutable_alter_reassignments()->add_partitions();
  entry.set_topic("foo");
  entry.add_replicas(before.leader.value());
  entry.add_replicas(before.leader.value() % 3 + 1);
  {
    const Planted bug("controller: a move completes too early");
    const proto::AdminAnswer answer = ask(move);
    EXPECT_EQ(answer.error().code(), static_cast<int>(ErrorCode::kUnknownServerError));
    EXPECT_THAT(answer.error().message(), ::testing::HasSubstr("would break an invariant"));
  }
  EXPECT_EQ(partition(), before);
  EXPECT_NE(first_broken_invariant(), "");

  EXPECT_EQ(ask(move).error().code(), 0);
  EXPECT_TRUE(partition().has_move());
}

TEST_F(RefusedDecisionTest, ARefusedChangeDoesNotStopTheFailoverOfOtherPartitions) {
  lead_with_brokers();
  ASSERT_EQ(ask(create("foo")).error().code(), 0);
  ASSERT_EQ(ask(create("bar", 3, 3)).error().code(), 0);
  run(seconds(1));
  const BrokerId added{partition().leader.value() % 3 + 1};
  proto::AdminRequest move;
  proto::Reassignment& entry = *move.mutable_alter_reassignments()->add_partitions();
  entry.set_topic("foo");
  entry.add_replicas(partition().leader.value());
  entry.add_replicas(added.value());
  ASSERT_EQ(ask(move).error().code(), 0);
  const metadata::PartitionImage before = partition();

  const Planted bug("controller: a move completes too early");
  kill_broker(added.value());
  ASSERT_TRUE(run_until([&] { return image().broker(added)->fenced; }, seconds(30)));
  for (const metadata::PartitionImage& other : image().topic_by_name("bar")->partitions) {
    EXPECT_NE(other.leader, added);
    EXPECT_NE(other.leader, kNoBroker);
  }
  EXPECT_EQ(partition(), before);
  EXPECT_THAT(first_broken_invariant(), ::testing::HasSubstr("partition foo-0: "));
}

TEST_F(RefusedDecisionTest, AChangeThatWasBuiltByHandIsCheckedToo) {
  lead_with_brokers();
  ASSERT_EQ(ask(create("foo")).error().code(), 0);
  run(seconds(1));
  proto::Decision decision;
  proto::PartitionChange& change = *decision.add_records()->mutable_partition_change();
  change.set_topic_id(image().topic_by_name("foo")->id.bytes());
  change.set_partition_epoch(partition().partition_epoch.next().value());
  EXPECT_TRUE(check_decision(image(), decision));

  proto::Decision twice = decision;
  twice.MergeFrom(decision);
  EXPECT_FALSE(check_decision(image(), twice));

  change.mutable_in_sync();  // empty, although there is a leader
  EXPECT_FALSE(check_decision(image(), decision));
}

}  // namespace
}  // namespace barnabas::controller
