#include "broker/group/streams/streams_protocol.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <functional>

#include "broker/group/testing/consumer_world.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

// The group "g" has one stateful subtopology with two tasks. A member's id is also its process id.
class StreamsTest : public ::testing::Test {
 protected:
  using Beat = StreamsHeartbeatCommand;
  using Code = StreamsStatus::Code;
  using Partitions = std::vector<int32_t>;

  StreamsTest() {
    settings.initial_rebalance_delay = settings.assignment_interval = {};
    world.catalog.set_settings(settings);
    for (const char* topic : {"in", "log"}) world.catalog.set_topic(topic, 2);
  }
  void TearDown() override { EXPECT_TRUE(world.violations().empty()); }

  static Beat staying(const char* member, int32_t epoch) { return {"g", member, epoch}; }
  static Beat owning(const char* member, int32_t epoch, const Partitions& active) {
    Beat beat = staying(member, epoch);
    Tasks& owned = beat.owned.emplace();
    for (const int32_t partition : active) owned.active.push_back({"0", partition});
    return beat;
  }
  static Beat joining(const char* member) {
    Beat beat = owning(member, kJoinEpoch, {});
    beat.rebalance_timeout_ms = 20'000;
    beat.topology.emplace().subtopologies["0"] = {.sources = {"in"}, .changelogs = {{"log"}}};
    return beat;
  }

  StreamsHeartbeatAnswer call(const Beat& beat) {
    return world.get<StreamsHeartbeatAnswer>(world.send(beat));
  }
  // The response in short: "epoch 3 [0 s1] status 4" has task 0 as active, and 1 as a standby.
  std::string told(const Beat& beat) {
    const StreamsHeartbeatAnswer answer = call(beat);
    if (answer.error != ErrorCode::kNone) return std::string(kafka::error_name(answer.error));
    std::string out = absl::StrCat("epoch ", answer.member_epoch);
    if (answer.assignment.has_value()) {
      std::string tasks;
      for (const auto& id : answer.assignment->active) absl::StrAppend(&tasks, " ", id.partition);
      for (const auto& id : answer.assignment->standby) absl::StrAppend(&tasks, " s", id.partition);
      absl::StrAppend(&out, " [", tasks.erase(0, 1), "]");
    }
    for (const auto& one : answer.statuses)
      absl::StrAppend(&out, " status ", static_cast<int>(one.code));
    return out;
  }
  DescribeStreamsAnswer describe() {
    return world.get<DescribeStreamsAnswer>(world.send(DescribeStreamsCommand{"g"}));
  }
  void pass(int seconds) { world.advance(std::chrono::seconds(seconds)); }

  // Afterwards "a" must give up task 1, for which "b" waits.
  void begin_revocation() {
    EXPECT_EQ(told(joining("a")), "epoch 2 [0 1]");
    EXPECT_EQ(told(joining("b")), "epoch 3 []");
    EXPECT_EQ(told(staying("a", 2)), "epoch 2 [0]");
  }
  void finish_revocation() {
    EXPECT_EQ(told(owning("a", 2, {0})), "epoch 3");
    EXPECT_EQ(told(staying("b", 3)), "epoch 3 [1]");
  }
  // `break_it` changes a valid request.
  void expect_refused(Beat beat, ErrorCode error, const std::function<void(Beat&)>& break_it) {
    const size_t records = world.log().size();
    const std::string state = world.stored_state();
    break_it(beat);
    const StreamsHeartbeatAnswer answer = call(beat);
    EXPECT_EQ(answer.error, error) << answer.message;
    EXPECT_NE(answer.message, "");
    EXPECT_EQ(world.log().size(), records) << answer.message;
    EXPECT_EQ(world.stored_state(), state) << answer.message;
  }

  metadata::StreamsGroupSettings settings;
  ConsumerWorld world;
};

TEST_F(StreamsTest, InvalidTopologiesChangeNothing) {
  using Part = Subtopology;
  const std::vector<Part> invalid = {
      {},
      {.sources = {"in"}},  // read twice
      {.sources = {"x"}, .changelogs = {{"c", 2}}},
      {.sources = {"x"}, .changelogs = {{"c", 0, -2}}},
      {.sources = {"x"}, .changelogs = {{"c", 0, 0, {{"k", std::string(40'000, 'v')}}}}},
      {.repartition_sources = {{"r", -1}}},
      {.repartition_sources = {{"unwritten"}}},
      {.repartition_sources = {{"loop"}}, .repartition_sinks = {"loop"}},
      {.sources = {"x"}, .copartition_groups = {{.sources = {1}}}},
      {.sources = {"x"}, .copartition_groups = {{.sources = {-1}}}},
      {.sources = {"x"}, .copartition_groups = {{.repartition_sources = {0}}}},
      {.sources = {"x"}, .repartition_sinks = std::vector<std::string>(10'000, "large")}};
  const auto refuse = [&](const std::function<void(Topology&)>& break_it) {
    expect_refused(joining("b"), ErrorCode::kStreamsInvalidTopology,
                   [&](Beat& beat) { break_it(beat.topology.value()); });
  };
  for (const bool exists : {false, true}) {
    if (exists) call(joining("a"));
    for (const Part& part : invalid) refuse([&](Topology& t) { t.subtopologies["1"] = part; });
    for (const size_t bytes : {size_t{0}, kMaxSubtopologyIdBytes + 1}) {
      refuse([&](Topology& t) { t.subtopologies[std::string(bytes, '1')].sources = {"x"}; });
    }
    refuse([](Topology& t) { t.epoch = -1; });
    refuse([](Topology& t) {
      for (size_t i = 1; i <= kMaxSubtopologies; ++i) {
        t.subtopologies[std::to_string(i)].sources = {std::to_string(i)};
      }
    });
    EXPECT_EQ(describe().error, exists ? ErrorCode::kNone : ErrorCode::kGroupIdNotFound);
  }
}

TEST_F(StreamsTest, InvalidRequestsChangeNothing) {
  const auto invalid = ErrorCode::kInvalidRequest;
  const auto as_it_is = [](Beat&) {};
  expect_refused(staying("a", 2), ErrorCode::kGroupIdNotFound, as_it_is);
  settings.max_size = 1;
  world.catalog.set_settings(settings);
  call(joining("a"));
  expect_refused(joining("b"), ErrorCode::kGroupMaxSizeReached, as_it_is);
  expect_refused(staying("b", 2), ErrorCode::kUnknownMemberId, as_it_is);
  expect_refused(joining(""), invalid, as_it_is);
  expect_refused(staying("a", -2), invalid, as_it_is);
  expect_refused(owning("a", 2, {-1}), invalid, as_it_is);
  expect_refused(joining("a"), invalid, [](Beat& b) { b.member_epoch = 2; });
  expect_refused(joining("a"), invalid, [](Beat& b) { b.topology.reset(); });
  expect_refused(joining("a"), invalid, [](Beat& b) { b.rebalance_timeout_ms = -1; });
  expect_refused(joining("a"), invalid, [](Beat& b) { b.owned = owning("a", 0, {0}).owned; });
  expect_refused(staying("a", 2), invalid, [](Beat& b) { b.process_id = "other"; });
  expect_refused(staying("a", 2), invalid, [](Beat& b) { b.owned = Tasks{{{"9", 0}}, {}}; });
  expect_refused(staying("a", 2), invalid,
                 [](Beat& b) { b.rack = std::string(kMaxStreamsMemberBytes, 'r'); });
  world.shard().limit_appends(4000);
  expect_refused(staying("a", 2), invalid, [](Beat& b) { b.rack = std::string(4000, 'r'); });
  EXPECT_EQ(told(joining("a")), "epoch 2 [0 1]");
}

TEST_F(StreamsTest, OnlyAnEmptyGroupTakesAnotherTopology) {
  Beat newer = joining("b");
  newer.topology.value().epoch = 1;
  call(joining("a"));
  EXPECT_EQ(told(newer), "INVALID_REQUEST");
  call(staying("a", kLeaveEpoch));
  EXPECT_EQ(told(newer), "epoch 4 [0 1]");
  world.restart_compacted();
  EXPECT_EQ(told(joining("a")), "epoch 5 [] status 0");
}

TEST_F(StreamsTest, AGroupWaitsForItsTopicsAndSaysWhyTheyAreMissing) {
  for (const char* topic : {"in", "log"}) world.catalog.delete_topic(topic);
  EXPECT_EQ(told(joining("a")), "epoch 2 [] status 1");
  EXPECT_EQ(describe().state, GroupState::kNotReady);
  world.catalog.set_topic("in", 3);
  const std::vector<InternalTopicSpec> missing = {{"log", 3}};
  EXPECT_TRUE(call(staying("a", 2)).topics_to_create == missing);

  world.send(TopicCreationCommand{"g", "Denied."});
  const StreamsHeartbeatAnswer answer = call(staying("a", 3));
  EXPECT_TRUE(answer.topics_to_create.empty());
  EXPECT_EQ(answer.statuses.at(0).code, Code::kMissingInternalTopics);
  EXPECT_EQ(answer.statuses.at(0).detail, "Internal topics are missing: log; Denied.");
  EXPECT_EQ(describe().not_ready_reason, answer.statuses.at(0).detail);
  world.advance(kTopicCreationRetry);
  EXPECT_TRUE(call(staying("a", 3)).topics_to_create == missing);

  world.catalog.set_topic("log", 3);
  EXPECT_EQ(told(staying("a", 3)), "epoch 4 [0 1 2]");
  EXPECT_EQ(describe().topology.subtopologies.at("0").changelogs.at(0).partitions, 3);
  world.catalog.set_topic("in", 4);
  EXPECT_EQ(told(staying("a", 4)), "epoch 4 [] status 2");
  EXPECT_EQ(describe().not_ready_reason.find("Denied"), std::string::npos);
}

TEST_F(StreamsTest, TheFirstAssignmentWaitsForMoreMembers) {
  settings.initial_rebalance_delay = std::chrono::seconds(3);
  world.catalog.set_settings(settings);
  for (const char* member : {"a", "b"}) EXPECT_EQ(told(joining(member)), "epoch 1 [] status 5");
  EXPECT_EQ(describe().state, GroupState::kAssigning);
  pass(3);
  EXPECT_EQ(told(staying("a", 1)), "epoch 3 [0]");
  EXPECT_EQ(told(staying("b", 1)), "epoch 3 [1]");
}

TEST_F(StreamsTest, ATaskMovesOnlyAfterItsOwnerHasGivenItUp) {
  begin_revocation();
  world.restart();
  EXPECT_EQ(told(staying("a", 2)), "epoch 2");
  EXPECT_EQ(told(owning("a", 2, {0, 1})), "epoch 2 [0]") << "it may have missed the response";
  EXPECT_EQ(told(staying("b", 3)), "epoch 3");
  EXPECT_EQ(call(staying("b", 3)).heartbeat_interval_ms, kWaitingHeartbeat.count());
  EXPECT_EQ(describe().state, GroupState::kReconciling);
  finish_revocation();
  EXPECT_EQ(describe().state, GroupState::kStable);
  EXPECT_EQ(call(staying("b", 3)).heartbeat_interval_ms, settings.heartbeat_interval.count());

  settings.standby_replicas = 1;
  world.catalog.set_settings(settings);
  EXPECT_EQ(told(staying("a", 3)), "epoch 4 [0 s1]");
}

TEST_F(StreamsTest, AStaticMemberReturnsToItsTasksWithoutARebalance) {
  const auto of_pod = [](Beat beat, const char* process = "disk") {
    beat.instance_id = "pod";
    if (beat.member_epoch == kJoinEpoch) beat.process_id = process;
    return beat;
  };
  EXPECT_EQ(told(of_pod(joining("a"))), "epoch 2 [0 1]");
  EXPECT_EQ(told(of_pod(joining("b"))), "UNRELEASED_INSTANCE_ID");
  EXPECT_EQ(told(of_pod(staying("a", kStaticLeaveEpoch))), "epoch -2");
  world.restart();
  EXPECT_EQ(describe().members.at(0).member_epoch, kStaticLeaveEpoch);
  EXPECT_EQ(told(of_pod(staying("a", 2))), "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(told(of_pod(joining("b"))), "epoch 2 [0 1]");
  EXPECT_EQ(told(of_pod(staying("a", 2))), "FENCED_INSTANCE_ID");
  // With another state directory, its copies may meet others in one process.
  call(of_pod(staying("b", kStaticLeaveEpoch)));
  EXPECT_EQ(told(of_pod(joining("c"), "new disk")), "epoch 3 [0 1]");
  call(of_pod(staying("c", kStaticLeaveEpoch)));
  Beat changed = of_pod(joining("d"));
  changed.topology.value().subtopologies["0"].changelogs.clear();
  EXPECT_EQ(told(changed), "epoch 4 [0 1]");
  call(of_pod(staying("d", kStaticLeaveEpoch)));
  pass(46);
  EXPECT_TRUE(describe().members.empty());
}

TEST_F(StreamsTest, AStaticMemberWithOtherTagsOrANewTopologyStartsAfresh) {
  const auto of_pod = [](Beat beat) {
    beat.instance_id = "pod";
    if (beat.member_epoch == kJoinEpoch) beat.process_id = "disk";
    return beat;
  };
  EXPECT_EQ(told(of_pod(joining("a"))), "epoch 2 [0 1]");
  call(of_pod(staying("a", kStaticLeaveEpoch)));
  Beat tagged = of_pod(joining("b"));
  tagged.tags.emplace().emplace("zone", "east");
  EXPECT_EQ(told(tagged), "epoch 3 [0 1]");
  call(of_pod(staying("b", kStaticLeaveEpoch)));
  call(joining("x"));
  Beat last = staying("x", kLeaveEpoch);
  last.shutdown_application = true;
  call(last);
  Beat changed = of_pod(joining("c"));
  changed.topology.value().subtopologies["0"].changelogs.clear();
  EXPECT_EQ(told(changed), "epoch 6 [0 1]");
}

TEST_F(StreamsTest, MembersThatHoldOnOrFallSilentAreRemoved) {
  begin_revocation();
  pass(19);
  EXPECT_EQ(told(staying("a", 2)), "epoch 2");
  pass(1);
  EXPECT_EQ(told(staying("a", 2)), "UNKNOWN_MEMBER_ID");
  EXPECT_EQ(told(staying("b", 3)), "epoch 4 [0 1]");
  world.advance(settings.session_timeout);
  EXPECT_EQ(describe().state, GroupState::kEmpty);
}

TEST_F(StreamsTest, ThePreviousEpochIsValidOnlyWithTheMembersOwnTasks) {
  begin_revocation();
  finish_revocation();
  EXPECT_EQ(told(owning("a", 2, {0})), "epoch 3");
  EXPECT_EQ(told(owning("b", 3, {})), "epoch 3 [1]");
  for (const Beat& beat :
       {staying("a", 2), owning("a", 2, {0, 1}), owning("a", 1, {0}), owning("a", 4, {0})}) {
    expect_refused(beat, ErrorCode::kFencedMemberEpoch, [](Beat&) {});
  }
  EXPECT_EQ(told(joining("a")), "epoch 3 [0]");
}

TEST_F(StreamsTest, AResponseWaitsForItsRecords) {
  world.commits_at_once = false;
  const Token token = world.send(joining("a"));
  world.commit_next();  // the empty group
  EXPECT_FALSE(world.answered(token));
  world.fail_next(ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(world.get<StreamsHeartbeatAnswer>(token).error, ErrorCode::kNotCoordinator);
  EXPECT_EQ(describe().state, GroupState::kEmpty);
}

TEST_F(StreamsTest, AnOldEpochCommitsOnlyForTasksThatItHasOwnedSince) {
  begin_revocation();
  finish_revocation();
  world.restart_compacted();
  const auto commit = [&](const char* member, int32_t epoch, int32_t partition,
                          bool is_transactional = false) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.member_id = member;
    command.generation = epoch;
    command.is_v9_or_later = !is_transactional;  // TxnOffsetCommit before version 6
    command.topics = {{"in", {{partition, 1, -1, ""}}}};
    if (is_transactional) command.transaction.emplace();
    return world.commit_error(world.commit_offsets(std::move(command)));
  };
  EXPECT_EQ(commit("a", 2, 0), ErrorCode::kNone);
  EXPECT_EQ(commit("b", 3, 1), ErrorCode::kNone);
  EXPECT_EQ(commit("a", 2, 1), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit("a", 2, 1, true), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(commit("b", 2, 1), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit("a", 4, 0), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(commit("c", 3, 0), ErrorCode::kUnknownMemberId);
}

TEST_F(StreamsTest, AnExpiredMemberStillFetchesOffsets) {
  const auto fetch = [&](int32_t epoch) {
    return world.get<FetchOffsetsAnswer>(world.fetch_offsets({"g", {}, false, "a", epoch})).error;
  };
  EXPECT_EQ(told(joining("a")), "epoch 2 [0 1]");
  EXPECT_EQ(fetch(1), ErrorCode::kStaleMemberEpoch);
  pass(60);
  EXPECT_EQ(told(staying("a", 2)), "UNKNOWN_MEMBER_ID");
  EXPECT_EQ(fetch(2), ErrorCode::kNone);
}

TEST_F(StreamsTest, AShutdownReachesEveryMemberUntilTheGroupIsEmpty) {
  begin_revocation();
  Beat fatal = staying("a", kLeaveEpoch);
  fatal.shutdown_application = true;
  EXPECT_EQ(told(fatal), "epoch -1");
  EXPECT_EQ(told(staying("b", 3)), "epoch 4 [0 1] status 4");
  call(staying("b", kLeaveEpoch));
  EXPECT_EQ(told(joining("a")), "epoch 6 [0 1]");
}

TEST_F(StreamsTest, EndpointsAreSentWhenTheyDifferFromTheMembers) {
  begin_revocation();
  Beat beat = staying("b", 3);
  const UserEndpoint at{"host", 80};
  beat.endpoint = at;
  beat.endpoint_epoch = call(beat).endpoint_epoch;
  world.restart();
  EXPECT_EQ(call(beat).endpoints, nullptr);
  finish_revocation();
  const auto endpoints = call(beat).endpoints;
  ASSERT_NE(endpoints, nullptr);
  EXPECT_EQ(endpoints->at(at).active, (EndpointPartitions::ByTopic{{"in", {1}}}));
  call(staying("b", kLeaveEpoch));
  EXPECT_TRUE(call(staying("a", 3)).endpoints->empty());
}

TEST_F(StreamsTest, AnEmptyGroupChangesItsProtocolAndKeepsItsOffsets) {
  const auto expect_type = [&](GroupType type) {
    world.restart_compacted();
    EXPECT_EQ(world.get<ListGroupsAnswer>(world.list_groups({})).groups.at(0).type, type);
    EXPECT_EQ(world.committed_offset(), 7);
  };
  world.commit_one(7);
  world.stable({GroupWorld::consumer("c")});
  EXPECT_EQ(told(joining("a")), "GROUP_ID_NOT_FOUND");
  pass(11);
  EXPECT_EQ(call(joining("a")).error, ErrorCode::kNone);
  expect_type(GroupType::kStreams);
  EXPECT_EQ(world.get<JoinAnswer>(world.enter(GroupWorld::consumer("c"))).error,
            ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(world.call(ConsumerWorld::joining("c", {"in"})).error, ErrorCode::kGroupIdNotFound);
  call(staying("a", kLeaveEpoch));
  world.stable({GroupWorld::consumer("c")});
  expect_type(GroupType::kClassic);
}

TEST_F(StreamsTest, OnlyAnEmptyGroupIsDeletedAndItLeavesNoRecord) {
  const auto remove = [&] {
    return world.get<DeleteGroupsAnswer>(world.delete_groups({{"g"}})).groups.at(0).error;
  };
  call(joining("a"));
  EXPECT_EQ(remove(), ErrorCode::kNonEmptyGroup);
  call(staying("a", kLeaveEpoch));
  world.commit_one(7);
  EXPECT_EQ(remove(), ErrorCode::kNone);
  world.restart_compacted();
  EXPECT_EQ(describe().error, ErrorCode::kGroupIdNotFound);
  for (const LogRecord& record : world.log()) EXPECT_FALSE(record.value.has_value());
}

}  // namespace
}  // namespace barnabas::group
