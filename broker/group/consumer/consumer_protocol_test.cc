// The consumer protocol, step by step. consumer_simulation_test.cc has random histories.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/group/consumer/regex.h"
#include "broker/group/testing/consumer_world.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;
using std::chrono::hours;
using std::chrono::seconds;
using testing::HasSubstr;

class ConsumerProtocolTest : public testing::Test {
 protected:
  explicit ConsumerProtocolTest(Options options = {}) : world(std::move(options)) {
    settings.assignment_interval = {};
    world.catalog.set_settings(settings);
  }
  ~ConsumerProtocolTest() override { EXPECT_THAT(world.violations(), testing::IsEmpty()); }

  PartitionSet of_t(std::initializer_list<int32_t> indexes) const {
    PartitionSet set;
    for (const int32_t index : indexes) set.push_back({t, index});
    return set;
  }
  ConsumerHeartbeatAnswer join(const std::string& member,
                               std::optional<std::string> instance = {}) {
    ConsumerHeartbeatCommand command = ConsumerWorld::joining(member, {"t"});
    command.instance_id = std::move(instance);
    return world.call(command);
  }
  ConsumerHeartbeatAnswer beat(const std::string& member, int32_t epoch,
                               std::optional<PartitionSet> owned = {},
                               std::optional<std::string> instance = {}) {
    ConsumerHeartbeatCommand command = ConsumerWorld::staying(member, epoch, std::move(owned));
    command.instance_id = std::move(instance);
    return world.call(command);
  }
  // "a" has partition 1 since epoch 2, and "b" has partition 0. Both are in epoch 3.
  void settle_two() {
    join("a");
    join("b");
    beat("a", 2);
    beat("a", 2, of_t({0}));
    ASSERT_EQ(beat("b", 3).assignment, of_t({1}));
  }
  ErrorCode commit(const std::string& member, int32_t epoch, int32_t partition, bool v9 = true) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.member_id = member;
    command.generation = epoch;
    command.is_v9_or_later = v9;
    command.topics = {{"t", {{partition, 7, -1, ""}}}};
    command.transaction = transaction;
    return world.commit_error(world.commit_offsets(command));
  }
  GroupState state() { return world.describe_consumers().state; }

  ConsumerWorld world;
  const Uuid t = world.catalog.set_topic("t", 2);
  metadata::ConsumerGroupSettings settings;
  std::optional<partition::TransactionGuard> transaction;
};

TEST_F(ConsumerProtocolTest, APartitionMovesOnlyAfterItsOwnerHasGivenItUp) {
  const auto first = join("a");
  EXPECT_EQ(first.member_epoch, 2);
  EXPECT_EQ(first.heartbeat_interval_ms, 5000);
  EXPECT_EQ(first.assignment, of_t({0, 1}));
  EXPECT_EQ(join("b").assignment, PartitionSet());
  EXPECT_EQ(state(), GroupState::kReconciling);

  const auto revoked = beat("a", 2);
  EXPECT_EQ(revoked.member_epoch, 2);
  EXPECT_EQ(revoked.assignment, of_t({0}));
  EXPECT_EQ(beat("a", 2, of_t({0, 1})).member_epoch, 2);
  EXPECT_EQ(beat("b", 3).assignment, std::nullopt);

  EXPECT_EQ(beat("a", 2, of_t({0})).member_epoch, 3);
  EXPECT_EQ(beat("b", 3).assignment, of_t({1}));
  EXPECT_EQ(state(), GroupState::kStable);
  EXPECT_EQ(world.shard().statistics().completed_rebalances, 2U);
}

TEST_F(ConsumerProtocolTest, AJoinThatIsNotStoredIsNoRebalance) {
  world.commits_at_once = false;
  world.send(ConsumerWorld::joining("a", {"t"}));
  world.fail_next(kafka::ErrorCode::kNotEnoughReplicas);
  EXPECT_TRUE(world.rebalances().empty());
  EXPECT_EQ(world.shard().statistics().completed_rebalances, 0U);
}

TEST_F(ConsumerProtocolTest, AnIdleHeartbeatWritesNothing) {
  settle_two();
  const size_t records = world.log().size();
  world.catalog.set_topic("unrelated", 3);
  EXPECT_EQ(beat("a", 3).assignment, std::nullopt);
  EXPECT_EQ(world.log().size(), records);
}

TEST_F(ConsumerProtocolTest, ANewEpochWithTheSamePartitionsIsNotWrittenAndSurvivesAFailover) {
  settle_two();
  join("c");
  const size_t records = world.log().size();
  EXPECT_EQ(beat("a", 3).member_epoch, 4);
  EXPECT_EQ(world.log().size(), records);
  join("d");
  world.restart();
  EXPECT_EQ(commit("a", 4, 0), ErrorCode::kNone);
  EXPECT_EQ(beat("a", 6).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("a", 4).member_epoch, 5);
  EXPECT_EQ(beat("a", 3, of_t({0})).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("b", 3).member_epoch, 5);
}

TEST_F(ConsumerProtocolTest, AResponseWaitsForItsRecordsAndFailsWithThem) {
  world.commits_at_once = false;
  const Token token = world.send(ConsumerWorld::joining("a", {"t"}));
  EXPECT_FALSE(world.answered(token));
  world.fail_next(ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(world.get<ConsumerHeartbeatAnswer>(token).error, ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(world.describe_consumers().error, ErrorCode::kGroupIdNotFound);
}

TEST_F(ConsumerProtocolTest, OnlyTheCurrentEpochAndARetryOfThePreviousOneAreValid) {
  settle_two();
  EXPECT_EQ(beat("a", 4).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("a", 1, of_t({0})).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("a", 2).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("a", 2, of_t({0, 1})).error, ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(beat("a", 2, of_t({0})).member_epoch, 3);
  EXPECT_EQ(beat("c", 3).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(join("a").assignment, of_t({0})) << "a fenced member joins again";
}

TEST_F(ConsumerProtocolTest, InvalidRequestsCreateNothing) {
  const auto error_with = [&](auto change) {
    ConsumerHeartbeatCommand command = ConsumerWorld::joining("a", {"t"});
    change(command);
    return world.call(command).error;
  };
  EXPECT_EQ(error_with([](auto& c) { c.rebalance_timeout_ms = -1; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.topics.reset(); }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([&](auto& c) { c.owned = of_t({0}); }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.instance_id = ""; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.member_epoch = -2; }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.member_id.resize(40'000); }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.topics->resize(50'000, "x"); }), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with([](auto& c) { c.assignor = "sticky"; }), ErrorCode::kUnsupportedAssignor);
  EXPECT_EQ(error_with([](auto& c) { c.regex = "["; }), ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(error_with([](auto& c) { c.regex = "(abcdefgh){900}"; }),
            ErrorCode::kInvalidRegularExpression);
  EXPECT_EQ(error_with([](auto& c) { c.member_epoch = 5; }), ErrorCode::kUnknownMemberId);
  EXPECT_THAT(world.log(), testing::IsEmpty());
}

TEST_F(ConsumerProtocolTest, AFullGroupRefusesOnlyNewMembers) {
  settings.max_size = 2;
  world.catalog.set_settings(settings);
  settle_two();
  EXPECT_EQ(join("c").error, ErrorCode::kGroupMaxSizeReached);
  EXPECT_EQ(join("b").error, ErrorCode::kNone);
}

TEST_F(ConsumerProtocolTest, TimeoutsRemoveMembers) {
  join("a");
  join("b");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(beat("a", 2).error, ErrorCode::kNone) << "it never gives up partition 1";
    beat("b", 3);
    world.advance(seconds(20));
  }
  EXPECT_EQ(beat("a", 2).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(world.rebalances().back().reason.kind, RebalanceKind::kRevocationTimedOut);
  EXPECT_EQ(beat("b", 3).assignment, of_t({0, 1}));
  world.advance(seconds(44));
  EXPECT_EQ(state(), GroupState::kStable);
  world.advance(seconds(1));
  EXPECT_EQ(state(), GroupState::kEmpty);
}

TEST_F(ConsumerProtocolTest, AStaticMemberRestartsWithoutARebalance) {
  join("a", "one");
  EXPECT_EQ(join("a2", "one").error, ErrorCode::kUnreleasedInstanceId);
  EXPECT_EQ(beat("a", kStaticLeaveEpoch, {}, "one").member_epoch, kStaticLeaveEpoch);
  world.restart_compacted();
  const auto back = join("a2", "one");
  EXPECT_EQ(back.member_epoch, 2);
  EXPECT_EQ(back.assignment, of_t({0, 1}));
  EXPECT_EQ(beat("a", 2, {}, "one").error, ErrorCode::kFencedInstanceId);
  EXPECT_EQ(join("a2", "two").error, ErrorCode::kInvalidRequest);

  const Token removal = world.leave({"g", {{"", "one", ""}, {"", "nobody", ""}}});
  EXPECT_EQ(world.get<LeaveAnswer>(removal).members[0].error, ErrorCode::kNone);
  EXPECT_EQ(world.get<LeaveAnswer>(removal).members[1].error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(state(), GroupState::kEmpty);
}

TEST_F(ConsumerProtocolTest, TheAssignmentFollowsTheTopics) {
  join("a");
  world.catalog.set_topic("t", 3);
  EXPECT_EQ(beat("a", 2).assignment, of_t({0, 1, 2}));
  world.catalog.delete_topic("t");
  const Uuid successor = world.catalog.set_topic("t", 1);
  EXPECT_EQ(beat("a", 3).assignment, PartitionSet());
  EXPECT_EQ(beat("a", 3, PartitionSet()).assignment, (PartitionSet{{successor, 0}}));
}

TEST_F(ConsumerProtocolTest, ARegexMatchesWholeNamesThatTheSenderMayDescribe) {
  const Uuid one = world.catalog.set_topic("log-1", 1);
  world.catalog.set_topic("log-secret", 1);
  world.catalog.set_topic("backlog-1", 1);
  ConsumerHeartbeatCommand command = ConsumerWorld::joining("a", {});
  command.regex = "log-.*";
  command.may_describe = [](const std::string& topic) { return topic != "log-secret"; };
  EXPECT_EQ(world.call(command).assignment, (PartitionSet{{one, 0}}));

  world.catalog.set_topic("log-2", 1);
  ConsumerHeartbeatCommand later = ConsumerWorld::staying("a", 2);
  later.may_describe = command.may_describe;
  EXPECT_EQ(world.call(later).assignment, std::nullopt) << "evaluations are rate-limited";
  world.advance(seconds(1));
  EXPECT_EQ(world.call(later).assignment.value_or(PartitionSet()).size(), 2U);

  const Token deletion = world.delete_offsets({"g", {{"log-2", {0}}}});
  EXPECT_EQ(world.get<DeleteOffsetsAnswer>(deletion).topics[0].partitions[0].error,
            ErrorCode::kGroupSubscribedToTopic);
}

TEST(Regex, ARefreshListsOnlyTheNewTopics) {
  for (const size_t others : {10U, 100U}) {
    FakeCatalog catalog;
    for (size_t i = 0; i < others; ++i) catalog.set_topic("other-" + std::to_string(i), 1);
    for (const char* name : {"log-2", "log-3"}) catalog.set_topic(name, 1);
    ConsumerHeartbeatCommand sender;
    const ResolvedRegex first = resolve_regex("log-.*", catalog, sender, 1000, {}).value();
    catalog.delete_topic("log-2");
    for (const char* name : {"log-1", "new"}) catalog.set_topic(name, 1);
    catalog.names_listed = 0;
    EXPECT_EQ(resolve_regex("log-.*", catalog, sender, 1000, {}, &first).value().topics,
              (std::vector<std::string>{"log-1", "log-3"}));
    EXPECT_EQ(catalog.names_listed, 2U);
    sender.user = "another";
    EXPECT_TRUE(resolve_regex("log-.*", catalog, sender, 1000, {}, &first).ok());
    EXPECT_EQ(catalog.names_listed, 2 + others + 3) << "that user may describe other topics";
  }
}

TEST_F(ConsumerProtocolTest, MembersVoteForTheAssignor) {
  ConsumerHeartbeatCommand command = ConsumerWorld::joining("b", {"t"});
  join("a");
  EXPECT_EQ(world.describe_consumers().assignor, "uniform");
  command.assignor = "range";
  command.instance_id = "first in order";
  world.call(command);
  EXPECT_EQ(world.describe_consumers().assignor, "range");
  EXPECT_EQ(world.describe_consumers().members[1].target, of_t({0}));
}

TEST_F(ConsumerProtocolTest, TheAssignmentIntervalDelaysAssignmentsButNotUnsubscribing) {
  settings.assignment_interval = seconds(1);
  world.catalog.set_settings(settings);
  join("a");
  EXPECT_EQ(join("b").member_epoch, 2);
  EXPECT_EQ(state(), GroupState::kAssigning);
  ConsumerHeartbeatCommand command = ConsumerWorld::staying("a", 2);
  command.topics.emplace();
  EXPECT_EQ(world.call(command).assignment, PartitionSet());
  beat("a", 2, PartitionSet());
  world.advance(seconds(1));
  EXPECT_EQ(beat("b", 2).assignment, of_t({0, 1}));
  EXPECT_EQ(world.shard().statistics().target_assignments, 2U);
}

TEST_F(ConsumerProtocolTest, AnOlderEpochCommitsOnlyPartitionsOwnedSinceThen) {
  settle_two();
  for (int life = 0; life < 2; ++life) {
    EXPECT_EQ(commit("a", 3, 0), ErrorCode::kNone);
    EXPECT_EQ(commit("a", 2, 0), ErrorCode::kNone);
    EXPECT_EQ(commit("a", 2, 1), ErrorCode::kStaleMemberEpoch);
    EXPECT_EQ(commit("b", 2, 1), ErrorCode::kStaleMemberEpoch);
    EXPECT_EQ(commit("a", 4, 0), ErrorCode::kStaleMemberEpoch);
    world.restart();
  }
  EXPECT_EQ(commit("c", 3, 0), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(commit("", -1, 0), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(commit("a", 3, 0, /*v9=*/false), ErrorCode::kUnsupportedVersion);
  transaction.emplace();
  EXPECT_EQ(commit("a", 2, 0, /*v9=*/false), ErrorCode::kNone);
  EXPECT_EQ(commit("a", 2, 1, /*v9=*/false), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(commit("", -1, 1, /*v9=*/false), ErrorCode::kNone);
}

TEST_F(ConsumerProtocolTest, AMemberFetchesOffsetsOnlyInItsEpoch) {
  settle_two();
  const auto fetch = [&](const std::string& member, int32_t epoch) {
    return world.get<FetchOffsetsAnswer>(world.fetch_offsets({"g", {}, false, member, epoch}))
        .error;
  };
  EXPECT_EQ(fetch("a", 3), ErrorCode::kNone);
  EXPECT_EQ(fetch("a", 2), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(fetch("c", 3), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(fetch("", -1), ErrorCode::kNone);
}

TEST_F(ConsumerProtocolTest, ListingAndDeletingKnowTheType) {
  join("a");
  commit("a", 2, 0);
  const auto listed = [&](const std::string& type) {
    return world.get<ListGroupsAnswer>(world.list_groups({{"stable"}, {type}})).groups.size();
  };
  const auto remove = [&] {
    return world.get<DeleteGroupsAnswer>(world.delete_groups({{"g"}})).groups[0].error;
  };
  EXPECT_EQ(listed("Consumer"), 1U);
  EXPECT_EQ(listed("classic"), 0U);
  EXPECT_EQ(world.describe().error, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(remove(), ErrorCode::kNonEmptyGroup);
  beat("a", kLeaveEpoch);
  EXPECT_EQ(remove(), ErrorCode::kNone);
  world.restart_compacted();
  EXPECT_EQ(world.stored_state(), "");
  for (const LogRecord& record : world.log()) EXPECT_EQ(record.value, std::nullopt);
}

TEST_F(ConsumerProtocolTest, RetentionCountsFromTheLastMembersLeave) {
  settings.session_timeout = hours(24 * 30);
  world.catalog.set_settings(settings);
  join("a");
  commit("a", 2, 0);
  world.advance(hours(24 * 8));
  beat("a", kLeaveEpoch);
  world.restart();
  world.advance(hours(24 * 6));
  EXPECT_EQ(world.committed_offset(), 7);
  world.advance(hours(25));
  world.restart();
  EXPECT_EQ(world.stored_state(), "");
}

class SmallBatchTest : public ConsumerProtocolTest {
 protected:
  SmallBatchTest() : ConsumerProtocolTest({.max_append_bytes = 2000}) {}
};

TEST_F(SmallBatchTest, AnAssignmentThatACrashCutsShortIsComputedAgain) {
  std::map<std::string, int32_t> epochs;
  for (int i = 0; i < 50; ++i) epochs[std::to_string(i)] = join(std::to_string(i)).member_epoch;
  world.catalog.set_topic("t", 50);
  world.commits_at_once = false;
  world.send(ConsumerWorld::staying("49", epochs["49"]));
  ASSERT_GT(world.uncommitted().size(), 1U);
  world.commit_next();
  world.commits_at_once = true;
  world.restart();
  EXPECT_EQ(state(), GroupState::kAssigning);
  beat("49", epochs["49"]);
  for (const DescribedConsumer& member : world.describe_consumers().members) {
    EXPECT_EQ(member.target.size(), 1U) << member.member_id;
  }
}

TEST_F(SmallBatchTest, AGroupWithTooManyPartitionsKeepsItsAssignment) {
  join("a");
  world.catalog.set_topic("t", 1000);
  EXPECT_EQ(beat("a", 2).assignment, std::nullopt);
  EXPECT_EQ(state(), GroupState::kAssigning);
  world.shard().limit_appends(1'000'000);
  world.advance(seconds(5));
  EXPECT_EQ(beat("a", 2).assignment.value_or(PartitionSet()).size(), 1000U);
}

TEST_F(ConsumerProtocolTest, ATruncatedRecordIsReportedAsDamage) {
  ConsumerHeartbeatCommand command = ConsumerWorld::joining("a", {"t"});
  command.regex = "t.*";
  world.call(command);
  const auto random = seeded_random(1);
  Shard shard({}, *random);
  for (const LogRecord& record : world.log()) {
    const std::string value = record.value.value_or("");
    for (size_t size = 0; size < value.size(); ++size) {
      EXPECT_THAT(std::string(shard.replay(record.key, value.substr(0, size)).message()),
                  HasSubstr("consumer group"));
    }
  }
}

}  // namespace
}  // namespace barnabas::group
