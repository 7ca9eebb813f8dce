// The APIs of this folder on the wire, with the delivery state in a map.

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "broker/share/state_admin.h"
#include "broker/testing/group_port.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/share_group_describe.h"
#include "kafka/messages/share_group_heartbeat.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using Partitions = std::vector<metadata::TopicPartition>;
using Starts = std::map<std::pair<std::string, int32_t>, std::pair<int64_t, int>>;  // offset, error

class MapStateAdmin final : public share::StateAdmin {
 public:
  void initialize(std::string, Partitions partitions, Executor& loop, Done done) override {
    for (const auto& partition : partitions) starts.emplace(partition, kNoOffset);
    finish(partitions.size(), loop, std::move(done));
  }
  void reset(std::string, std::vector<share::NewStart> to, Executor& loop, Done done) override {
    for (const share::NewStart& start : to) starts[start.partition] = start.offset;
    finish(to.size(), loop, std::move(done));
  }
  void erase(std::string, Partitions partitions, Executor& loop, Done done) override {
    for (const auto& partition : partitions) {
      if (error == ErrorCode::kNone) starts.erase(partition);
    }
    finish(partitions.size(), loop, std::move(done));
  }
  void summarize(std::string, Partitions partitions, Executor& loop, Summarized done) override {
    std::vector<share::Summary> summaries;
    for (const auto& id : partitions) {
      summaries.push_back({.start_offset = starts.contains(id) ? starts.at(id) : kNoOffset});
    }
    loop.post([summaries, done = std::move(done)]() mutable { done(summaries); });
  }

  std::map<metadata::TopicPartition, Offset> starts;
  ErrorCode error = ErrorCode::kNone;

 private:
  void finish(size_t count, Executor& loop, Done done) const {
    loop.post(
        [errors = std::vector(count, error), done = std::move(done)]() mutable { done(errors); });
  }
};

class ShareGroupApis : public testing_support::GroupPort {
 protected:
  ShareGroupApis() {
    port.services.share_states = &states;
    make_offsets_topic();
  }

  void allow_only(acl::Resource resource, const std::string& name) {
    auto set = std::make_shared<acl::AclSet>();
    set->insert({resource, name, acl::Pattern::kLiteral, "User:*", "*", acl::Operation::kAll,
                 acl::Effect::kAllow});
    authorizer.publish(std::move(set));
    port.services.authorizer = &authorizer;
  }

  auto heartbeat(int32_t epoch) {
    kafka::ShareGroupHeartbeatRequest request;
    request.group_id = "g";
    request.member_id = "m";
    request.member_epoch = epoch;
    if (epoch == 0) request.subscribed_topic_names.emplace(1, "board");
    auto response = call<kafka::ShareGroupHeartbeatResponse>(request, 1);
    settle();
    return response;
  }
  auto describe() {
    kafka::ShareGroupDescribeRequest request;
    request.group_ids = {"g"};
    return call<kafka::ShareGroupDescribeResponse>(request, 1);
  }
  // Without a topic: all of the group.
  Starts starts(std::string_view topic = "") {
    kafka::DescribeShareGroupOffsetsRequest request;
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics.reset();
    if (!topic.empty()) {
      group.topics.emplace(1).front().topic_name = topic;
      group.topics->front().partitions = {1, 9};
    }
    const auto response = call<kafka::DescribeShareGroupOffsetsResponse>(request, 1);
    Starts out;
    for (const auto& each : response.body.groups.at(0).topics) {
      for (const auto& row : each.partitions) {
        out[{std::string(each.topic_name), row.partition_index}] = {row.start_offset,
                                                                    row.error_code};
      }
    }
    return out;
  }
  int reset(std::string_view topic, int32_t partition, int64_t offset) {
    kafka::AlterShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics.emplace_back().topic_name = topic;
    request.topics[0].partitions.emplace_back().partition_index = partition;
    request.topics[0].partitions[0].start_offset = offset;
    const auto response = call<kafka::AlterShareGroupOffsetsResponse>(request, 0);
    if (response.body.error_code != 0) return response.body.error_code;
    return response.body.responses.at(0).partitions.at(0).error_code;
  }
  int delete_offsets(std::string_view topic) {
    kafka::DeleteShareGroupOffsetsRequest request;
    request.group_id = "g";
    request.topics.emplace_back().topic_name = topic;
    const auto response = call<kafka::DeleteShareGroupOffsetsResponse>(request, 0);
    if (response.body.error_code != 0) return response.body.error_code;
    return response.body.responses.at(0).error_code;
  }
  int delete_group() {
    kafka::DeleteGroupsRequest request;
    request.groups_names = {"g"};
    return call<kafka::DeleteGroupsResponse>(request, 2).body.results.at(0).error_code;
  }

  struct AuditedValues final : AuditLog {
    void record(AuditKind, const AuditSource&, std::initializer_list<AuditField> fields) override {
      for (const AuditField& field : fields) values.emplace(field.value);
    }
    std::set<std::string> values;
  };

  MapStateAdmin states;
  AuditedValues audited;
  acl::Authorizer authorizer{{true, {}, false}, audited};
};

TEST_F(ShareGroupApis, AMemberKeepsItsAssignmentUnderANewCoordinator) {
  const auto assigned = heartbeat(heartbeat(0).body.member_epoch);
  EXPECT_EQ(assigned.body.assignment.value().topic_partitions.at(0).partitions,
            (std::vector{0, 1, 2}));
  EXPECT_EQ(states.starts.size(), 3U);
  elect("g", 1, 2);
  const auto described = describe();
  EXPECT_EQ(described.body.groups.at(0).group_state, "Stable");
  EXPECT_EQ(described.body.groups[0].members.at(0).assignment.topic_partitions.at(0).topic_name,
            "board");
  EXPECT_EQ(heartbeat(assigned.body.member_epoch).body.error_code, 0);
  EXPECT_EQ(call<kafka::JoinGroupResponse>(join_request("g", ""), 4).body.error_code, 23);
}

TEST_F(ShareGroupApis, ResetDescribeAndDeleteOffsets) {
  EXPECT_EQ(reset("nothing", 0, 5), 3);
  EXPECT_EQ(reset("board", 3, 5), 3);
  EXPECT_EQ(reset("board", 1, -5), 42);
  EXPECT_EQ(delete_offsets("board"), 69);
  EXPECT_EQ(reset("board", 1, 5), 0);
  EXPECT_EQ(starts("board"), (Starts{{{"board", 1}, {5, 0}}, {{"board", 9}, {-1, 0}}}));
  heartbeat(0);
  EXPECT_EQ(starts().at({"board", 1}).first, 5);
  EXPECT_EQ(reset("board", 1, 6), 68);
  EXPECT_EQ(delete_offsets("board"), 68);
  heartbeat(-1);
  EXPECT_EQ(delete_offsets("board"), 0);
  EXPECT_EQ(delete_offsets("board"), 3);
  EXPECT_TRUE(states.starts.empty());
  EXPECT_TRUE(starts().empty());
}

TEST_F(ShareGroupApis, DeleteGroupsErasesTheStateFirst) {
  heartbeat(0);
  EXPECT_EQ(delete_group(), 68);
  heartbeat(-1);
  states.error = ErrorCode::kCoordinatorNotAvailable;
  EXPECT_EQ(delete_group(), 15);
  states.error = ErrorCode::kNone;
  EXPECT_EQ(delete_group(), 0);
  EXPECT_TRUE(states.starts.empty());
  EXPECT_EQ(describe().body.groups.at(0).error_code, 69);
}

TEST_F(ShareGroupApis, HideTopicsThatTheCallerMayNotDescribe) {
  ASSERT_EQ(reset("board", 1, 5), 0);
  heartbeat(0);
  allow_only(acl::Resource::kGroup, "g");
  const auto described = describe();
  EXPECT_EQ(described.body.groups.at(0).error_code, 29);
  EXPECT_EQ(described.frame.view().find("board"), std::string_view::npos);
  EXPECT_TRUE(audited.values.contains("board"));
  EXPECT_TRUE(starts().empty());
  EXPECT_EQ(starts("board"), (Starts{{{"board", 1}, {-1, 29}}, {{"board", 9}, {-1, 29}}}));
}

TEST_F(ShareGroupApis, NamingADeadLetterTopicNeedsWriteOnIt) {
  allow_only(acl::Resource::kGroup, "g");
  kafka::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 32;
  resource.resource_name = "g";
  resource.configs.emplace_back().name = "errors.deadletterqueue.topic.name";
  resource.configs[0].value = "dlq.other";
  EXPECT_EQ(
      call<kafka::IncrementalAlterConfigsResponse>(request, 1).body.responses.at(0).error_code, 29);
  EXPECT_TRUE(port.session.admin_requests.empty());
}

}  // namespace
}  // namespace barnabas::api
