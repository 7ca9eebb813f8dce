// Durability, fencing and dead letters, as a member sees them.

#include <gtest/gtest.h>

#include "broker/api/share/testing/share_port.h"
#include "broker/partition/testing/change_log.h"
#include "common/sim/probes.h"
#include "kafka/messages/read_share_group_state.h"

namespace barnabas::api {
namespace {

using testing_support::ShareMember;

class ShareStateTest : public ::testing::Test {
 protected:
  kafka::ErrorCode read_state(testing_support::RawClient& client, int32_t epoch) {
    kafka::ReadShareGroupStateRequest request;
    request.group_id = "workers";
    request.topics.emplace_back().topic_id = port.jobs;
    request.topics[0].partitions.emplace_back().leader_epoch = epoch;
    const auto answer = port.call<kafka::ReadShareGroupStateResponse>(client, request, 0);
    return static_cast<kafka::ErrorCode>(answer.body.results.at(0).partitions.at(0).error_code);
  }
  // As a new leader that this broker has not heard of.
  void read_as_leader(int32_t epoch) {
    ASSERT_EQ(read_state(*port.connect(), epoch), kafka::ErrorCode::kNone);
  }
  std::string fetch_from_deposed_leader() {
    EXPECT_EQ(one.fetch(), "");
    port.produce(1);
    read_as_leader(2);
    port.simulation.run_for(share::PartitionRunner::kTakeover);
    return one.fetch();
  }
  void wait_a_while() { port.simulation.run_for(std::chrono::seconds(3)); }

  testing_support::SharePort port;
  ShareMember one{port, "one"};
};

TEST_F(ShareStateTest, NewLeaderKeepsAcknowledgementsAndDropsLocks) {
  port.produce(6);
  ASSERT_EQ(one.fetch(), "0-5#1");
  ASSERT_EQ(one.acknowledge({{1, 4, {1, 2, 3, 1}}}), "NONE");
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  port.lead(port.job(0), 1);
  EXPECT_EQ(one.acknowledge({{0, 0, {1}}}), "INVALID_RECORD_STATE");
  EXPECT_EQ(one.fetch(), "0-0#1 2-2#2 5-5#1");
}

TEST_F(ShareStateTest, AcknowledgementFailsWithoutACoordinatorAndIsStoredLater) {
  port.produce(2);
  ASSERT_EQ(one.fetch(), "0-1#1");
  port.lead({port.state_topic, PartitionIndex{0}}, -1);
  EXPECT_EQ(one.acknowledge({{0, 1, {1}}}), "COORDINATOR_NOT_AVAILABLE");
  port.produce(1);
  EXPECT_EQ(one.fetch(), "");
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  EXPECT_EQ(one.fetch(), "2-2#1");
  EXPECT_EQ(port.summary().start_offset, Offset{2});
}

TEST_F(ShareStateTest, RetryAfterATimeoutIsConfirmedOnceItIsStored) {
  port.produce(3);
  ASSERT_EQ(one.fetch(), "0-2#1");
  port.lead({port.state_topic, PartitionIndex{0}}, -1);
  ASSERT_EQ(one.acknowledge({{0, 2, {1, 2, 1}}}), "COORDINATOR_NOT_AVAILABLE");
  EXPECT_EQ(one.acknowledge({{0, 2, {1, 2, 1}}}), "COORDINATOR_NOT_AVAILABLE");
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  EXPECT_EQ(one.acknowledge({{0, 2, {1}}}), "INVALID_RECORD_STATE");
  EXPECT_EQ(one.acknowledge({{0, 2, {1, 2, 1}}}), "NONE");
  EXPECT_EQ(port.summary().start_offset, Offset{1});
  EXPECT_EQ(one.fetch(), "1-1#2");
}

// franz-go merges a retry with the acknowledgements made since, and leaves out expired ones.
TEST_F(ShareStateTest, RetryMayAddAndOmitAcknowledgements) {
  port.produce(3);
  ASSERT_EQ(one.fetch(), "0-2#1");
  port.lead({port.state_topic, PartitionIndex{0}}, -1);
  ASSERT_EQ(one.acknowledge({{0, 1, {1}}}), "COORDINATOR_NOT_AVAILABLE");
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  EXPECT_EQ(one.acknowledge({{1, 2, {1}}}), "NONE");
  EXPECT_EQ(port.summary().start_offset, Offset{3});
}

TEST_F(ShareStateTest, RetryDoesNotRenewALockThatIsGone) {
  port.produce(2);
  ASSERT_EQ(one.fetch(), "0-1#1");
  port.lead({port.state_topic, PartitionIndex{0}}, -1);
  const auto accept_and_renew = [&] { return one.acknowledge({{0, 1, {1, 4}}}, /*renews=*/true); };
  ASSERT_EQ(accept_and_renew(), "COORDINATOR_NOT_AVAILABLE");
  ASSERT_EQ(accept_and_renew(), "COORDINATOR_NOT_AVAILABLE");
  ASSERT_EQ(one.acknowledge({{1, 1, {2}}}), "COORDINATOR_NOT_AVAILABLE");
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  EXPECT_EQ(accept_and_renew(), "INVALID_RECORD_STATE");
}

TEST_F(ShareStateTest, RetryIsRefusedIfTheChangeWasDropped) {
  port.produce(1);
  ASSERT_EQ(one.fetch(), "0-0#1");
  port.lead({port.state_topic, PartitionIndex{0}}, -1);
  ASSERT_EQ(one.acknowledge({{0, 0, {1}}}), "COORDINATOR_NOT_AVAILABLE");
  port.lead(port.job(0), 1);
  port.lead({port.state_topic, PartitionIndex{0}}, 1);
  EXPECT_EQ(one.acknowledge({{0, 0, {1}}}), "INVALID_RECORD_STATE");
}

TEST_F(ShareStateTest, DeposedLeaderConfirmsNothing) {
  port.produce(1);
  ASSERT_EQ(one.fetch(), "0-0#1");
  read_as_leader(2);
  EXPECT_EQ(one.acknowledge({{0, 0, {1}}}), "NOT_LEADER_OR_FOLLOWER");
}

TEST_F(ShareStateTest, ClientOnASecuredListenerCannotFenceTheLeader) {
  const Endpoint secured{"127.0.0.1", 9093};
  ASSERT_TRUE(port.server.listen("SSL", secured, false, SecurityProtocol::kSsl).ok());
  testing_support::RawClient client(port.client_transport, port.client, secured);
  ASSERT_TRUE(port.until([&] { return client.open; }));
  EXPECT_EQ(read_state(client, 2), kafka::ErrorCode::kClusterAuthorizationFailed);
  port.produce(1);
  EXPECT_EQ(one.fetch(), "0-0#1");
}

TEST_F(ShareStateTest, DeposedLeaderDeliversNothing) {
  EXPECT_EQ(fetch_from_deposed_leader(), "NOT_LEADER_OR_FOLLOWER");
}

TEST_F(ShareStateTest, DeposedLeaderWouldDeliverWithoutTheLease) {
  const Planted bug("share: a leader delivers without a lease");
  EXPECT_EQ(fetch_from_deposed_leader(), "0-0#1");
}

TEST_F(ShareStateTest, FetchWithoutWaitingGetsRecordsFromAnIdlePartition) {
  EXPECT_EQ(one.fetch(), "");
  port.produce(1);
  wait_a_while();
  auto request = one.request<kafka::ShareFetchRequest>();
  request.max_wait_ms = 0;
  EXPECT_EQ(ShareMember::describe(one.send(request)), "0-0#1");
}

TEST_F(ShareStateTest, NewSessionSeesAReset) {
  port.produce(4);
  ASSERT_EQ(one.fetch(), "0-3#1");
  ASSERT_EQ(one.acknowledge({{0, 3, {1}}}), "NONE");
  std::vector<kafka::ErrorCode> errors;
  port.broker.post([&] {
    port.services.share_states->reset("workers",
                                      {{port.job(0), Offset{2}}, {port.job(9), Offset{0}}},
                                      port.broker, [&](auto all) { errors = std::move(all); });
  });
  ASSERT_TRUE(port.until([&] { return !errors.empty(); }));
  EXPECT_EQ(errors,
            (std::vector{kafka::ErrorCode::kNone, kafka::ErrorCode::kUnknownTopicOrPartition}));
  EXPECT_EQ(ShareMember(port, "two").fetch(), "2-3#1");
}

TEST_F(ShareStateTest, RecordsThatReplaceATruncatedTailAreDelivered) {
  const auto replica = port.partitions.find(port.job(0));
  // An unclean election: the log loses the offsets from 4 on, and then grows past its old end.
  const auto lose_tail = [&] {
    port.lead(port.job(0), -1);
    partition::truncate_log(*replica, Offset{4});
    proto::PartitionChange change;
    change.set_lineage(port.session.image.partition(port.job(0))->lineage.value() + 1);
    port.change_partition(port.job(0), change);
    port.lead(port.job(0), 1);
    port.produce(20);
    port.lead(port.job(0), 1);
  };
  port.produce(4);
  port.produce(6);
  ASSERT_EQ(one.fetch(), "0-9#1");
  ASSERT_EQ(one.acknowledge({{0, 9, {1}}}), "NONE");
  lose_tail();
  for (int second = 0; second < 10; ++second) {
    port.shares.tick();
    port.simulation.run_for(std::chrono::seconds(1));
  }
  EXPECT_EQ(port.summary().lag, 20) << "even without a fetch";
  EXPECT_EQ(one.fetch(), "4-23#1");

  // The same for a start offset that an operator has set, and that no leader has read.
  bool done = false;
  port.broker.post([&] {
    port.services.share_states->reset("workers", {{port.job(0), Offset{24}}}, port.broker,
                                      [&](const auto&) { done = true; });
  });
  ASSERT_TRUE(port.until([&] { return done; }));
  lose_tail();
  EXPECT_EQ(ShareMember(port, "two").fetch(), "4-23#1");
}

TEST_F(ShareStateTest, DeadLetterIsKeptUntilItsTopicTakesIt) {
  port.set(metadata::kDeadLetterTopicKey, "dlq.jobs");
  port.produce(3);
  ASSERT_EQ(one.fetch(), "0-2#1");
  ASSERT_EQ(one.acknowledge({{0, 2, {3, 1, 3}}}), "NONE");
  wait_a_while();
  EXPECT_EQ(port.summary().status.pending_dead_letters, 2);
  EXPECT_NE(port.summary().status.dead_letter_error.find("does not exist"), std::string::npos);

  const Uuid letters = port.add_topic("dlq.jobs");
  const auto written = [&] {
    return port.partitions.find({letters, PartitionIndex{0}})->view().high_watermark.value();
  };
  wait_a_while();
  EXPECT_NE(port.summary().status.dead_letter_error.find(metadata::kDeadLetterEnableKey),
            std::string::npos);
  port.produce(1);
  EXPECT_EQ(one.fetch(), "3-3#1");
  EXPECT_EQ(written(), 0);

  port.configure(metadata::ResourceType::kTopic, "dlq.jobs", metadata::kDeadLetterEnableKey,
                 "true");
  wait_a_while();
  EXPECT_EQ(written(), 2);
  EXPECT_EQ(port.summary().status, kafka::ShareStatus{});
  EXPECT_EQ(port.summary().start_offset, Offset{3});
}

TEST_F(ShareStateTest, DeadLetterIsKeptWhileItsWriteFails) {
  port.add_topic("dlq.jobs");
  port.configure(metadata::ResourceType::kTopic, "dlq.jobs", metadata::kDeadLetterEnableKey,
                 "true");
  port.set(metadata::kDeadLetterTopicKey, "dlq.jobs");
  port.produce(1);
  port.disk_state.full = true;
  ASSERT_EQ(one.fetch(), "0-0#1");
  ASSERT_EQ(one.acknowledge({{0, 0, {3}}}), "NONE");
  wait_a_while();
  EXPECT_EQ(port.summary().start_offset, Offset{0});
  EXPECT_NE(port.summary().status.dead_letter_error.find("nearly full"), std::string::npos);
  const Planted bug("share: a failed dead letter counts as written");
  wait_a_while();
  EXPECT_EQ(port.summary().start_offset, Offset{1});
}

TEST_F(ShareStateTest, NewLeaderWritesPendingDeadLettersWithoutAFetch) {
  port.set(metadata::kDeadLetterTopicKey, "dlq.jobs");
  port.produce(1);
  ASSERT_EQ(one.fetch(), "0-0#1");
  ASSERT_EQ(one.acknowledge({{0, 0, {3}}}), "NONE");
  port.lead(port.job(0), 1);
  port.add_topic("dlq.jobs");
  port.configure(metadata::ResourceType::kTopic, "dlq.jobs", metadata::kDeadLetterEnableKey,
                 "true");
  for (int second = 0; second < 10; ++second) {
    port.shares.tick();
    port.simulation.run_for(std::chrono::seconds(1));
  }
  EXPECT_EQ(port.shares.facts().counters.dead_letters, 1);
}

TEST_F(ShareStateTest, GroupThatConsumesItsDeadLetterTopicDoesNotFeedItself) {
  port.configure(metadata::ResourceType::kTopic, "jobs", metadata::kDeadLetterEnableKey, "true");
  port.set(metadata::kDeadLetterTopicKey, "jobs");
  port.produce(1);
  ASSERT_EQ(one.fetch(), "0-0#1");
  EXPECT_EQ(one.fetch({{0, 0, {3}}}), "");
  EXPECT_EQ(port.summary().lag, 0);
}

}  // namespace
}  // namespace barnabas::api
