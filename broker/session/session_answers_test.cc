// What a session says of itself, and what it makes of each answer of a controller, the unpleasant
// ones too. Its way through the day is in session_test.cc.

#include <gtest/gtest.h>

#include <string>

#include "broker/testing/session_port.h"

namespace barnabas::broker {
namespace {

using kafka::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing_support::SessionPort;
using Message = proto::BrokerMessage;

const Uuid kTopicId = *Uuid::parse("AAAAAAAAAAAAAAAAAAAAAw");

class SessionAnswers : public SessionPort {
 protected:
  static proto::ControllerMessage heartbeat_answer(ErrorCode error) {
    proto::ControllerMessage out;
    out.mutable_heartbeat()->mutable_error()->set_code(static_cast<int>(error));
    return out;
  }
  void kill(int id) { simulation_.kill(controller(id).name()); }
};

// ---- Registering ----

TEST_F(SessionAnswers, S10_ARegistrationSaysWhoseDirectoriesTheseAreAndHowTheyWereLeft) {
  options_.rack = "tower";
  const Uuid second = Uuid::make(*random_);
  options_.directories = [second, add_id = options_.directories](proto::Register& out) {
    add_id(out);
    out.add_directories(second.bytes());
    out.set_last_epoch(41);
    out.set_clean_stop(true);
  };
  options_.software = "barnabas 1";
  start_and_catch_up(1);
  const proto::Register& said = active().last(Message::kRegister)->register_();
  EXPECT_EQ(said.incarnation(), options_.incarnation.bytes());
  EXPECT_EQ(said.rack(), "tower");
  ASSERT_EQ(said.directories_size(), 2);
  EXPECT_EQ(said.directories(1), second.bytes());
  EXPECT_EQ(said.last_epoch(), 41);
  EXPECT_TRUE(said.clean_stop());
  EXPECT_EQ(said.software(), "barnabas 1");
  EXPECT_EQ(said.features().at("metadata.version").max(), 10);
}

TEST_F(SessionAnswers, S10_AnEpochThatCannotBeKeptIsNotServed) {
  events_.cannot_keep_epoch = absl::InternalError("the disk is gone");
  start(1);
  ASSERT_TRUE(until([&] { return events_.has("refused: the disk is gone"); }));
  pass(seconds(1));
  EXPECT_FALSE(events_.has("caught up"));
  EXPECT_EQ(active().count(Message::kFollow), 0u);
  EXPECT_EQ(active().count(Message::kHeartbeat), 0u);
}

TEST_F(SessionAnswers, S8_CaughtUpIsWhoHasReachedItsOwnRegistration) {
  quorum_.commit_topic("board", kTopicId);
  quorum_.commit_topic("castle", Uuid::make(*random_));
  start_and_catch_up(1);
  EXPECT_EQ(events_.indexes, (std::vector<int64_t>{1, 2, 3}));
  EXPECT_EQ(events_.reached_own, (std::vector<bool>{false, false, true}));
  quorum_.commit_topic("later", Uuid::make(*random_));
  active().say_committed(quorum_.log.back());
  pass(milliseconds(50));
  EXPECT_EQ(events_.times("caught up"), 1);
  EXPECT_EQ(events_.times("registered castle 3"), 1);
}

TEST_F(SessionAnswers, ARefusalThatMayPassIsBorneAndTheNextAttemptServes) {
  controller(1).refuse_with = ErrorCode::kDuplicateBrokerRegistration;
  start(1);
  pass(milliseconds(500));
  EXPECT_GT(active().count(Message::kRegister), 1u);
  EXPECT_TRUE(events_.log.empty());
  controller(1).refuse_with.reset();
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }));
}

TEST_F(SessionAnswers, TheIdOfAnotherClusterIsFinal) {
  controller(1).refuse_with = ErrorCode::kInconsistentClusterId;
  start(1);
  ASSERT_TRUE(until([&] { return !events_.log.empty(); }));
  EXPECT_NE(events_.log[0].find("INCONSISTENT_CLUSTER_ID 104"), std::string::npos)
      << events_.log[0];
}

TEST_F(SessionAnswers, S12_ABrokerAttachedAsAnotherIncarnationStops) {
  start_and_catch_up(1);
  kill(1);
  quorum_.epoch += 5;
  quorum_.active = 2;
  ASSERT_TRUE(until([&] { return events_.log.back().find("refused") == 0; }));
  EXPECT_NE(events_.log.back().find("this incarnation was replaced"), std::string::npos);
}

TEST_F(SessionAnswers, S12_ABrokerWithAnUnknownIncarnationStops) {
  start_and_catch_up(1);
  active().answers_heartbeats = false;
  active().say(heartbeat_answer(ErrorCode::kStaleBrokerEpoch));
  ASSERT_TRUE(until([&] { return events_.log.back().find("refused") == 0; }, milliseconds(100)));
  EXPECT_NE(events_.log.back().find("no longer knows this incarnation"), std::string::npos);
}

// ---- Finding the active controller ----

TEST_F(SessionAnswers, ControllersThatItLearnedOfInAnEarlierLifeAreTried) {
  options_.learned_controllers = {controller(3).endpoint()};
  options_.controllers.pop_back();
  start(3);
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }, milliseconds(100)));
}

// Data that was brought here from another cluster remembers the controllers of that one.
TEST_F(SessionAnswers, ThoseThatTheFileNamesAreHeardBeforeThoseThatTheDataRemembers) {
  options_.controllers = {controller(1).endpoint()};
  options_.learned_controllers = {controller(2).endpoint()};
  controller(1).refuse_finally = true;
  simulation_.pause("controller-1");
  start(2);
  pass(milliseconds(500));
  EXPECT_TRUE(events_.log.empty());
  simulation_.resume("controller-1");
  ASSERT_TRUE(until([&] { return !events_.log.empty(); }));
  EXPECT_EQ(events_.log[0].find("refused"), 0u) << events_.log[0];
  EXPECT_EQ(controller(2).count(Message::kRegister), 0u);
}

TEST_F(SessionAnswers, WhereThoseOfTheFileAreSilentTheRememberedAreAskedSoon) {
  options_.controllers = {controller(1).endpoint()};
  options_.learned_controllers = {controller(2).endpoint(), controller(3).endpoint()};
  simulation_.pause("controller-1");
  start(3);
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }, milliseconds(1200)));
}

TEST_F(SessionAnswers, WhereNobodyIsAnyMoreTheRememberedAreAskedAtOnce) {
  options_.controllers = {controller(1).endpoint()};
  options_.learned_controllers = {controller(2).endpoint()};
  kill(1);
  start(2);
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }, milliseconds(100)));
}

TEST_F(SessionAnswers, AHintLeadsToAControllerThatNobodyNamed) {
  options_.controllers.pop_back();  // the third
  for (int id : {1, 2}) controller(id).hint = controller(3).endpoint();
  start(3);
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }, milliseconds(200)));
}

TEST_F(SessionAnswers, ToldOnceOfWhatHasNotChangedAndNotForgottenByThoseWhoDoNotTell) {
  start_and_catch_up(1);
  proto::ControllerMessage telling;
  telling.mutable_heartbeat()->add_controllers(to_string(controller(1).endpoint()));
  telling.mutable_heartbeat()->add_controllers("no address");
  for (int i = 0; i < 3; ++i) {
    active().say(telling);
    pass(milliseconds(20));
  }
  EXPECT_EQ(events_.times("told"), 1);
  EXPECT_EQ(events_.told, std::vector<Endpoint>{controller(1).endpoint()});
  active().say(heartbeat_answer(ErrorCode::kNone));  // tells nobody
  pass(milliseconds(20));
  EXPECT_EQ(events_.times("told"), 1);
}

TEST_F(SessionAnswers, ARegistrationThatIsNeverAnsweredIsGivenUpForAnotherLink) {
  controller(1).answers_registration = false;
  start(1);
  pass(seconds(1));
  EXPECT_EQ(active().count(Message::kRegister), 1u);
  controller(1).answers_registration = true;
  EXPECT_TRUE(until([&] { return events_.has("caught up"); }, seconds(6)));
  EXPECT_EQ(active().count(Message::kRegister), 2u);
}

// Each of these answers says it; who says it is left for whoever is active.
TEST_F(SessionAnswers, WhoIsNoLongerActiveIsLeftWhateverItWasAsked) {
  const auto error = static_cast<int>(ErrorCode::kNotController);
  std::vector<proto::ControllerMessage> answers(5);
  answers[0].mutable_not_active();
  answers[1].mutable_heartbeat()->mutable_error()->set_code(error);
  answers[2].mutable_alter_partitions()->mutable_error()->set_code(error);
  answers[3].mutable_allocate_producer_ids()->mutable_error()->set_code(error);
  answers[4].mutable_admin()->mutable_answer()->mutable_error()->set_code(error);
  start_and_catch_up(1);
  int at = 1;
  for (const proto::ControllerMessage& answer : answers) {
    const int next = at == 1 ? 2 : 1;
    controller(next).got().clear();
    active().say(answer);
    quorum_.active = next;
    EXPECT_TRUE(until_had(Message::kFollow, 1, milliseconds(300))) << answer.DebugString();
    at = next;
  }
}

// ---- The metadata stream ----

TEST_F(SessionAnswers, ASnapshotThatCannotBeTakenEndsTheStreamAndTheNextOneServes) {
  metadata::Image image;
  proto::Decision decision;
  decision.add_records()->mutable_topic()->set_name("castle");
  decision.mutable_records(0)->mutable_topic()->set_id(kTopicId.bytes());
  image.apply(LogIndex{9}, decision);
  const std::string bytes = image.to_proto().SerializeAsString();
  const auto chunk = [](int64_t index, const std::string& text, bool last) {
    proto::ControllerMessage out;
    out.mutable_image_chunk()->set_index(index);
    out.mutable_image_chunk()->set_bytes(text);
    out.mutable_image_chunk()->set_last(last);
    return out;
  };
  proto::ControllerMessage committed;
  committed.mutable_committed()->set_index(10);
  const std::vector<std::vector<proto::ControllerMessage>> streams = {
      {chunk(9, bytes.substr(0, 5), false), chunk(11, bytes.substr(5), true)},  // mixed
      {chunk(9, "\xff\xff\xff", true)},                                         // damaged
      {chunk(12, bytes, true)},                                                 // of another index
      {chunk(9, bytes.substr(0, 5), false), committed},  // a decision in the middle
  };
  start_and_catch_up(1);
  int at = 1;
  for (const auto& stream : streams) {
    const int next = at == 1 ? 2 : 1;
    controller(next).got().clear();
    for (const proto::ControllerMessage& message : stream) active().say(message);
    quorum_.active = next;
    EXPECT_TRUE(until_had(Message::kFollow, 1, milliseconds(500)));
    EXPECT_EQ(events_.indexes.back(), 1) << "nothing of it was applied";
    at = next;
  }
  // What was left of half a snapshot does not stand in the way.
  active().say(chunk(9, bytes, true));
  ASSERT_TRUE(until([&] { return events_.indexes.back() == 9; }, milliseconds(100)));
  EXPECT_TRUE(events_.whole.back());
}

TEST_F(SessionAnswers, ABlankEntryMovesTheImageOn) {
  start_and_catch_up(1);
  quorum_.commit_nothing();
  active().say_committed(quorum_.log.back());
  ASSERT_TRUE(until([&] { return events_.indexes.back() == 2; }, milliseconds(100)));
  EXPECT_FALSE(events_.whole.back());
}

// The commit index is always ahead, and each is reached a second later.
TEST_F(SessionAnswers, S8_AStreamThatKeepsUpIsNotLeft) {
  start_and_catch_up(1);
  for (size_t i = 1; i <= 60; ++i) {
    quorum_.commit_nothing();
    if (i > 4) active().say_committed(quorum_.log[i - 4]);
    pass(milliseconds(250));
  }
  EXPECT_EQ(events_.indexes.back(), 57);
  EXPECT_EQ(active().count(Message::kFollow), 1u);
}

// ---- Heartbeats ----

TEST_F(SessionAnswers, AHeartbeatSaysWhichIncarnationHasAppliedWhat) {
  start_and_catch_up(1);
  ASSERT_TRUE(until([&] {
    const Message* beat = active().last(Message::kHeartbeat);
    return beat != nullptr && beat->heartbeat().applied() == 1;
  }));
  const proto::Heartbeat& beat = active().last(Message::kHeartbeat)->heartbeat();
  EXPECT_EQ(beat.epoch(), 1);
  EXPECT_FALSE(beat.ready());
}

TEST_F(SessionAnswers, S8_NoBrokerIsReadyBeforeItHasCaughtUp) {
  for (int i = 0; i < 3; ++i) quorum_.commit_nothing();
  start(1);
  session_->set_ready();
  ASSERT_TRUE(until([&] { return events_.has("unfenced"); }));
  for (const Message& message : active().got()) {
    if (!message.has_heartbeat() || !message.heartbeat().ready()) continue;
    EXPECT_GE(message.heartbeat().applied(), quorum_.epoch);
  }
}

TEST_F(SessionAnswers, ToBecomeReadyIsSaidAtOnce) {
  start_and_catch_up(1);
  pass(milliseconds(50));
  const size_t before = active().count(Message::kHeartbeat);
  session_->set_ready();
  EXPECT_TRUE(until([&] { return events_.has("unfenced"); }, milliseconds(10)));
  EXPECT_EQ(active().count(Message::kHeartbeat), before + 1);
  // Said once; the answers that follow say the same.
  pass(seconds(2));
  EXPECT_EQ(events_.times("unfenced"), 1);
}

TEST_F(SessionAnswers, WhileItWaitsToBeUnfencedItAsksMoreOften) {
  start_and_catch_up(1);
  active().keeps_fenced = true;
  session_->set_ready();
  pass(milliseconds(20));
  const size_t before = active().count(Message::kHeartbeat);
  pass(seconds(1));
  EXPECT_NEAR(static_cast<double>(active().count(Message::kHeartbeat) - before), 20, 3);
}

TEST_F(SessionAnswers, AHeartbeatThatFailedTellsNothing) {
  start_and_catch_up(1);
  pass(milliseconds(50));
  const size_t before = events_.log.size();
  active().answers_heartbeats = false;
  proto::ControllerMessage answer = heartbeat_answer(ErrorCode::kUnknownServerError);
  answer.mutable_heartbeat()->set_fenced(false);
  answer.mutable_heartbeat()->set_may_shut_down(true);
  active().say(answer);
  pass(milliseconds(20));
  EXPECT_EQ(events_.log.size(), before);
}

TEST_F(SessionAnswers, LeaveToStopIsTakenByWhoAskedForItOnly) {
  start_and_catch_up(1);
  active().answers_heartbeats = false;
  proto::ControllerMessage answer = heartbeat_answer(ErrorCode::kNone);
  answer.mutable_heartbeat()->set_may_shut_down(true);
  active().say(answer);
  pass(milliseconds(20));
  EXPECT_FALSE(events_.has("may shut down"));
  session_->want_shutdown();
  active().say(answer);
  EXPECT_TRUE(until([&] { return events_.has("may shut down"); }, milliseconds(20)));
  EXPECT_TRUE(until([&] { return active().last(Message::kHeartbeat)->heartbeat().want_shutdown(); },
                    milliseconds(20)));
}

// ---- Replicas out of service ----

TEST_F(SessionAnswers, S13_AReplicaIsOutOfServiceUntilItServesOrItsTopicGoes) {
  quorum_.commit_topic("board", kTopicId);
  start_and_catch_up(1);
  const auto offline = [&] {
    return active().last(Message::kHeartbeat)->heartbeat().offline_replicas_size();
  };
  session_->out_of_service({kTopicId, PartitionIndex{1}}, std::string(5000, 'x'));
  session_->out_of_service({kTopicId, PartitionIndex{2}}, "its log is damaged");
  ASSERT_TRUE(until([&] { return offline() == 2; }, milliseconds(20)));
  EXPECT_EQ(active().last(Message::kHeartbeat)->heartbeat().offline_replicas(0).reason().size(),
            300u);
  session_->back_in_service({kTopicId, PartitionIndex{1}});
  ASSERT_TRUE(until([&] { return offline() == 1; }, milliseconds(20)));
  proto::Decision removal;
  removal.add_records()->mutable_remove_topic()->set_id(kTopicId.bytes());
  quorum_.commit(std::move(removal));
  active().say_committed(quorum_.log.back());
  EXPECT_TRUE(until([&] { return offline() == 0; }, seconds(1)));
}

TEST_F(SessionAnswers, ReplicasThatFailTogetherShareOneHeartbeat) {
  quorum_.commit_topic("board", kTopicId);
  start_and_catch_up(1);
  const auto last = [&] { return active().last(Message::kHeartbeat)->heartbeat(); };
  int failed = 0;
  for (const int count : {10, 100}) {
    simulation_.run_for(milliseconds(10));
    const uint64_t before = last().sequence();
    for (int i = 0; i < count; ++i) {
      session_->out_of_service({kTopicId, PartitionIndex{failed++}}, "too many open files");
    }
    ASSERT_TRUE(until([&] { return last().offline_replicas_size() == failed; }, milliseconds(20)));
    EXPECT_LE(last().sequence() - before, 2U);  // a regular one may come too
  }
}

}  // namespace
}  // namespace barnabas::broker
