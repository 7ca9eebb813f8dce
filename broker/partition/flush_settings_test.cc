// flush.messages and flush.ms on a partition that acknowledges from memory.

#include "broker/partition/testing/two_nodes.h"

namespace barnabas::partition {
namespace {

class FlushSettings : public TwoNodes {
 protected:
  void lead_with(int64_t flush_messages, int64_t flush_ms) {
    a.settings.flush_messages = flush_messages;
    a.settings.flush_ms = flush_ms;
    a.partition->update_settings(a.settings);
    image.durability = image.durability_wanted = metadata::Durability::kReplicated;
    lead_alone();
    run();
  }
  Offset durable_end() { return a.partition->view().durable_end; }
};

TEST_F(FlushSettings, TheRecordThatReachesFlushMessagesIsAcknowledgedAfterTheSync) {
  lead_with(3, INT64_MAX);
  for (const int16_t acks : {int16_t{1}, int16_t{-1}}) {
    a.answers.clear();
    a.disk.hold_syncs(true);
    EXPECT_TRUE(a.produce({.count = 2}, acks).has_value());
    EXPECT_FALSE(a.produce({}, acks).has_value());
    run();
    EXPECT_TRUE(a.answers.empty());
    a.disk.hold_syncs(false);
    run();
    ASSERT_EQ(a.answers.size(), 1U);
    EXPECT_EQ(a.answers[0].error, kafka::ErrorCode::kNone);
    EXPECT_EQ(durable_end(), a.partition->view().log_end);
  }
}

TEST_F(FlushSettings, AHeldRequestFailsAtItsDeadlineOrWithTheLeadership) {
  lead_with(1, INT64_MAX);
  a.disk.hold_syncs(true);
  a.produce({}, 1, std::chrono::milliseconds(5));
  a.produce({}, 1);
  run();
  image.replicas = {kSelf, kOther};
  image.in_sync = {kOther};
  lead(kOther);
  run();
  ASSERT_EQ(a.answers.size(), 2U);
  EXPECT_EQ(a.answers[0].error, kafka::ErrorCode::kRequestTimedOut);
  EXPECT_EQ(a.answers[1].error, kafka::ErrorCode::kNotLeaderOrFollower);
}

TEST_F(FlushSettings, AShortFlushMsSyncsWithoutWaitingForTheTick) {
  lead_with(INT64_MAX, INT64_MAX);
  a.produce({}, 1);
  run();
  EXPECT_EQ(durable_end(), Offset{0});
  lead_with(INT64_MAX, 100);
  EXPECT_TRUE(a.produce({}, 1).has_value());
  run();
  EXPECT_EQ(durable_end(), Offset{2});
}

}  // namespace
}  // namespace barnabas::partition
