#include "broker/registry/log/replayer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/log/turns.h"
#include "kafka/records/builder.h"
#include "kafka/records/marker.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

Record version_with_id(int32_t id, const std::string& text = "\"int\"") {
  Definition definition{.text = std::make_shared<std::string>(text)};
  definition.guid = compute_guid(definition);
  return schema_record("s", id, {id, definition});
}

std::string batch_at(int64_t offset, const Records& records,
                     kafka::Codec codec = kafka::Codec::kNone) {
  kafka::BatchBuilder builder(
      {.base_offset = Offset{offset}, .leader_epoch = LeaderEpoch{4}, .codec = codec});
  for (const Record& record : records) builder.append(0, record.key, record.value);
  return builder.finish();
}

class ReplayerTest : public testing::Test {
 protected:
  absl::Status take(const std::string& batches) {
    return replayer.take(batches, [](const kafka::BatchView&) {});
  }
  size_t versions() { return served.here().totals().versions; }

  SharedStore served;
  Replayer replayer{served};
};

TEST_F(ReplayerTest, ALoadIsServedOnlyOnceItIsComplete) {
  ASSERT_TRUE(
      take(batch_at(0, {version_with_id(1), version_with_id(2)}, kafka::Codec::kZstd)).ok());
  EXPECT_EQ(versions(), 0U);
  const Position loading = replayer.position();
  replayer.reached_end(Offset{2});
  EXPECT_EQ(versions(), 2U);
  EXPECT_NE(replayer.position(), loading);
  EXPECT_EQ(replayer.last_epoch(), LeaderEpoch{4});

  replayer.start_again(/*is_loss=*/false);
  ASSERT_TRUE(take(batch_at(1, {version_with_id(2)})).ok());
  EXPECT_EQ(versions(), 2U);
  replayer.reached_end(Offset{2});
  EXPECT_EQ(versions(), 1U);
  EXPECT_EQ(replayer.lost(), "");
}

TEST_F(ReplayerTest, ADamagedBatchStopsTheReplayInFrontOfIt) {
  std::string damaged = batch_at(1, {version_with_id(2)});
  damaged[damaged.find("guid")] ^= 1;  // it still parses, so only the checksum can tell
  EXPECT_THAT(std::string(take(batch_at(0, {version_with_id(1)}) + damaged).message()),
              HasSubstr("offset 1"));
  EXPECT_EQ(replayer.position().next, Offset{1});
}

TEST_F(ReplayerTest, AnUnreadableRecordIsNamedAndTheRestIsReplayed) {
  ASSERT_TRUE(take(batch_at(7, {{version_with_id(1).key, "{"}, version_with_id(2)})).ok());
  replayer.reached_end(Offset{9});
  EXPECT_THAT(replayer.unreadable(), HasSubstr("offset 7"));
  EXPECT_EQ(versions(), 1U);
}

TEST_F(ReplayerTest, AnIdIsLostUntilItHasItsOwnTextAgain) {
  ASSERT_TRUE(take(batch_at(0, {version_with_id(1), version_with_id(2)})).ok());
  replayer.reached_end(Offset{2});
  replayer.start_again(/*is_loss=*/true);
  ASSERT_TRUE(take(batch_at(0, {version_with_id(1), version_with_id(2, "\"long\"")})).ok());
  replayer.reached_end(Offset{2});
  EXPECT_THAT(replayer.lost(), HasSubstr("lost 1 of its ids, such as 2 of subject 's'"));
  ASSERT_TRUE(take(batch_at(2, {version_with_id(2)})).ok());
  replayer.reached_end(Offset{3});
  EXPECT_EQ(replayer.lost(), "");
}

TEST_F(ReplayerTest, S114_OnlyTheMarkerThatEndsACopyLeavesAGap) {
  for (const int32_t coordinator_epoch : {5, kafka::kEndOfCopy}) {
    replayer.start_again(/*is_loss=*/false);
    ASSERT_TRUE(
        take(kafka::marker_batch({ProducerId{1}, ProducerEpoch{0}, false, coordinator_epoch}, 0))
            .ok());
    replayer.reached_end(Offset{1});
    EXPECT_EQ(served.here().last_id("."), coordinator_epoch == 5 ? 0 : Store::kIdGap);
  }
}

TEST_F(ReplayerTest, ARecordThatLostARaceInRedpandaIsVoidOnlyAtItsOriginalOffset) {
  const auto of_node = [](int node, const std::string& text) {
    Record record = version_with_id(1, text);
    record.key.insert(1, R"("seq":0,"node":)" + std::to_string(node) + ",");
    return record;
  };
  const Record winner = of_node(0, "\"int\"");
  for (const bool is_original : {false, true}) {
    replayer.set_original_offsets(is_original);
    replayer.start_again(/*is_loss=*/false);
    ASSERT_TRUE(take(batch_at(0, {winner, of_node(1, "\"long\"")})).ok());
    replayer.reached_end(Offset{2});
    EXPECT_EQ(*served.here().find("s", 1)->definition.text, is_original ? "\"int\"" : "\"long\"");
  }
  ASSERT_TRUE(take(batch_at(2, {{winner.key, std::nullopt}})).ok());
  EXPECT_EQ(versions(), 0U);
}

TEST(Turns, BrokersAppendInOrderAndASilentOneLosesItsPlace) {
  Turns turns;
  const Instant start;
  EXPECT_TRUE(turns.ask(BrokerId{1}, start));
  EXPECT_FALSE(turns.ask(BrokerId{2}, start));
  turns.leave(BrokerId{1});
  EXPECT_FALSE(turns.ask(BrokerId{1}, start + Turns::kPatience));
  EXPECT_TRUE(turns.ask(BrokerId{1}, start + Turns::kPatience + Duration(1)));
}

}  // namespace
}  // namespace barnabas::registry
