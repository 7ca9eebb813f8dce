// StreamsGroupHeartbeat and StreamsGroupDescribe on the wire: their level, ACLs and topics.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/testing/group_port.h"
#include "kafka/messages/streams_group_describe.h"
#include "kafka/messages/streams_group_heartbeat.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

class StreamsApis : public testing_support::GroupPort {
 protected:
  using Beat = kafka::StreamsGroupHeartbeatRequest;

  StreamsApis() { make_offsets_topic(); }

  void allow(acl::Operation operation, acl::Resource resource, std::string name) {
    acls.insert({resource, std::move(name), acl::Pattern::kLiteral, "User:ANONYMOUS", "*",
                 operation, acl::Effect::kAllow});
    authorizer.publish(std::make_shared<acl::AclSet>(acls));
    port.services.authorizer = &authorizer;
  }
  // Joins with a topology that reads "board" and has one store.
  auto join(std::string_view changelog = "app-log") {
    Beat request;
    request.group_id = "app";
    request.member_id = "member";
    request.process_id = "process";
    request.rebalance_timeout_ms = 30'000;
    request.active_tasks.emplace();
    request.standby_tasks.emplace();
    request.warmup_tasks.emplace();
    request.topology = Beat::Topology();
    auto& subtopology = request.topology->subtopologies.emplace_back();
    subtopology.subtopology_id = "0";
    subtopology.source_topics = {"board"};
    subtopology.state_changelog_topics.emplace_back().name = changelog;
    return call<kafka::StreamsGroupHeartbeatResponse>(request, 0);
  }
  int16_t describe_error() {
    kafka::StreamsGroupDescribeRequest request;
    request.group_ids = {"app"};
    return call<kafka::StreamsGroupDescribeResponse>(request, 0).body.groups.at(0).error_code;
  }

  acl::AclSet acls;
  acl::Authorizer authorizer{{true, {}, false}, no_audit_log()};
};

TEST_F(StreamsApis, TheProtocolNeedsValidTopicNames) {
  EXPECT_EQ(join("__consumer_offsets").body.error_code, 130);
  EXPECT_EQ(join("a/b").body.error_code, 130);
  EXPECT_EQ(describe_error(), 69);
}

TEST_F(StreamsApis, AMemberAndADescriberNeedEveryTopicOfTheTopology) {
  ASSERT_EQ(join().body.error_code, 0);
  allow(acl::Operation::kDescribe, acl::Resource::kTopic, "board");
  EXPECT_EQ(join().body.error_code, 30);
  allow(acl::Operation::kRead, acl::Resource::kGroup, "app");
  EXPECT_EQ(join().body.error_code, 29);
  EXPECT_EQ(describe_error(), 29);
  allow(acl::Operation::kDescribe, acl::Resource::kTopic, "app-log");
  EXPECT_EQ(join().body.error_code, 0);
  EXPECT_EQ(describe_error(), 0);
}

TEST_F(StreamsApis, InternalTopicsAreCreatedOnlyIfTheMemberMayCreateThem) {
  allow(acl::Operation::kRead, acl::Resource::kGroup, "app");
  allow(acl::Operation::kDescribe, acl::Resource::kTopic, "*");
  port.session.admin_requests.clear();
  join();
  const auto denied = join();
  EXPECT_THAT(std::string(denied.body.status.value().at(0).status_detail),
              testing::HasSubstr("Unauthorized to CREATE on topics app-log"));
  EXPECT_TRUE(port.session.admin_requests.empty());
  allow(acl::Operation::kCreate, acl::Resource::kTopic, "app-log");
  port.simulation.run_for(std::chrono::seconds(3));
  join();
  ASSERT_EQ(port.session.admin_requests.size(), 1U);
  const proto::NewTopic& topic = port.session.admin_requests[0].first.create_topics().topics(0);
  EXPECT_EQ(topic.name(), "app-log");
  EXPECT_EQ(topic.partitions(), 3);
}

}  // namespace
}  // namespace barnabas::api
