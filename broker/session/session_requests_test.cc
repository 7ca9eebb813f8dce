// What goes out through a session, and is sent again until it is answered: proposals of in-sync
// sets, and requests for the active controller.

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

const Uuid kRequestedTopic = *Uuid::parse("AAAAAAAAAAAAAAAAAAAAAw");

class SessionRequests : public SessionPort {
 protected:
  static partition::InSyncProposal proposal(int32_t index) {
    partition::InSyncProposal out;
    out.partition = {kRequestedTopic, PartitionIndex{index}};
    return out;
  }
  const proto::AlterPartitions& proposed() {
    return active().last(Message::kAlterPartitions)->alter_partitions();
  }
  void answer_proposals(std::initializer_list<std::pair<int32_t, ErrorCode>> lines) {
    proto::ControllerMessage out;
    out.mutable_alter_partitions()->set_correlation(proposed().correlation());
    for (const auto& [index, error] : lines) {
      proto::AlteredPartition& line = *out.mutable_alter_partitions()->add_partitions();
      line.set_topic_id(kRequestedTopic.bytes());
      line.set_index(index);
      line.mutable_error()->set_code(static_cast<int>(error));
    }
    active().say(out);
  }
  void kill(int id) { simulation_.kill(controller(id).name()); }
};

// ---- Proposals ----

TEST_F(SessionRequests, S14_AProposalCarriesAllThatTheControllerJudgesItBy) {
  start_and_catch_up(1);
  partition::InSyncProposal sent = proposal(4);
  sent.leader_epoch = LeaderEpoch{5};
  sent.partition_epoch = PartitionEpoch{6};
  sent.recovered = true;
  sent.durable = true;
  sent.in_sync = {{BrokerId{1}, BrokerEpoch{1}}, {BrokerId{2}, BrokerEpoch{7}}};
  session_->propose(sent);
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1));
  EXPECT_EQ(proposed().epoch(), 1);
  ASSERT_EQ(proposed().partitions_size(), 1);
  const proto::AlterPartition& line = proposed().partitions(0);
  EXPECT_EQ(line.topic_id(), kRequestedTopic.bytes());
  EXPECT_EQ(line.index(), 4);
  EXPECT_EQ(line.leader_epoch(), 5);
  EXPECT_EQ(line.partition_epoch(), 6);
  EXPECT_TRUE(line.recovered());
  EXPECT_TRUE(line.durable());
  ASSERT_EQ(line.in_sync_size(), 2);
  EXPECT_EQ(line.in_sync(1).broker(), 2);
  EXPECT_EQ(line.in_sync(1).epoch(), 7);
}

TEST_F(SessionRequests, S14_EachProposalIsAnsweredByItsOwnLineAndAskedAgainWithoutOne) {
  start_and_catch_up(1);
  for (int i = 0; i < 3; ++i) session_->propose(proposal(i));
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1));
  answer_proposals({{0, ErrorCode::kNone}, {2, ErrorCode::kInvalidUpdateVersion}});
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 2, milliseconds(50)));
  EXPECT_TRUE(events_.has("answered 0 0"));
  EXPECT_TRUE(events_.has("answered 2 95"));
  ASSERT_EQ(proposed().partitions_size(), 1);
  EXPECT_EQ(proposed().partitions(0).index(), 1);
  answer_proposals({{1, ErrorCode::kFencedLeaderEpoch}});
  EXPECT_TRUE(until([&] { return events_.has("answered 1 74"); }));
}

// The refusal of the first would free the proposal, and the second might still be granted.
TEST_F(SessionRequests, S14_TheSameProposalIsNotUnderWayTwice) {
  start_and_catch_up(1);
  session_->propose(proposal(1));
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1));
  session_->propose(proposal(1));
  pass(milliseconds(50));
  EXPECT_EQ(active().count(Message::kAlterPartitions), 1u);
  answer_proposals({{1, ErrorCode::kIneligibleReplica}});
  pass(milliseconds(50));
  session_->propose(proposal(1));
  EXPECT_TRUE(until_had(Message::kAlterPartitions, 2));
}

TEST_F(SessionRequests, S14_WhileNobodyIsActiveTheNewestProposalOfAPartitionWaits) {
  start_and_catch_up(1);
  partition::InSyncProposal first = proposal(0);
  first.partition_epoch = PartitionEpoch{1};
  session_->propose(first);
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1));
  kill(1);
  quorum_.active = -1;
  pass(milliseconds(500));
  for (int epoch : {2, 3}) {
    partition::InSyncProposal next = proposal(0);
    next.partition_epoch = PartitionEpoch{epoch};
    session_->propose(next);
    pass(milliseconds(20));
  }
  quorum_.active = 2;
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1));
  ASSERT_EQ(proposed().partitions_size(), 1);
  EXPECT_EQ(proposed().partitions(0).partition_epoch(), 3);
  pass(milliseconds(100));
  EXPECT_EQ(active().count(Message::kAlterPartitions), 1u);
}

// An image may end what a proposal was for while it is under way.
TEST_F(SessionRequests, S14_OfTwoProposalsUnderWayForOnePartitionTheNewerIsSentAgain) {
  start_and_catch_up(1);
  for (int32_t epoch = 1; epoch <= 2; ++epoch) {
    partition::InSyncProposal next = proposal(3);
    next.partition_epoch = PartitionEpoch{epoch};
    session_->propose(next);
    ASSERT_TRUE(until_had(Message::kAlterPartitions, static_cast<size_t>(epoch), milliseconds(50)));
  }
  simulation_.kill("controller-1");
  quorum_.active = 2;
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 1, seconds(3)));
  pass(milliseconds(50));
  EXPECT_EQ(active().count(Message::kAlterPartitions), 1u);
  ASSERT_EQ(proposed().partitions_size(), 1);
  EXPECT_EQ(proposed().partitions(0).partition_epoch(), 2);
}

TEST_F(SessionRequests, ManyProposalsTravelAThousandAtATime) {
  start_and_catch_up(1);
  for (int i = 0; i < 2500; ++i) session_->propose(proposal(i));
  ASSERT_TRUE(until_had(Message::kAlterPartitions, 3));
  EXPECT_EQ(active().count(Message::kAlterPartitions), 3u);
  EXPECT_EQ(proposed().partitions_size(), 500);
}

// ---- Requests for the controller ----

TEST_F(SessionRequests, ProducerIdsThatAreRefusedOrNeverComeAreAnError) {
  start_and_catch_up(1);
  absl::Status refused, silent;
  session_->allocate_producer_ids(
      [&](const absl::StatusOr<ProducerIdBlock>& got) { refused = got.status(); });
  ASSERT_TRUE(until_had(Message::kAllocateProducerIds, 1));
  const auto& asked = active().last(Message::kAllocateProducerIds)->allocate_producer_ids();
  EXPECT_EQ(asked.epoch(), 1);
  proto::ControllerMessage answer;
  answer.mutable_allocate_producer_ids()->set_correlation(asked.correlation());
  answer.mutable_allocate_producer_ids()->mutable_error()->set_code(
      static_cast<int>(ErrorCode::kUnknownServerError));
  active().say(answer);
  ASSERT_TRUE(until([&] { return absl::IsUnavailable(refused); }, milliseconds(50)));
  session_->allocate_producer_ids(
      [&](const absl::StatusOr<ProducerIdBlock>& got) { silent = got.status(); });
  EXPECT_TRUE(until([&] { return absl::IsDeadlineExceeded(silent); }, seconds(11)));
}

TEST_F(SessionRequests, RequestsOfDifferentClientsDoNotWaitForEachOther) {
  start_and_catch_up(1);
  for (int i = 0; i < 40; ++i) {
    proto::AdminRequest request;
    request.set_client_host("10.0.0." + std::to_string(i));
    session_->admin(std::move(request), seconds(5), [](const auto&) {});
  }
  pass(milliseconds(50));
  EXPECT_GT(active().count(Message::kAdmin), 8u);  // of 16 lanes, as hosts fall on them
}

TEST_F(SessionRequests, TheNextRequestOfAClientFollowsTheAnswerToTheOneBefore) {
  start_and_catch_up(1);
  std::vector<int> ended;
  for (int i = 0; i < 3; ++i) {
    proto::AdminRequest request;
    request.set_client_host("10.0.0.1");
    session_->admin(std::move(request), seconds(5), [&, i](const auto& answer) {
      EXPECT_TRUE(answer.ok());
      ended.push_back(i);
    });
  }
  for (size_t i = 1; i <= 3; ++i) {
    ASSERT_TRUE(until_had(Message::kAdmin, i, milliseconds(50)));
    const proto::ForwardedAdmin& asked = active().last(Message::kAdmin)->admin();
    EXPECT_EQ(asked.request().sequence(), i);
    proto::ControllerMessage answer;
    answer.mutable_admin()->set_correlation(asked.correlation());
    active().say(answer);
    active().say(answer);  // twice does no harm
    pass(milliseconds(20));
  }
  EXPECT_EQ(ended, (std::vector<int>{0, 1, 2}));
  EXPECT_EQ(active().count(Message::kAdmin), 3u);
}

// The controller would close the link, and be sent the same with the next one.
TEST_F(SessionRequests, WhatNoControllerCouldReadIsRefusedHere) {
  start_and_catch_up(1);
  for (const std::string& name : {std::string("caf\xe9"), std::string(size_t{16} << 20, 'x')}) {
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name(name);
    absl::Status answered;
    session_->admin(
        std::move(request), seconds(5),
        [&](const absl::StatusOr<proto::AdminAnswer>& answer) { answered = answer.status(); });
    EXPECT_TRUE(until([&] { return !answered.ok(); }, milliseconds(100)));
    EXPECT_TRUE(absl::IsInvalidArgument(answered)) << answered;
  }
  EXPECT_EQ(active().count(Message::kAdmin), 0);
}

TEST_F(SessionRequests, TooManyRequestsThatWaitAreRefusedAtOnce) {
  start(-1);
  int refused = 0;
  for (int i = 0; i < 10'010; ++i) {
    session_->admin(proto::AdminRequest(), seconds(5),
                    [&](const absl::StatusOr<proto::AdminAnswer>& answer) {
                      refused += absl::IsResourceExhausted(answer.status()) ? 1 : 0;
                    });
  }
  pass(milliseconds(20));
  EXPECT_EQ(refused, 10);
}

}  // namespace
}  // namespace barnabas::broker
