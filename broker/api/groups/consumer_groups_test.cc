// ConsumerGroupHeartbeat and ConsumerGroupDescribe on the wire, with the broker's own metadata.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/testing/group_port.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/consumer_group_describe.h"
#include "kafka/messages/consumer_group_heartbeat.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

class ConsumerGroupApis : public testing_support::GroupPort {
 protected:
  using Beat = kafka::ConsumerGroupHeartbeatRequest;

  ConsumerGroupApis() { make_offsets_topic(); }

  void allow(acl::Operation operation, acl::Resource resource, std::string name) {
    acls.insert({resource, std::move(name), acl::Pattern::kLiteral, "User:ANONYMOUS", "*",
                 operation, acl::Effect::kAllow});
    authorizer.publish(std::make_shared<acl::AclSet>(acls));
    port.services.authorizer = &authorizer;
  }
  static Beat first_beat(std::string_view member) {
    Beat request;
    request.group_id = "readers";
    request.member_id = member;
    request.rebalance_timeout_ms = 30'000;
    request.subscribed_topic_names = std::vector<std::string_view>{"board"};
    request.topic_partitions.emplace();
    return request;
  }
  auto send_beat(const Beat& request, int16_t version = 1) {
    return call<kafka::ConsumerGroupHeartbeatResponse>(request, version);
  }
  auto describe_readers() {
    kafka::ConsumerGroupDescribeRequest request;
    request.group_ids = {"readers", "readers", "nobody"};
    return call<kafka::ConsumerGroupDescribeResponse>(request, 1);
  }

  acl::AclSet acls;
  acl::Authorizer authorizer{{true, {}, false}, no_audit_log()};
};

TEST_F(ConsumerGroupApis, OnlyVersion0GetsItsMemberIdFromTheBroker) {
  EXPECT_EQ(send_beat(first_beat(""), 1).body.error_code, 42);
  const auto joined = send_beat(first_beat(""), 0);
  ASSERT_TRUE(joined.body.assignment.has_value());
  ASSERT_EQ(joined.body.assignment->topic_partitions.size(), 1U);
  EXPECT_EQ(joined.body.assignment->topic_partitions[0].topic_id, board);
  EXPECT_EQ(joined.body.assignment->topic_partitions[0].partitions, (std::vector{0, 1, 2}));

  const auto described = describe_readers();
  ASSERT_EQ(described.body.groups.size(), 2U);
  const auto& group = described.body.groups[0];
  EXPECT_EQ(group.group_state, "Stable");
  ASSERT_EQ(group.members.size(), 1U);
  EXPECT_EQ(group.members[0].member_id, joined.body.member_id.value_or(""));
  EXPECT_EQ(group.members[0].member_type, 1);
  EXPECT_EQ(group.members[0].target_assignment.topic_partitions.at(0).topic_name, "board");
  EXPECT_EQ(described.body.groups[1].error_code, 69);
}

TEST_F(ConsumerGroupApis, AGroupSettingTakesEffectAtTheNextHeartbeat) {
  EXPECT_EQ(send_beat(first_beat("a")).body.heartbeat_interval_ms, 5000);
  port.configure(metadata::ResourceType::kGroup, "readers", "consumer.heartbeat.interval.ms",
                 "7000");
  EXPECT_EQ(send_beat(first_beat("a")).body.heartbeat_interval_ms, 7000);
}

TEST_F(ConsumerGroupApis, ARegexMatchesOnlyDescribableTopics) {
  port.add_topic("boardroom");
  allow(acl::Operation::kRead, acl::Resource::kGroup, "readers");
  allow(acl::Operation::kRead, acl::Resource::kTopic, "board");
  Beat request = first_beat("a");
  request.subscribed_topic_names.reset();
  request.subscribed_topic_regex = "board.*";
  const auto joined = send_beat(request);
  ASSERT_TRUE(joined.body.assignment.has_value());
  ASSERT_EQ(joined.body.assignment->topic_partitions.size(), 1U);
  EXPECT_EQ(joined.body.assignment->topic_partitions[0].topic_id, board);
}

TEST_F(ConsumerGroupApis, DescribingNeedsEveryAssignedTopic) {
  send_beat(first_beat("a"));
  allow(acl::Operation::kDescribe, acl::Resource::kGroup, "readers");
  const auto hidden = describe_readers();
  EXPECT_EQ(hidden.body.groups.at(0).error_code, 29);
  EXPECT_TRUE(hidden.body.groups.at(0).members.empty());
  EXPECT_EQ(hidden.body.groups.at(1).error_code, 30);
  allow(acl::Operation::kDescribe, acl::Resource::kTopic, "board");
  EXPECT_EQ(describe_readers().body.groups.at(0).members.size(), 1U);
}

}  // namespace
}  // namespace barnabas::api
