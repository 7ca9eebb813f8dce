// share.ordering=key and share.delivery.delay.ms, as a member sees them.

#include <gtest/gtest.h>

#include "broker/api/share/testing/share_port.h"
#include "kafka/records/builder.h"

namespace barnabas::api {
namespace {

using testing_support::ShareMember;

class ShareOrderTest : public ::testing::Test {
 protected:
  // One compressed batch, with one record for each letter as its key.
  void produce(std::string_view keys, std::chrono::milliseconds ahead = {}) {
    kafka::BatchBuilder builder({.codec = kafka::Codec::kLz4});
    const int64_t stamp = (port.services.clock.wall() + ahead).time_since_epoch().count();
    for (size_t i = 0; i < keys.size(); ++i) builder.append(stamp, keys.substr(i, 1), "v");
    const auto replica = port.partitions.find(port.job(0));
    const Offset end{replica->view().log_end.value() + std::ssize(keys)};
    replica->produce(Buffer::own(builder.finish()), 1, Instant::max(), port.broker,
                     [](const auto&) {});
    EXPECT_TRUE(port.until([&] { return replica->view().high_watermark == end; }));
  }
  // Fills the segment with records that have the key `filler`, and compacts it.
  void compact(std::string_view filler) {
    const auto replica =
        std::static_pointer_cast<partition::PartitionShell>(port.partitions.find(port.job(0)));
    metadata::TopicSettings settings;
    settings.compacted = true;
    settings.segment_bytes = 400;
    settings.min_cleanable_dirty_ratio = 0;
    replica->update_settings(settings);
    for (int i = 0; i < 8; ++i) produce(filler);
    wait_seconds(1);
    const auto job = replica->plan_compaction(port.disk, size_t{1} << 20);
    ASSERT_NE(job, nullptr);
    while (replica->continue_compaction(*job, 1000)) {
    }
  }
  void back_off_five_minutes() {
    port.set("share.retry.backoff.max.ms", "300000");
    port.set("share.retry.backoff.ms", "300000");
  }
  // Waits a little longer than the interval of the checks for removed records.
  std::string long_fetch() {
    auto request = one.request<kafka::ShareFetchRequest>();
    request.max_wait_ms = 3000;
    return ShareMember::describe(one.send(request));
  }
  void wait_seconds(int count) { port.simulation.run_for(std::chrono::seconds(count)); }

  testing_support::SharePort port;
  ShareMember one{port, "one"};
};

TEST_F(ShareOrderTest, AnAcceptWakesTheFetchThatWaitsForItsKey) {
  port.set("share.ordering", "key");
  produce("abab");
  ASSERT_EQ(one.fetch(), "0-1#1");
  EXPECT_EQ(one.fetch({{1, 1, {1}}}), "3-3#1");
  EXPECT_EQ(one.fetch({{0, 0, {2}}}), "0-0#2");
  port.lead(port.job(0), 1);
  EXPECT_EQ(one.fetch(), "0-0#2 3-3#1");
}

TEST_F(ShareOrderTest, AHeldPartitionIsReportedUntilItsKeyMovesOn) {
  port.set("share.ordering", "key");
  port.set("share.partition.max.waiting.records", "3");
  produce("aaa");
  produce("b");
  ASSERT_EQ(one.fetch(), "0-0#1");
  EXPECT_EQ(one.fetch(), "");
  wait_seconds(3);
  EXPECT_EQ(port.summary().status.held, (kafka::HeldKey{0, 3}));
  EXPECT_EQ(port.shares.facts().held.at("workers"), 1);
  port.set("share.ordering", "none");
  wait_seconds(3);
  EXPECT_EQ(port.summary().status.held, kafka::HeldKey{});
  EXPECT_EQ(one.fetch(), "1-3#1");
}

TEST_F(ShareOrderTest, ATrimOfARecordInItsBackoffWakesTheFetchThatWaitsForItsKey) {
  port.set("share.ordering", "key");
  back_off_five_minutes();
  produce("aa");
  ASSERT_EQ(one.fetch(), "0-0#1");
  ASSERT_EQ(one.fetch({{0, 0, {2}}}), "");
  port.partitions.find(port.job(0))
      ->delete_records(Offset{1}, Instant::max(), port.broker, [](const auto&) {});
  EXPECT_EQ(long_fetch(), "1-1#1");
}

TEST_F(ShareOrderTest, ACompactedRecordInItsBackoffFreesItsKey) {
  port.set("share.ordering", "key");
  back_off_five_minutes();
  produce("aaab");
  ASSERT_EQ(one.fetch(), "0-0#1 3-3#1");
  ASSERT_EQ(one.fetch({{0, 0, {2}}}), "");
  port.configure(metadata::ResourceType::kTopic, "jobs", "cleanup.policy", "compact");
  compact("b");
  EXPECT_EQ(long_fetch(), "2-2#1");
}

TEST_F(ShareOrderTest, AGapThatCompactionLeftInABatchIsNotDelivered) {
  port.set("share.ordering", "key");
  produce("aaab");
  ASSERT_EQ(one.fetch(), "0-0#1 3-3#1");
  compact("b");  // the topic's policy is unchanged, so only a fetch can notice
  EXPECT_EQ(one.fetch({{0, 0, {1}}}), "2-2#1");
}

TEST_F(ShareOrderTest, TheEndOfTheDelayWakesAFetch) {
  port.set("share.delivery.delay.ms", "800");
  produce("a");
  EXPECT_EQ(one.fetch(), "");
  const Instant sent = port.broker.now();
  EXPECT_EQ(one.fetch(), "0-0#1");
  EXPECT_LT(port.broker.now() - sent, std::chrono::milliseconds(450));
}

TEST_F(ShareOrderTest, ANewLeaderContinuesTheWaitForAFutureTimestamp) {
  port.set("share.ordering", "key");
  port.set("share.delivery.delay.ms", "20000");
  produce("a", std::chrono::minutes(30));
  EXPECT_EQ(one.fetch(), "");
  wait_seconds(15);
  port.lead(port.job(0), 1);
  EXPECT_EQ(one.fetch(), "");
  wait_seconds(5);
  EXPECT_EQ(one.fetch(), "0-0#1");
}

}  // namespace
}  // namespace barnabas::api
