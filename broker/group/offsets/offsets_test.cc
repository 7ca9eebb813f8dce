#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "broker/group/testing/fake_catalog.h"
#include "broker/group/testing/group_world.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

JoinCommand join_command(std::string client) { return GroupWorld::consumer(std::move(client)); }

class Offsets : public testing::Test {
 protected:
  void TearDown() override { EXPECT_THAT(world.violations(), testing::IsEmpty()); }

  // Keeps these alive while the time passes.
  void live(const std::vector<std::string>& ids, Duration time, int32_t generation = 1) {
    for (Duration passed{}; passed < time; passed += seconds(5)) {
      for (const std::string& id : ids) world.beat(id, generation);
      world.advance(seconds(5));
    }
  }
  DeleteOffsetsAnswer delete_offset(const std::string& topic, int32_t partition = 0) {
    return world.get<DeleteOffsetsAnswer>(world.delete_offsets({"g", {{topic, {partition}}}}));
  }

  GroupWorld world;
};

// ---- OffsetCommit ----

TEST_F(Offsets, AreReadAsTheyWereCommitted) {
  CommitOffsetsCommand command;
  command.group = "g";
  command.topics = {{"t", {{0, 10, 2, "first"}, {3, 40, -1, ""}}}, {"u", {{1, 7, -1, ""}}}};
  const auto committed = world.get<CommitOffsetsAnswer>(world.commit_offsets(command));
  ASSERT_EQ(committed.topics.size(), 2U);
  EXPECT_EQ(committed.topics[0].partitions[1].partition, 3);

  FetchOffsetsCommand fetch;
  fetch.group = "g";
  const auto all = world.get<FetchOffsetsAnswer>(world.fetch_offsets(fetch));
  ASSERT_EQ(all.topics.size(), 2U);
  EXPECT_EQ(all.topics[0].topic, "t");
  EXPECT_EQ(all.topics[0].partitions[0].offset, 10);
  EXPECT_EQ(all.topics[0].partitions[0].leader_epoch, 2);
  EXPECT_EQ(all.topics[0].partitions[0].metadata, "first");
  EXPECT_EQ(all.topics[0].partitions[1].partition, 3);
  EXPECT_EQ(all.topics[1].partitions[0].offset, 7);
}

TEST_F(Offsets, WhatIsNotCommittedReadsAsMinusOneWithoutAnError) {
  world.commit_one(10);
  FetchOffsetsCommand fetch;
  fetch.group = "g";
  fetch.topics = std::vector<TopicPartitions>{{"t", {0, 1}}, {"v", {0}}};
  fetch.require_stable = true;
  const auto answer = world.get<FetchOffsetsAnswer>(world.fetch_offsets(fetch));
  EXPECT_EQ(answer.error, ErrorCode::kNone);
  EXPECT_EQ(answer.topics[0].partitions[0].offset, 10);
  EXPECT_EQ(answer.topics[0].partitions[1].offset, -1);
  EXPECT_EQ(answer.topics[0].partitions[1].metadata, "");
  EXPECT_EQ(answer.topics[0].partitions[1].error, ErrorCode::kNone);
  EXPECT_EQ(answer.topics[1].partitions[0].offset, -1);
  EXPECT_EQ(world.committed_offset("nobody"), -1);
}

TEST_F(Offsets, S26_ACommitIsAnsweredWhenItIsCommittedAndNotReadBefore) {
  world.commits_at_once = false;
  const Token token = world.commit_one(10);
  EXPECT_FALSE(world.answered(token));
  EXPECT_EQ(world.committed_offset(), -1);
  world.commit_next();
  EXPECT_EQ(world.commit_error(token), ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset(), 10);
}

TEST_F(Offsets, SeveralCommitsAreOnTheirWayAtOnceAndAnsweredInOrder) {
  world.commits_at_once = false;
  const Token first = world.commit_one(10);
  const Token second = world.commit_one(20);
  EXPECT_EQ(world.uncommitted().size(), 2U);
  world.commit_next();
  EXPECT_TRUE(world.answered(first));
  EXPECT_FALSE(world.answered(second));
  EXPECT_EQ(world.committed_offset(), 10);
  world.commit_next();
  EXPECT_EQ(world.committed_offset(), 20);
}

TEST_F(Offsets, AMemberCommitsInItsGeneration) {
  const auto ids = world.stable({join_command("a")});
  EXPECT_EQ(world.commit_error(world.commit_one(10, 1, ids[0])), ErrorCode::kNone);
  EXPECT_EQ(world.commit_error(world.commit_one(11, 0, ids[0])), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(world.commit_error(world.commit_one(12, 2, ids[0])), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(world.commit_error(world.commit_one(13, 1, "x")), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(world.committed_offset(), 10);
}

TEST_F(Offsets, AnOutsiderCommitsOnlyWhileTheGroupIsEmpty) {
  EXPECT_EQ(world.commit_error(world.commit_one(10)), ErrorCode::kNone);
  const auto ids = world.stable({join_command("a")});
  EXPECT_EQ(world.commit_error(world.commit_one(11)), ErrorCode::kUnknownMemberId);
  world.leave({"g", {{ids[0], {}, ""}}});
  EXPECT_EQ(world.commit_error(world.commit_one(12)), ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset(), 12);
}

TEST_F(Offsets, AGenerationOfAnUnknownGroupIsRefused) {
  EXPECT_EQ(world.commit_error(world.commit_one(10, 4, "x")), ErrorCode::kIllegalGeneration);
  CommitOffsetsCommand command;
  command.group = "g";
  command.generation = 4;
  command.member_id = "x";
  command.is_v9_or_later = true;
  command.topics = {{"t", {{0, 1, -1, ""}}}};
  EXPECT_EQ(world.commit_error(world.commit_offsets(command)), ErrorCode::kGroupIdNotFound);
}

TEST_F(Offsets, BetweenJoinAndAssignmentACommitIsRefused) {
  const Token token = world.enter(join_command("a"));
  world.advance(seconds(3));
  const auto joined = world.get<JoinAnswer>(token);
  EXPECT_EQ(world.commit_error(world.commit_one(10, 1, joined.member_id)),
            ErrorCode::kRebalanceInProgress);
}

TEST_F(Offsets, WhileTheGroupGathersTheOldGenerationMayStillCommit) {
  const auto ids = world.stable({join_command("a")});
  world.enter(join_command("b"));
  EXPECT_EQ(world.commit_error(world.commit_one(10, 1, ids[0])), ErrorCode::kNone);
}

TEST_F(Offsets, ACommitKeepsAMemberAlive) {
  const auto ids = world.stable({join_command("a")});
  for (int i = 0; i < 5; ++i) {
    world.advance(seconds(9));
    world.commit_one(i, 1, ids[0]);
  }
  EXPECT_EQ(world.describe().state, GroupState::kStable);
}

TEST_F(Offsets, MetadataThatIsTooLongIsRefusedForItsPartitionAlone) {
  CommitOffsetsCommand command;
  command.group = "g";
  command.topics = {
      {"t", {{0, 10, -1, std::string(4'097, 'x')}, {1, 11, -1, std::string(4'096, 'x')}}}};
  const auto answer = world.get<CommitOffsetsAnswer>(world.commit_offsets(command));
  EXPECT_EQ(answer.topics[0].partitions[0].error, ErrorCode::kOffsetMetadataTooLarge);
  EXPECT_EQ(answer.topics[0].partitions[1].error, ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset("g", "t", 0), -1);
  EXPECT_EQ(world.committed_offset("g", "t", 1), 11);
}

TEST_F(Offsets, TheLengthOfMetadataIsCountedAsJavaCountsIt) {
  const auto many = [](std::string_view text, int times) {
    std::string out;
    for (int i = 0; i < times; ++i) out += text;
    return out;
  };
  CommitOffsetsCommand command;
  command.group = "g";
  // Three bytes and one unit of UTF-16 each; four bytes and two units each.
  command.topics = {{"t",
                     {{0, 10, -1, many("\u6f22", 4'096)},
                      {1, 11, -1, many("\U0001F600", 2'048)},
                      {2, 12, -1, many("\U0001F600", 2'049)}}}};
  const auto answer = world.get<CommitOffsetsAnswer>(world.commit_offsets(command));
  EXPECT_EQ(answer.topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(answer.topics[0].partitions[1].error, ErrorCode::kNone);
  EXPECT_EQ(answer.topics[0].partitions[2].error, ErrorCode::kOffsetMetadataTooLarge);
}

TEST_F(Offsets, ACommitThatFitsInNoBatchIsRefused) {
  CommitOffsetsCommand command;
  command.group = "g";
  TopicOffsetsToCommit& topic = command.topics.emplace_back();
  topic.topic = "t";
  for (int partition = 0; partition < 1'000; ++partition) {
    topic.partitions.push_back({partition, 1, -1, std::string(4'000, 'x')});
  }
  const auto answer = world.get<CommitOffsetsAnswer>(world.commit_offsets(command));
  EXPECT_EQ(answer.topics[0].partitions[999].error, ErrorCode::kInvalidCommitOffsetSize);
  EXPECT_TRUE(world.shard().active());
}

TEST_F(Offsets, ACommitOfNothingIsAnswered) {
  CommitOffsetsCommand command;
  command.group = "g";
  EXPECT_TRUE(world.get<CommitOffsetsAnswer>(world.commit_offsets(command)).topics.empty());
}

// ---- OffsetDelete ----

TEST_F(Offsets, AreDeletedOnRequest) {
  world.commit_one(10);
  const auto answer = delete_offset("t");
  EXPECT_EQ(answer.error, ErrorCode::kNone);
  EXPECT_EQ(answer.topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset(), -1);
  world.restart_compacted();
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(Offsets, DeletingWhatIsNotThereIsNoError) {
  world.commit_one(10);
  EXPECT_EQ(delete_offset("t", 9).topics[0].partitions[0].error, ErrorCode::kNone);
}

TEST_F(Offsets, OfAnUnknownGroupCannotBeDeleted) {
  EXPECT_EQ(delete_offset("t").error, ErrorCode::kGroupIdNotFound);
}

TEST_F(Offsets, OfASubscribedTopicAreNotDeleted) {
  world.commit_one(10);
  world.commit_one(20, -1, "", "g", "u");
  world.stable({join_command("a")});
  EXPECT_EQ(delete_offset("t").topics[0].partitions[0].error, ErrorCode::kGroupSubscribedToTopic);
  EXPECT_EQ(delete_offset("u").topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset("g", "t"), 10);
  EXPECT_EQ(world.committed_offset("g", "u"), -1);
}

// Some clients say "version 1" and leave out what it adds; the topics come first in all versions.
TEST_F(Offsets, OfATopicThatNobodySubscribesToAreDeletedWhateverTheSubscriptionsLack) {
  world.commit_one(20, -1, "", "g", "u");
  JoinCommand brief = join_command("a");
  brief.protocols[0].metadata = std::string("\0\1\0\0\0\1\0\1t\xff\xff\xff\xff", 13);
  world.stable({brief});
  EXPECT_EQ(delete_offset("t").topics[0].partitions[0].error, ErrorCode::kGroupSubscribedToTopic);
  EXPECT_EQ(delete_offset("u").topics[0].partitions[0].error, ErrorCode::kNone);
  EXPECT_EQ(world.committed_offset("g", "u"), -1);
}

TEST_F(Offsets, OfALiveGroupWhoseTopicsAreUnknownAreNotDeleted) {
  world.commit_one(10);
  JoinCommand worker = join_command("worker");
  worker.protocol_type = "connect";
  world.stable({worker});
  EXPECT_EQ(delete_offset("t").error, ErrorCode::kNonEmptyGroup);
}

TEST_F(Offsets, S26_ADeletionThatFindsAnotherOnItsWayWaitsForIt) {
  world.commit_one(10);
  world.commits_at_once = false;
  const Token first = world.delete_offsets({"g", {{"t", {0}}}});
  const Token second = world.delete_offsets({"g", {{"t", {0}}}});
  EXPECT_EQ(world.uncommitted().size(), 1U);
  EXPECT_FALSE(world.answered(first));
  EXPECT_FALSE(world.answered(second));
  EXPECT_EQ(world.committed_offset(), 10);
  world.commit_next();
  EXPECT_TRUE(world.answered(second));
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(Offsets, OfADeletedTopicGoWithIt) {
  world.commit_one(10);
  world.commit_one(20, -1, "", "g", "u");
  world.commit_one(30, -1, "", "h", "t");
  world.topic_deleted("t");
  EXPECT_EQ(world.committed_offset("g", "t"), -1);
  EXPECT_EQ(world.committed_offset("h", "t"), -1);
  EXPECT_EQ(world.committed_offset("g", "u"), 20);
  world.restart_compacted();
  EXPECT_EQ(world.committed_offset("g", "t"), -1);
}

// ---- Expiry (KIP-211) ----

constexpr Duration kWeek = hours(24 * 7);

TEST_F(Offsets, OfAGroupThatIsEmptyExpireAWeekAfterItsLastMemberLeft) {
  const auto ids = world.stable({join_command("a")});
  world.commit_one(10, 1, ids[0]);
  live(ids, hours(1));
  EXPECT_EQ(world.describe().offsets_expire_ms, -1);
  world.leave({"g", {{ids[0], {}, ""}}});
  const int64_t left_ms = world.now().wall.time_since_epoch().count();
  world.advance(kWeek - minutes(10));
  EXPECT_EQ(world.committed_offset(), 10);
  EXPECT_EQ(world.describe().offsets_expire_ms,
            left_ms + std::chrono::duration_cast<std::chrono::milliseconds>(kWeek).count());
  world.advance(minutes(20));
  EXPECT_EQ(world.committed_offset(), -1);
  EXPECT_EQ(world.describe().error, ErrorCode::kGroupIdNotFound);
  world.restart_compacted();
  EXPECT_EQ(world.describe().error, ErrorCode::kGroupIdNotFound);
}

TEST_F(Offsets, CommittedToAGroupThatIsLongEmptyLiveForAWeekFromThenOn) {
  const auto ids = world.stable({join_command("a")});
  world.commit_one(10, 1, ids[0]);
  world.leave({"g", {{ids[0], {}, ""}}});
  world.advance(kWeek - hours(1));
  world.commit_one(20);  // "reset to 20"
  world.advance(hours(24));
  EXPECT_EQ(world.committed_offset(), 20);
  world.advance(kWeek);
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(Offsets, OfALiveGroupNeverExpireWhileSubscribed) {
  const auto ids = world.stable({join_command("a")});
  world.commit_one(10, 1, ids[0]);
  live(ids, kWeek + hours(1));
  EXPECT_EQ(world.committed_offset(), 10);
}

TEST_F(Offsets, OfALiveGroupExpireWhenNobodySubscribesToTheirTopicAnyMore) {
  world.commit_one(20, -1, "", "g", "u");
  const auto ids = world.stable({join_command("a")});
  world.commit_one(10, 1, ids[0]);
  live(ids, kWeek + hours(1));
  EXPECT_EQ(world.committed_offset("g", "u"), -1);
  EXPECT_EQ(world.committed_offset("g", "t"), 10);
}

TEST_F(Offsets, OfALiveGroupWithOpaqueMetadataNeverExpire) {
  world.commit_one(20, -1, "", "g", "u");
  JoinCommand worker = join_command("worker");
  worker.protocol_type = "connect";
  const auto ids = world.stable({worker});
  live(ids, kWeek + hours(1));
  EXPECT_EQ(world.committed_offset("g", "u"), 20);
}

TEST_F(Offsets, OfNoGroupExpireAWeekAfterTheirOwnCommit) {
  world.commit_one(10);
  world.advance(hours(24));
  world.commit_one(20, -1, "", "g", "u");
  world.advance(kWeek - hours(24) + minutes(10));
  EXPECT_EQ(world.committed_offset("g", "t"), -1);
  EXPECT_EQ(world.committed_offset("g", "u"), 20);
}

class CopiedOffsets : public testing::Test {
 protected:
  // Partition 0 has a copied offset, and partition 1 one of this cluster.
  CopiedOffsets() {
    catalog->copied.renewed_ms = 0;
    CommitOffsetsCommand command;
    command.group = "g";
    command.topics = {
        {"t", {{0, 20, kCopiedOffsetEpoch, ""}, {1, 20, -1, ""}}, catalog->set_topic("t", 2)}};
    world.commit_offsets(command);
  }
  int64_t now_ms() const { return world.now().wall.time_since_epoch().count(); }

  std::shared_ptr<FakeCatalog> catalog = std::make_shared<FakeCatalog>();
  GroupWorld world{Options{.catalog = catalog}};
};

TEST_F(CopiedOffsets, S110_LastWhileTheSourceIsAwayAndForAWeekFromThePromotion) {
  world.advance(kWeek + hours(1));
  EXPECT_EQ(world.committed_offset("g", "t", 0), 20);
  EXPECT_EQ(world.committed_offset("g", "t", 1), -1);
  EXPECT_EQ(world.describe().offsets_expire_ms, -1);
  catalog->copied = {.promoted_ms = now_ms()};
  world.advance(kWeek - hours(1));
  EXPECT_EQ(world.committed_offset(), 20);
  world.advance(hours(2));
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(CopiedOffsets, ExpireIfTheMirrorNoLongerRenewsThem) {
  world.advance(kWeek + hours(1));
  catalog->copied.renewed_ms = now_ms();
  world.advance(hours(1));
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(CopiedOffsets, S110_AreReadAsAtLeastTheLogStartOfThePromotion) {
  catalog->copied = {.lowest_offset = 40};
  EXPECT_EQ(world.committed_offset("g", "t", 0), 40);
  EXPECT_EQ(world.committed_offset("g", "t", 1), 20);
}

TEST_F(Offsets, WithATimeOfTheirOwnExpireAtThatTime) {
  CommitOffsetsCommand command;
  command.group = "g";
  command.retention_ms = 3'600'000;
  command.topics = {{"t", {{0, 10, -1, ""}}}};
  world.commit_offsets(command);
  world.restart();
  world.advance(minutes(50));
  EXPECT_EQ(world.committed_offset(), 10);
  world.advance(minutes(20));
  EXPECT_EQ(world.committed_offset(), -1);
}

TEST_F(Offsets, WithNoTimeOfTheirOwnStayAsLongAsAnyOthers) {
  for (const int64_t none : {-1, 0}) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.retention_ms = none;
    command.topics = {{"t", {{0, 10, -1, ""}}}};
    world.commit_offsets(command);
    world.advance(kWeek - hours(1));
    EXPECT_EQ(world.committed_offset(), 10) << none;
    world.advance(hours(2));
    EXPECT_EQ(world.committed_offset(), -1) << none;
  }
}

TEST_F(Offsets, WithTheLongestTimeThereIsNeverExpire) {
  CommitOffsetsCommand command;
  command.group = "g";
  command.retention_ms = std::numeric_limits<int64_t>::max();
  command.topics = {{"t", {{0, 10, -1, ""}}}};
  world.commit_offsets(command);
  world.advance(2 * kWeek);
  EXPECT_EQ(world.committed_offset(), 10);
}

TEST_F(Offsets, ManyTombstonesAreSplitIntoBatchesThatFit) {
  Options options;
  options.max_append_bytes = 10'000;
  GroupWorld small(options);
  for (int topic = 0; topic < 500; ++topic) {
    small.commit_one(1, -1, "", "g", "topic-" + std::to_string(topic));
  }
  small.commits_at_once = false;
  const Token token = small.delete_groups({{"g"}});
  EXPECT_GE(small.uncommitted().size(), 3U);
  while (!small.uncommitted().empty()) {
    EXPECT_FALSE(small.answered(token));
    small.commit_next();
  }
  EXPECT_EQ(small.get<DeleteGroupsAnswer>(token).groups[0].error, ErrorCode::kNone);
  EXPECT_EQ(small.stored_state(), "");
}

}  // namespace
}  // namespace barnabas::group
