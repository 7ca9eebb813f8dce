#include <gtest/gtest.h>

#include "broker/api/share/testing/share_port.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

using kafka::ShareFetchRequest;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing_support::ShareMember;
using testing_support::SharePort;

class ShareFetchTest : public ::testing::Test {
 protected:
  SharePort port;
  ShareMember one{port, "one"};
  ShareMember two{port, "two"};
};

TEST_F(ShareFetchTest, MembersShareAPartitionInBothVersions) {
  two.version = 1;
  for (int i = 0; i < 3; ++i) port.produce(100);
  const auto& response = one.send(one.request<ShareFetchRequest>());
  EXPECT_EQ(ShareMember::describe(response), "0-99#1");
  EXPECT_EQ(response.acquisition_lock_timeout_ms, 30'000);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).records.size(),
            testing_support::batch_of(100, "v").size());
  EXPECT_EQ(two.fetch(), "100-199#1");
  EXPECT_EQ(two.acknowledge({{99, 100, {1}}}), "INVALID_RECORD_STATE");
  EXPECT_EQ(two.acknowledge({{100, 199, {1}}}), "NONE");
  EXPECT_EQ(one.fetch({{0, 2, {1, 2, 3}}, {3, 99, {1}}}), "1-1#2 200-299#1");
  EXPECT_EQ(port.summary().start_offset, Offset{1});
  EXPECT_EQ(port.summary().lag, 101);
}

TEST_F(ShareFetchTest, RecordLimitSplitsABatchAndCountsAllPartitions) {
  port.produce(10, 0);
  port.produce(10, 1);
  std::vector<std::string> got;
  for (int i = 0; i < 2; ++i) {
    auto request = one.request<ShareFetchRequest>();
    request.topics[0].partitions.emplace_back().partition_index = 1;
    request.share_acquire_mode = 1;
    request.max_records = 3;
    got.push_back(ShareMember::describe(one.send(request)));
    port.simulation.run_for(milliseconds(50));
  }
  EXPECT_EQ(got[0], "0-2#1");
  EXPECT_TRUE(got[1] == "0-2#1" || got[1] == "3-5#1") << got[1];
}

TEST_F(ShareFetchTest, RecordLimitLeavesTheRestOfABatchToAnotherMember) {
  port.produce(6, 0);
  for (ShareMember* member : {&one, &two}) {
    auto request = member->request<ShareFetchRequest>();
    request.share_acquire_mode = 1;
    request.max_records = 3;
    EXPECT_EQ(ShareMember::describe(member->send(request)), member == &one ? "0-2#1" : "3-5#1");
  }
}

TEST_F(ShareFetchTest, ALimitOfZeroBytesAcquiresNothingAndOneByteAcquiresABatch) {
  port.produce(2, 0);
  for (const int32_t max_bytes : {0, 1}) {
    auto request = one.request<ShareFetchRequest>();
    request.max_bytes = max_bytes;
    EXPECT_EQ(ShareMember::describe(one.send(request)), max_bytes == 0 ? "" : "0-1#1");
  }
}

TEST_F(ShareFetchTest, StartsAtTheEndByDefaultOrByAge) {
  port.produce(5, 0);
  port.set("share.auto.offset.reset", "latest");
  EXPECT_EQ(one.fetch(), "");
  port.produce(2, 0);
  EXPECT_EQ(one.fetch(), "5-6#1");

  port.produce(5, 1);
  port.set("share.auto.offset.reset", "by_duration:P36000D");
  auto request = two.request<ShareFetchRequest>();
  request.topics[0].partitions[0].partition_index = 1;
  EXPECT_EQ(ShareMember::describe(two.send(request)), "0-4#1");
}

TEST_F(ShareFetchTest, LongPollEndsWithRecordsOrWhenAnotherConnectionCloses) {
  const auto poll = [&](ShareMember& member, int32_t min_bytes, auto event) {
    auto request = member.request<ShareFetchRequest>();
    request.max_wait_ms = 60'000;
    request.min_bytes = min_bytes;
    member.client->send(testing_support::request_frame(request, 2, 1));
    EXPECT_FALSE(port.until([&] { return !member.client->frames.empty(); }));
    event();
    if (!port.until([&] { return !member.client->frames.empty(); })) return std::string("parked");
    const Buffer frame = std::exchange(member.client->frames, {}).front();
    return ShareMember::describe(
        testing_support::parse_answer<kafka::ShareFetchResponse>(frame, 2).body);
  };
  EXPECT_EQ(poll(one, 1, [&] { port.produce(3); }), "0-2#1");
  EXPECT_EQ(poll(two, 1, [&] { one.client->close(); }), "0-2#2");
  port.produce(1);
  EXPECT_EQ(poll(two, 300, [&] { port.produce(50); }), "3-53#1");
}

TEST_F(ShareFetchTest, LocksExpireUnlessRenewed) {
  port.produce(4);
  ASSERT_EQ(one.fetch(), "0-3#1");
  port.simulation.run_for(seconds(20));
  EXPECT_EQ(one.acknowledge({{0, 1, {4}}}), "INVALID_REQUEST");
  EXPECT_EQ(one.acknowledge({{0, 1, {4}}}, /*renews=*/true), "NONE");
  port.simulation.run_for(seconds(20));
  EXPECT_EQ(two.fetch(), "2-3#2");
  EXPECT_EQ(one.acknowledge({{0, 1, {1}}}), "NONE");
}

TEST_F(ShareFetchTest, SessionChecksEpochsAndReleasesOnClose) {
  port.produce(4);
  EXPECT_EQ(one.acknowledge({}), "INVALID_SHARE_SESSION_EPOCH");
  EXPECT_EQ(one.fetch(), "SHARE_SESSION_NOT_FOUND");
  one.epoch = 0;
  EXPECT_EQ(one.fetch({{0, 0, {1}}}), "INVALID_REQUEST");
  one.epoch = 0;
  ASSERT_EQ(one.fetch(), "0-3#1");
  one.epoch = 7;
  EXPECT_EQ(one.fetch(), "INVALID_SHARE_SESSION_EPOCH");
  one.epoch = -1;
  EXPECT_EQ(one.acknowledge({{0, 1, {1}}}), "NONE");
  EXPECT_EQ(two.fetch(), "2-3#2");
  EXPECT_EQ(port.shares.facts().sessions, 1);
}

TEST_F(ShareFetchTest, ForgottenPartitionIsNotFetchedButStillAcknowledged) {
  port.produce(1);
  ASSERT_EQ(one.fetch(), "0-0#1");
  port.produce(1);
  auto request = one.request<ShareFetchRequest>();
  request.forgotten_topics_data.emplace_back().topic_id = port.jobs;
  request.forgotten_topics_data[0].partitions = {0};
  EXPECT_EQ(ShareMember::describe(one.send(request)), "");
  EXPECT_EQ(one.acknowledge({{0, 0, {1}}}), "NONE");
}

TEST_F(ShareFetchTest, MalformedAcknowledgementsChangeNothing) {
  port.produce(10);
  ASSERT_EQ(one.fetch(), "0-9#1");
  for (const ShareMember::Batch& bad : std::vector<ShareMember::Batch>{{1, 3, {1}},
                                                                       {5, 4, {1}},
                                                                       {2, 5, {1, 1}},
                                                                       {2, 2, {}},
                                                                       {2, 2, {9}},
                                                                       {2, 2, {-1}},
                                                                       {2, INT64_MAX, {1}},
                                                                       {INT64_MIN, 5, {1}}}) {
    EXPECT_EQ(one.acknowledge({{0, 1, {1}}, bad}), "INVALID_REQUEST") << bad.first;
  }
  EXPECT_EQ(port.shares.facts().acquired, 10);
}

TEST_F(ShareFetchTest, SkipsDeletedRecords) {
  port.produce(10);
  ASSERT_EQ(one.fetch(), "0-9#1");
  ASSERT_EQ(one.acknowledge({{0, 9, {2}}}), "NONE");
  port.partitions.find(port.job(0))
      ->delete_records(Offset{6}, Instant::max(), port.broker, [](const auto&) {});
  port.simulation.run_for(milliseconds(50));
  EXPECT_EQ(one.fetch(), "6-9#2");
}

TEST_F(ShareFetchTest, NamesWhatIsMissing) {
  auto request = one.request<ShareFetchRequest>();
  request.group_id = "strangers";
  EXPECT_EQ(ShareMember::describe(one.send(request)), "UNKNOWN_TOPIC_OR_PARTITION");
  request.topics[0].topic_id = Uuid::make(*port.random);
  EXPECT_EQ(ShareMember::describe(one.send(request)), "UNKNOWN_TOPIC_ID");

  port.register_broker(2, 6, "127.0.0.2", 9092);
  request.topics[0].topic_id = port.add_topic("elsewhere", 1, {2}, 2);
  const auto& moved = one.send(request);
  EXPECT_EQ(ShareMember::describe(moved), "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(moved.responses.at(0).partitions.at(0).current_leader.leader_id, 2);
  EXPECT_EQ(moved.node_endpoints.size(), 1u);
}

TEST_F(ShareFetchTest, RevokedTopicPermissionEndsReadsAndAcknowledgements) {
  acl::Authorizer authorizer({true, {}, false}, no_audit_log());
  port.services.authorizer = &authorizer;
  const auto allow = [&](const char* topic) {
    auto acls = std::make_shared<acl::AclSet>();
    for (const auto& [type, name] :
         {std::pair(acl::Resource::kGroup, "workers"), std::pair(acl::Resource::kTopic, topic)}) {
      acls->insert({type, name, acl::Pattern::kLiteral, kAnonymousPrincipal, "*",
                    acl::Operation::kRead, acl::Effect::kAllow});
    }
    authorizer.publish(std::move(acls));
  };
  port.produce(1);
  allow("jobs");
  ASSERT_EQ(one.fetch(), "0-0#1");
  allow("other");
  EXPECT_EQ(one.fetch(), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(one.acknowledge({{0, 0, {1}}}), "TOPIC_AUTHORIZATION_FAILED");
}

TEST(ShareLimits, RefuseSessionsAndSharePartitions) {
  SharePort port({.max_led = 1});
  port.configure(metadata::ResourceType::kBroker, "", "group.share.max.share.sessions", "1");
  ShareMember one(port, "one");
  ShareMember two(port, "two");
  EXPECT_EQ(one.fetch(), "");
  EXPECT_EQ(two.fetch(), "SHARE_SESSION_LIMIT_REACHED");
  auto request = one.request<ShareFetchRequest>();
  request.topics[0].partitions[0].partition_index = 1;
  EXPECT_EQ(ShareMember::describe(one.send(request)), "POLICY_VIOLATION");

  one.client->close();
  port.simulation.run_for(share::PartitionRunner::kMaxIdle + seconds(1));
  for (int i = 0; i < 10; ++i) port.shares.tick();
  EXPECT_EQ(port.shares.facts().partitions, 0);
  EXPECT_EQ(port.shares.facts().over_limit, 2);
}

}  // namespace
}  // namespace barnabas::api
