// Every check is given a history that breaks it, and must say so; and what comes close must pass.

#include "broker/group/testing/group_checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "broker/group/state/group_records.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

// Group "g" and its offset in t-0, all that these histories speak of.
LogRecord offset_is(std::optional<int64_t> offset) {
  OffsetChange change;
  change.topic = "t";
  if (offset.has_value()) change.value.emplace().offset = *offset;
  return offset_record("g", change);
}

HeartbeatCommand heartbeat(int32_t generation) { return {"g", generation, "a", std::nullopt}; }

JoinCommand join() {
  JoinCommand command;
  command.group = "g";
  return command;
}

SyncCommand sync(int32_t generation) {
  SyncCommand command;
  command.group = "g";
  command.generation = generation;
  command.member_id = "a";
  return command;
}

CommitOffsetsCommand commit(int64_t offset, int32_t generation = -1) {
  CommitOffsetsCommand command;
  command.group = "g";
  command.generation = generation;
  command.topics = {{"t", {{0, offset, -1, ""}}}};
  return command;
}

JoinAnswer joined(int32_t generation, const std::string& member, const std::string& leader) {
  JoinAnswer answer;
  answer.generation = generation;
  answer.member_id = member;
  answer.leader = leader;
  return answer;
}

SyncAnswer assigned(const std::string& assignment) {
  SyncAnswer answer;
  answer.assignment = assignment;
  return answer;
}

CommitOffsetsAnswer committed() { return {{{"t", {{0, ErrorCode::kNone}}}}}; }

FetchOffsetsAnswer fetched(int64_t offset) {
  return {ErrorCode::kNone, {{"t", {{0, offset, -1, "", ErrorCode::kNone}}}}};
}

class GroupCheckerTest : public ::testing::Test {
 protected:
  template <class Command>
  Token ask(const Command& command) {
    checker_.sent(++last_token_, command);
    return last_token_;
  }
  void answer(Token token, const Result& result) { world_.on_answer(token, result); }
  template <class Command>
  void ask_and_answer(const Command& command, const Result& result) {
    answer(ask(command), result);
  }
  // The log gets a record of which the shard knows nothing.
  void log(LogRecord record) {
    Effects effects;
    effects.appends.push_back({1, world_.now().wall, {std::move(record)}});
    world_.carry_out(std::move(effects));
  }
  void log_assignment(int32_t generation, const std::string& assignment) {
    StoredGroup group;
    group.generation = generation;
    StoredMember& member = group.members.emplace_back();
    member.member_id = "a";
    member.assignment = assignment;
    log(group_record("g", group));
  }
  void expect_sound() { EXPECT_THAT(checker_.violations(), IsEmpty()); }
  void expect(const std::string& what) {
    EXPECT_THAT(checker_.violations(), Contains(HasSubstr(what)));
  }

  GroupWorld world_;
  GroupChecker checker_{world_, seconds(1)};
  Token last_token_ = 0;
};

TEST_F(GroupCheckerTest, S26_SeesAnOffsetThatIsAcknowledgedBeforeItIsCommitted) {
  log(offset_is(5));
  ask_and_answer(commit(5), committed());
  expect_sound();
  ask_and_answer(commit(6), committed());
  expect("offset 6 of g is acknowledged before it is committed");
}

TEST_F(GroupCheckerTest, S26_SeesAnAssignmentThatIsToldBeforeItIsCommitted) {
  log_assignment(1, "t-0");
  ask_and_answer(sync(1), assigned("t-0"));
  expect_sound();
  ask_and_answer(sync(1), assigned("t-1"));
  expect("member a is told an assignment of generation 1 that is not committed");
}

TEST_F(GroupCheckerTest, S26_SeesADeletionThatIsNotCommitted) {
  const DeleteOffsetsCommand command{"g", {{"t", {0}}}};
  const DeleteOffsetsAnswer deleted{ErrorCode::kNone, {{"t", {{0, ErrorCode::kNone}}}}};
  log(offset_is(5));
  log(offset_is(std::nullopt));
  ask_and_answer(command, deleted);
  expect_sound();
  log(offset_is(6));
  ask_and_answer(command, deleted);
  expect("the offset of g t-0 is said to be deleted and is in the log");
}

TEST_F(GroupCheckerTest, SeesAReadOfAnotherOffsetThanTheLastCommitted) {
  const FetchOffsetsCommand command{"g", std::nullopt, false};
  ask_and_answer(command, fetched(-1));
  log(offset_is(5));
  ask_and_answer(command, fetched(5));
  expect_sound();
  log(offset_is(6));
  ask_and_answer(command, fetched(5));
  expect("offset 5 is read of g t-0, and 6 is committed");
}

TEST_F(GroupCheckerTest, SeesAGenerationThatGoesBack) {
  ask_and_answer(join(), joined(2, "a", "a"));
  ask_and_answer(join(), joined(3, "a", "a"));
  expect_sound();
  ask_and_answer(join(), joined(2, "b", "a"));
  expect("generation 2 of g is told after 3");
}

TEST_F(GroupCheckerTest, SeesTwoLeadersOfOneGeneration) {
  ask_and_answer(join(), joined(2, "a", "a"));
  ask_and_answer(join(), joined(2, "b", "a"));
  expect_sound();
  ask_and_answer(join(), joined(2, "b", "b"));
  expect("generation 2 of g has two leaders, a and b");
}

TEST_F(GroupCheckerTest, SeesWhatPassesInAGenerationThatIsOver) {
  log(offset_is(5));
  log_assignment(1, "t-0");
  const Token under_way = ask(heartbeat(1));
  ask_and_answer(join(), joined(2, "a", "a"));
  answer(under_way, HeartbeatAnswer());
  ask_and_answer(heartbeat(1), HeartbeatAnswer{ErrorCode::kIllegalGeneration});
  expect_sound();
  ask_and_answer(heartbeat(1), HeartbeatAnswer());
  expect("a heartbeat in generation 1 of g passes though 2 was known");
  ask_and_answer(sync(1), assigned("t-0"));
  expect("a sync in generation 1 of g passes though 2 was known");
  ask_and_answer(commit(5, /*generation=*/1), committed());
  expect("a commit in generation 1 of g passes though 2 was known");
}

TEST_F(GroupCheckerTest, SeesAJoinThatIsNotAnsweredInTime) {
  ask(join());
  world_.advance(seconds(1));
  checker_.look();
  expect_sound();
  world_.advance(seconds(1));
  checker_.look();
  expect("is not answered in time");
}

TEST_F(GroupCheckerTest, SeesARequestThatWaitsForNothing) {
  ask(join());  // for the other members
  checker_.check_when_committed();
  expect_sound();
  ask(heartbeat(1));
  checker_.check_when_committed();
  expect("a request waits though everything is committed");
}

TEST_F(GroupCheckerTest, SeesAShardThatForgetsWhatIsInTheLog) {
  log(offset_is(5));
  checker_.check_when_committed();
  expect("a load would also give: offset g t-0 5");
}

TEST_F(GroupCheckerTest, SeesAShardThatKeepsWhatIsNoLongerInTheLog) {
  world_.commit_one(5);
  checker_.check_when_committed();
  expect_sound();
  log(offset_is(std::nullopt));
  checker_.check_when_committed();
  expect("a load would not give: offset g t-0 5");
}

TEST_F(GroupCheckerTest, SeesARecordThatNobodyCanRead) {
  log({"x", std::nullopt});
  expect("a record cannot be read");
  EXPECT_THAT(world_.violations(), IsEmpty());
  world_.restart();
  EXPECT_THAT(world_.violations(), testing::SizeIs(1)) << "the next coordinator cannot, either";
}

TEST(GroupWorld, SeesAnAnswerThatNobodyAskedFor) {
  GroupWorld world;
  const Token asked = world.heartbeat(heartbeat(1));
  EXPECT_THAT(world.violations(), IsEmpty());
  Effects again;
  again.answers.push_back({asked, HeartbeatAnswer()});
  world.carry_out(std::move(again));
  EXPECT_THAT(world.violations(), Contains(HasSubstr("is answered and not open")));
}

TEST(GroupWorld, SeesAnAnswerOfAnotherKindThanExpected) {
  GroupWorld world;
  const Token asked = world.heartbeat(heartbeat(1));
  world.get<HeartbeatAnswer>(asked);
  EXPECT_THAT(world.violations(), IsEmpty());
  world.get<JoinAnswer>(asked);
  EXPECT_THAT(world.violations(), Contains(HasSubstr("has no such answer")));
}

}  // namespace
}  // namespace barnabas::group
