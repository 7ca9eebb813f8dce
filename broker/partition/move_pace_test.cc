// The copy for a move waits for its own flushes, unless safety or its progress would suffer.

#include "broker/partition/shell/move_pace.h"

#include "broker/partition/testing/two_nodes.h"

namespace barnabas::partition {
namespace {

class PacedMove : public TwoNodes {
 protected:
  PacedMove() {
    image.in_sync = {kSelf};
    image.adding = {kOther};
    b.unflushed_max = 1000 * MovePace::kShare;
  }

  bool waits_for_its_flush() {
    b.close_objects();
    b.reopen();
    lead(kSelf);
    a.produce({.value = std::string(2000, 'x')});
    run();
    b.disk.hold_syncs(true);
    copy(a, b);
    run();
    EXPECT_EQ(b.partition->view().log_end, Offset{1});
    return !b.partition->fetch_position(kSelf).has_value();
  }
};

TEST_F(PacedMove, ANewReplicaFetchesAgainAfterItsFlush) {
  ASSERT_TRUE(waits_for_its_flush());
  b.disk.hold_syncs(false);
  run();
  EXPECT_TRUE(b.partition->fetch_position(kSelf).has_value());
}

TEST_F(PacedMove, AnOriginalReplicaDoesNotWait) {
  image.replicas = {kSelf, kOther, BrokerId{3}};
  image.in_sync = {kSelf, BrokerId{3}};
  image.adding = {BrokerId{3}};
  EXPECT_FALSE(waits_for_its_flush());
}

TEST_F(PacedMove, ANewReplicaInTheIsrDoesNotWait) {
  image.in_sync = {kSelf, kOther};
  EXPECT_FALSE(waits_for_its_flush());
}

TEST_F(PacedMove, TheReplacementOfALostReplicaDoesNotWait) {
  image.replicas = {kSelf, BrokerId{3}, kOther};
  EXPECT_FALSE(waits_for_its_flush());
}

TEST_F(PacedMove, ATopicThatFlushesLazilyDoesNotWait) {
  image.durability = image.durability_wanted = metadata::Durability::kReplicated;
  EXPECT_FALSE(waits_for_its_flush());
}

// The copy gains 100 offsets in each step while it is paced, and 150 otherwise.
TEST(MovePace, ACopyCatchesUpWheneverAnUnpacedOneWould) {
  for (int64_t produced = 0; produced < 150; ++produced) {
    MovePace pace;
    int64_t copied = 0;
    int64_t end = 100'000;
    bool paced_to_the_last_tenth = true;
    for (int step = 0; copied < end; ++step) {
      ASSERT_LT(step, 1'000'000) << produced;
      const bool paced = pace.must_wait(1, 0);
      paced_to_the_last_tenth &= paced || end - copied < 10'000;
      end += produced;
      copied = std::min(end, copied + (paced ? 100 : 150));
      pace.fetched(Offset{copied}, Offset{end});
    }
    EXPECT_TRUE(paced_to_the_last_tenth || produced > 70) << produced;
  }
}

}  // namespace
}  // namespace barnabas::partition
