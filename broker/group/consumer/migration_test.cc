// A live group moves between the classic and the consumer protocol.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/group/consumer/embedded_protocol.h"
#include "broker/group/testing/consumer_world.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

class MigrationTest : public testing::Test {
 protected:
  MigrationTest() : world({.initial_rebalance_delay = {}}) {
    settings.assignment_interval = {};
    world.catalog.set_settings(settings);
  }
  ~MigrationTest() override { EXPECT_THAT(world.violations(), testing::IsEmpty()); }

  JoinAnswer join_classic(const PartitionSet& owned = {}) {
    JoinCommand command = GroupWorld::consumer("old");
    command.member_id = classic.member_id;
    command.protocols = {{assignor, world.embedded_subscription({"t"}, owned)}};
    return classic = world.get<JoinAnswer>(world.enter(command));
  }
  // As the leader of a classic group it assigns `bytes` to itself.
  PartitionSet sync_classic(const std::string& bytes = "") {
    const Token token = world.sync(
        {"g", classic.generation, classic.member_id, {}, {}, {}, {{classic.member_id, bytes}}});
    const auto answer = world.get<SyncAnswer>(token);
    EXPECT_EQ(answer.error, ErrorCode::kNone);
    return parse_embedded_assignment(answer.assignment, world.catalog)
        .value_or(EmbeddedAssignment())
        .partitions;
  }
  void start_classic_group() {
    join_classic();
    sync_classic(encode_embedded_assignment(both, "", world.catalog));
  }
  ErrorCode beat_classic() { return world.beat(classic.member_id, classic.generation); }
  ConsumerHeartbeatAnswer join_new() { return world.call(ConsumerWorld::joining("new", {"t"})); }

  ConsumerWorld world;
  const Uuid t = world.catalog.set_topic("t", 2);
  const PartitionSet both{{t, 0}, {t, 1}};
  metadata::ConsumerGroupSettings settings;
  std::string assignor = "range";
  JoinAnswer classic;
};

TEST_F(MigrationTest, AGroupGoesUpAndDownAndKeepsItsOffsets) {
  start_classic_group();
  world.commit_one(42, classic.generation, classic.member_id);
  const auto joined = join_new();
  EXPECT_EQ(joined.assignment, PartitionSet()) << "the classic member still owns both";
  EXPECT_EQ(world.commit_error(world.commit_one(43, classic.generation, classic.member_id)),
            ErrorCode::kNone);
  world.restart_compacted();

  EXPECT_EQ(beat_classic(), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(join_classic().leader, "");
  EXPECT_EQ(sync_classic(), (PartitionSet{{t, 0}}));
  EXPECT_EQ(world.call(ConsumerWorld::staying("new", joined.member_epoch)).assignment,
            (PartitionSet{{t, 1}}));
  EXPECT_EQ(beat_classic(), ErrorCode::kNone);
  EXPECT_EQ(world.describe_consumers().state, GroupState::kStable);

  world.call(ConsumerWorld::staying("new", kLeaveEpoch));
  EXPECT_EQ(world.describe().state, GroupState::kPreparingRebalance);
  world.restart_compacted();
  EXPECT_EQ(beat_classic(), ErrorCode::kRebalanceInProgress) << "partition 1 has no owner";
  EXPECT_EQ(join_classic().leader, classic.member_id);
  EXPECT_GT(classic.generation, joined.member_epoch);
  EXPECT_EQ(world.committed_offset(), 43);
  EXPECT_EQ(world.stored_consumers(), "");
  EXPECT_EQ(world.call(ConsumerWorld::staying("new", joined.member_epoch)).error,
            ErrorCode::kUnknownMemberId);
}

TEST_F(MigrationTest, ACooperativeMemberRevokesInTwoRounds) {
  start_classic_group();
  const int32_t epoch = join_new().member_epoch;
  join_classic(both);
  const PartitionSet kept = sync_classic();
  EXPECT_EQ(kept.size(), 1U);
  EXPECT_EQ(world.call(ConsumerWorld::staying("new", epoch)).assignment, std::nullopt);
  EXPECT_EQ(join_classic(kept).generation, epoch);
  EXPECT_EQ(world.call(ConsumerWorld::staying("new", epoch)).assignment, (PartitionSet{{t, 1}}));
}

TEST_F(MigrationTest, AnUpgradeSeesPartitionsThatAreInNoAssignment) {
  start_classic_group();
  join_classic(both);
  sync_classic(encode_embedded_assignment({{t, 1}}, "", world.catalog));
  EXPECT_EQ(join_new().assignment, PartitionSet()) << "partition 0 is still being revoked";
}

TEST_F(MigrationTest, AClassicMemberThatDoesNotRejoinIsRemoved) {
  start_classic_group();
  const int32_t epoch = join_new().member_epoch;
  for (int i = 0; i < 12; ++i) {
    EXPECT_EQ(beat_classic(), ErrorCode::kRebalanceInProgress);
    world.call(ConsumerWorld::staying("new", epoch));
    world.advance(std::chrono::seconds(5));
  }
  EXPECT_EQ(beat_classic(), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(world.call(ConsumerWorld::staying("new", epoch)).assignment, both);
}

TEST_F(MigrationTest, AnAssignmentThatCannotBeConvertedPreventsTheUpgrade) {
  kafka::ConsumerProtocolAssignment with_user_data;
  with_user_data.user_data = "state";
  for (const auto& [bytes, why] : {std::pair(encode_value(with_user_data, 0), "user data"),
                                   std::pair(std::string("x"), "malformed")}) {
    join_classic();
    sync_classic(bytes);
    const auto refused = join_new();
    EXPECT_EQ(refused.error, ErrorCode::kGroupIdNotFound);
    EXPECT_THAT(refused.message, testing::HasSubstr(why));
    EXPECT_EQ(beat_classic(), ErrorCode::kNone);
  }
}

TEST_F(MigrationTest, TheUserDataOfAStickyAssignorDoesNotPreventTheUpgrade) {
  kafka::ConsumerProtocolAssignment with_user_data;
  with_user_data.user_data = "the previous assignment";
  assignor = "cooperative-sticky";
  join_classic();
  sync_classic(encode_value(with_user_data, 0));
  EXPECT_EQ(join_new().error, ErrorCode::kNone);
  EXPECT_EQ(beat_classic(), ErrorCode::kRebalanceInProgress);
}

TEST_F(MigrationTest, ThePolicyRestrictsOnlyGroupsWithMembers) {
  settings.may_upgrade = settings.may_downgrade = false;
  world.catalog.set_settings(settings);
  start_classic_group();
  EXPECT_THAT(join_new().message, testing::HasSubstr("group.consumer.migration.policy"));
  world.leave({"g", {{std::exchange(classic.member_id, ""), {}, ""}}});
  EXPECT_EQ(join_new().assignment, both);
  EXPECT_EQ(join_classic().error, ErrorCode::kInconsistentGroupProtocol);
  world.call(ConsumerWorld::staying("new", kLeaveEpoch));
  EXPECT_EQ(join_classic().leader, classic.member_id);
}

TEST_F(MigrationTest, WithoutDowngradesClassicMembersStayInTheConsumerGroup) {
  settings.may_downgrade = false;
  world.catalog.set_settings(settings);
  start_classic_group();
  join_new();
  world.call(ConsumerWorld::staying("new", kLeaveEpoch));
  EXPECT_EQ(join_classic().leader, "");
  EXPECT_EQ(sync_classic(), both);
  EXPECT_EQ(world.describe_consumers().state, GroupState::kStable);
}

TEST_F(MigrationTest, OtherProtocolTypesAndConsumersDoNotMix) {
  JoinCommand worker = GroupWorld::consumer("worker");
  worker.protocol_type = "connect";
  join_new();
  EXPECT_EQ(world.get<JoinAnswer>(world.enter(worker)).error,
            ErrorCode::kInconsistentGroupProtocol);
  world.call(ConsumerWorld::staying("new", kLeaveEpoch));
  EXPECT_EQ(world.get<JoinAnswer>(world.enter(worker)).error, ErrorCode::kNone);
  EXPECT_THAT(join_new().message, testing::HasSubstr("not consumers"));
}

TEST_F(MigrationTest, RandomlyChangedSubscriptionsAreParsedOrRefused) {
  const std::string valid = world.embedded_subscription({"t"}, both);
  EXPECT_EQ(
      parse_embedded_subscription(valid, world.catalog).value_or(EmbeddedSubscription()).owned,
      both);
  const auto random = seeded_random(1);
  int refused = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string bytes = valid.substr(0, 1 + random->below(valid.size()));
    bytes[random->below(bytes.size())] = static_cast<char>(random->next());
    const auto parsed = parse_embedded_subscription(bytes, world.catalog);
    refused += parsed.has_value() ? 0 : 1;
    for (const PartitionId& id : parsed.value_or(EmbeddedSubscription()).owned) {
      ASSERT_TRUE(contains(both, id));
    }
  }
  EXPECT_GT(refused, 100);
}

}  // namespace
}  // namespace barnabas::group
