// Requests that name both allowed and denied resources, and responses that list resources.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "broker/testing/batches.h"
#include "broker/testing/group_port.h"
#include "kafka/extensions/admin_relay.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/describe_topic_partitions.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

using testing::ElementsAre;
using testing::Pair;

class AccessTest : public testing_support::GroupPort, public AuditLog {
 protected:
  using Op = acl::Operation;
  using Errors = std::map<std::string, int>;

  AccessTest() : secret(port.add_topic("secret")) {
    port.services.audit = this;
    authorizer.publish(std::make_shared<acl::AclSet>());
  }

  // Setting up is done without the authorizer. The first ACL turns it on.
  void set(acl::Effect effect, Op operation, acl::Resource resource, std::string name) {
    acls.insert({resource, std::move(name), acl::Pattern::kLiteral, "User:ANONYMOUS", "*",
                 operation, effect});
    authorizer.publish(std::make_shared<acl::AclSet>(acls));
    port.services.authorizer = &authorizer;
  }
  void allow(Op operation, std::string topic) {
    set(acl::Effect::kAllow, operation, acl::Resource::kTopic, std::move(topic));
  }
  void allow_group(Op operation, std::string group) {
    set(acl::Effect::kAllow, operation, acl::Resource::kGroup, std::move(group));
  }
  void record(AuditKind, const AuditSource& source,
              std::initializer_list<AuditField> fields) override {
    std::string& line = audited.emplace_back(source.api);
    for (const AuditField& field : fields) {
      if (field.name != "rule") line.append(" ").append(field.value);
    }
  }

  Errors produce(std::initializer_list<std::string_view> topics, const Buffer& batch) {
    kafka::ProduceRequest request;
    request.acks = 1;
    for (const std::string_view name : topics) {
      auto& topic = request.topic_data.emplace_back();
      topic.name = name;
      topic.partition_data.emplace_back().records = Buffer::copy(batch.view());
    }
    const auto response = call<kafka::ProduceResponse>(request, 9);
    Errors out;
    for (const auto& topic : response.body.responses) {
      out[std::string(topic.name)] = topic.partition_responses.at(0).error_code;
    }
    return out;
  }
  int64_t end_of(const Uuid& topic) {
    return port.partitions.find({topic, PartitionIndex{0}})->view().log_end.value();
  }
  template <class Topics>
  static Errors errors_of(const Topics& topics) {
    Errors out;
    for (const auto& topic : topics) {
      out[std::string(std::optional<std::string_view>(topic.name).value_or(""))] = topic.error_code;
    }
    return out;
  }

  const Uuid secret;
  acl::AclSet acls;
  acl::Authorizer authorizer{{true, {}, false}, *this};
  std::vector<std::string> audited;
};

TEST_F(AccessTest, ProduceAppendsOnlyToAllowedTopics) {
  allow(Op::kWrite, "board");
  EXPECT_EQ(produce({"secret", "board", "absent"}, testing_support::batch_of(2)),
            (Errors{{"absent", 29}, {"board", 0}, {"secret", 29}}));
  EXPECT_EQ(end_of(board), 2);
  EXPECT_EQ(end_of(secret), 0);
  EXPECT_THAT(audited, ElementsAre("Produce Write Topic secret", "Produce Write Topic absent"));
}

// CVE-2018-17196: a batch's own flags must not get around the request's checks.
TEST_F(AccessTest, ProducerIdsAndTransactionalFlagsGrantNothing) {
  allow(Op::kWrite, "board");
  EXPECT_EQ(produce({"secret"}, testing_support::idempotent_batch(1, 7, 0)),
            (Errors{{"secret", 29}}));
  kafka::BatchOptions options;
  options.producer_id = ProducerId{7};
  options.producer_epoch = ProducerEpoch{0};
  options.base_sequence = 0;
  options.transactional = true;
  EXPECT_EQ(produce({"board"}, testing_support::batch_of(1, "v", options)),
            (Errors{{"board", 53}}));
  EXPECT_EQ(end_of(board) + end_of(secret), 0);
}

// CVE-2018-1288: a client with Read on its own topic claims to be a follower.
TEST_F(AccessTest, AReplicaIdGrantsNothingEvenWithTheRightEpoch) {
  port.register_broker(2, 9, "127.0.0.2", 9092);
  const Uuid copied = port.add_topic("copied", 1, {1, 2});
  produce({"copied"}, testing_support::batch_of(1));
  allow(Op::kRead, "*");
  kafka::FetchRequest request;
  request.replica_state.replica_id = 2;
  request.replica_state.replica_epoch = port.epoch_of(2).value();
  request.topics.emplace_back().topic_id = copied;
  request.topics[0].partitions.emplace_back().partition_max_bytes = 1000;
  const auto response = call<kafka::FetchResponse>(request, 17);
  EXPECT_EQ(response.body.error_code, 31);
  EXPECT_TRUE(response.body.responses.empty());
}

TEST_F(AccessTest, AFetchSessionStopsReadingWhenItsPermissionIsRevoked) {
  produce({"board", "secret"}, testing_support::batch_of(1));
  settle();
  allow(Op::kRead, "board");
  allow(Op::kWrite, "board");
  kafka::FetchRequest request;
  request.session_epoch = 0;
  for (const Uuid& id : {board, secret}) {
    request.topics.emplace_back().topic_id = id;
    request.topics.back().partitions.emplace_back().partition_max_bytes = 1000;
  }
  const auto outcomes = [&] {
    const auto response = call<kafka::FetchResponse>(request, 13);
    request.session_id = response.body.session_id;
    ++request.session_epoch;
    request.topics.clear();
    std::map<Uuid, std::pair<int, bool>> out;  // the error, and whether there are records
    for (const auto& topic : response.body.responses) {
      const auto& partition = topic.partitions.at(0);
      out[topic.topic_id] = {partition.error_code, !partition.records.value_or(Buffer()).empty()};
    }
    return out;
  };
  auto first = outcomes();
  ASSERT_NE(request.session_id, 0);
  EXPECT_THAT(first[board], Pair(0, true));
  EXPECT_THAT(first[secret], Pair(29, false));
  set(acl::Effect::kDeny, Op::kRead, acl::Resource::kTopic, "board");
  EXPECT_THAT(outcomes()[board], Pair(29, false));
}

TEST_F(AccessTest, MetadataListsOnlyDescribableTopicsWithTheirOperations) {
  allow(Op::kWrite, "board");
  kafka::MetadataRequest request;
  request.topics.reset();
  request.include_topic_authorized_operations = true;
  request.include_cluster_authorized_operations = true;
  const auto response = call<kafka::MetadataResponse>(request, 10);
  EXPECT_EQ(errors_of(response.body.topics), (Errors{{"board", 0}}));
  EXPECT_EQ(response.body.topics.at(0).topic_authorized_operations, (1 << 4) | (1 << 8));
  EXPECT_EQ(response.body.cluster_authorized_operations, 0);
  EXPECT_THAT(audited, ElementsAre());
}

TEST_F(AccessTest, MetadataCreatesOnlyTopicsThatTheClientMayCreate) {
  allow(Op::kDescribe, "*");
  allow(Op::kCreate, "mine");
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = true;
  request.topics.emplace();
  for (const char* name : {"mine", "theirs"}) request.topics->emplace_back().name = name;
  EXPECT_EQ(errors_of(call<kafka::MetadataResponse>(request, 9).body.topics),
            (Errors{{"mine", 3}, {"theirs", 29}}));
  ASSERT_EQ(port.session.admin_requests.size(), 1U);
  const proto::AdminRequest& forwarded = port.session.admin_requests[0].first;
  EXPECT_EQ(forwarded.principal(), "User:ANONYMOUS");
  ASSERT_EQ(forwarded.create_topics().topics_size(), 1);
  EXPECT_EQ(forwarded.create_topics().topics(0).name(), "mine");
}

TEST_F(AccessTest, APagesCursorNamesNoHiddenTopic) {
  port.add_topic("zoo");
  allow(Op::kDescribe, "board");
  allow(Op::kDescribe, "zoo");
  kafka::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = 3;
  const auto response = call<kafka::DescribeTopicPartitionsResponse>(request, 0);
  ASSERT_TRUE(response.body.next_cursor.has_value());
  EXPECT_EQ(response.body.next_cursor->topic_name, "zoo");
}

TEST_F(AccessTest, CreateTopicsForwardsTheAllowedOnesAndHidesTheirConfigs) {
  allow(Op::kCreate, "mine");
  kafka::CreateTopicsRequest request;
  for (const char* name : {"secret", "mine"}) request.topics.emplace_back().name = name;
  send(*client, request, 7);
  ASSERT_TRUE(port.until([&] { return !port.session.admin_requests.empty(); }));
  auto& [forwarded, done] = port.session.admin_requests[0];
  ASSERT_EQ(forwarded.create_topics().topics_size(), 1);
  proto::AdminAnswer created;
  created.mutable_create_topics()->add_topics()->set_name(
      forwarded.create_topics().topics(0).name());
  done(created);
  const auto response = answer<kafka::CreateTopicsResponse>(*client, 7);
  EXPECT_EQ(errors_of(response.body.topics), (Errors{{"mine", 0}, {"secret", 29}}));
  EXPECT_EQ(response.body.topics.at(0).topic_config_error_code, 29);
  EXPECT_TRUE(response.body.topics.at(0).configs->empty());
}

TEST_F(AccessTest, ARelayedRequestRunsAsTheConnectionsPrincipalAndKeepsItsSequence) {
  allow(Op::kCreate, "mine");
  proto::AdminRequest operation;
  operation.set_principal("Node:1");
  operation.set_sequence(7);
  for (const char* name : {"secret", "mine"}) {
    operation.mutable_create_topics()->add_topics()->set_name(name);
  }
  const std::string bytes = operation.SerializeAsString();
  kafka::DescribeClusterRequest request;
  request.unknown_tags.add({kafka::kAdminRelayTag, bytes});
  send(*client, request, 0);
  ASSERT_TRUE(port.until([&] { return !port.session.admin_requests.empty(); }));
  const proto::AdminRequest& forwarded = port.session.admin_requests[0].first;
  EXPECT_EQ(forwarded.principal(), "User:ANONYMOUS");
  EXPECT_EQ(forwarded.sequence(), 7U);
  ASSERT_EQ(forwarded.create_topics().topics_size(), 1);
  EXPECT_EQ(forwarded.create_topics().topics(0).name(), "mine");
}

TEST_F(AccessTest, WhatTheBrokerCannotAuthorizeIsNotRelayed) {
  allow(Op::kDelete, "board");
  const auto error_of = [&](const std::string& bytes) {
    kafka::DescribeClusterRequest request;
    request.unknown_tags.add({kafka::kAdminRelayTag, bytes});
    const auto response = call<kafka::DescribeClusterResponse>(request, 0);
    proto::AdminAnswer relayed;
    relayed.ParseFromString(
        std::string(kafka::relayed_bytes(response.body.unknown_tags).value_or("")));
    return relayed.error().code();
  };
  EXPECT_EQ(error_of("\xff"), 42);
  proto::AdminRequest operation;
  proto::TopicName& topic = *operation.mutable_delete_topics()->add_topics();
  topic.set_name("board");
  EXPECT_EQ(error_of(operation.SerializeAsString() + "\x48\x01"), 42);  // an unknown field
  topic.set_id("an unknown topic");
  EXPECT_EQ(error_of(operation.SerializeAsString()), 100);
  EXPECT_TRUE(port.session.admin_requests.empty());
}

TEST_F(AccessTest, DeleteTopicsTellsThatATopicIsMissingOnlyWithDescribe) {
  allow(Op::kDescribe, "gone");
  allow(Op::kDescribe, "board");
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"gone", "board", "absent", "secret"};
  EXPECT_EQ(errors_of(call<kafka::DeleteTopicsResponse>(request, 5).body.responses),
            (Errors{{"absent", 29}, {"board", 29}, {"gone", 3}, {"secret", 29}}));
}

TEST_F(AccessTest, DeleteTopicsCallsAnIdUnknownOnlyWithTheControllersMetadata) {
  allow(Op::kDelete, "board");
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().name.reset();
  request.topics.back().topic_id = Uuid::make(*seeded_random(14));
  proto::AdminAnswer current;
  current.mutable_describe_upgrade()->set_index(port.session.image.index().value());
  for (const auto& [from_controller, error] :
       {std::pair<absl::StatusOr<proto::AdminAnswer>, int>(absl::UnavailableError("cut off"), 7),
        {current, 100}}) {
    send(*client, request, 6);
    ASSERT_TRUE(port.until([&] { return !port.session.admin_requests.empty(); }));
    port.session.admin_requests.front().second(from_controller);
    port.session.admin_requests.clear();
    EXPECT_EQ(answer<kafka::DeleteTopicsResponse>(*client, 6).body.responses.at(0).error_code,
              error);
  }
}

TEST_F(AccessTest, OffsetsOfHiddenTopicsAreNeitherCommittedNorListed) {
  make_offsets_topic();
  ASSERT_EQ(commit(*client, "crew", {}, 5, "secret"), 0);
  allow_group(Op::kRead, "crew");
  allow(Op::kRead, "board");
  kafka::OffsetCommitRequest both = commit_request("crew", {}, "secret", 0, 6);
  both.topics.push_back(commit_request("crew", {}, "board", 0, 7).topics[0]);
  const auto committed = call<kafka::OffsetCommitResponse>(both, 8);
  ASSERT_EQ(committed.body.topics.size(), 2U);
  for (const auto& topic : committed.body.topics) {
    EXPECT_EQ(topic.partitions.at(0).error_code, topic.name == "board" ? 0 : 29);
  }
  EXPECT_EQ(fetch(*client, "crew", "secret").offset, -1);
  kafka::OffsetFetchRequest all;
  all.group_id = "crew";
  all.topics.reset();
  const auto old = call<kafka::OffsetFetchResponse>(all, 7);
  ASSERT_EQ(old.body.topics.size(), 1U);
  EXPECT_EQ(old.body.topics[0].partitions.at(0).committed_offset, 7);
  kafka::OffsetFetchRequest batch;
  for (const char* group : {"other", "crew"}) {
    batch.groups.emplace_back().group_id = group;
    batch.groups.back().topics.reset();
  }
  const auto by_id = call<kafka::OffsetFetchResponse>(batch, 10);
  ASSERT_EQ(by_id.body.groups.size(), 2U);
  ASSERT_EQ(by_id.body.groups[0].topics.size(), 1U);
  EXPECT_EQ(by_id.body.groups[0].topics[0].topic_id, board);
  EXPECT_EQ(by_id.body.groups[1].error_code, 30);
  port.services.authorizer = nullptr;
  EXPECT_EQ(fetch(*client, "crew", "secret").offset, 5);
}

TEST_F(AccessTest, GroupsAreListedByTheirOwnPermissionOrByTheClusters) {
  make_offsets_topic();
  for (const char* group : {"crew", "other"}) ASSERT_EQ(commit(*client, group, {}, 1), 0);
  allow_group(Op::kRead, "crew");
  const auto listed = call<kafka::ListGroupsResponse>(kafka::ListGroupsRequest(), 4);
  ASSERT_EQ(listed.body.groups.size(), 1U);
  EXPECT_EQ(listed.body.groups[0].group_id, "crew");
  kafka::DescribeGroupsRequest describe;
  describe.groups = {"crew"};
  describe.include_authorized_operations = true;
  EXPECT_EQ(
      call<kafka::DescribeGroupsResponse>(describe, 5).body.groups.at(0).authorized_operations,
      (1 << 3) | (1 << 8));
  set(acl::Effect::kAllow, Op::kDescribe, acl::Resource::kCluster, "kafka-cluster");
  EXPECT_EQ(call<kafka::ListGroupsResponse>(kafka::ListGroupsRequest(), 4).body.groups.size(), 2U);
}

TEST_F(AccessTest, WriteOnAnyTopicIsEnoughForAnIdempotentProducer) {
  allow(Op::kRead, "board");
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  EXPECT_EQ(call<kafka::InitProducerIdResponse>(request, 4).body.error_code, 31);
  allow(Op::kWrite, "board");
  send(*client, request, 4);
  EXPECT_TRUE(port.until([&] { return !port.session.blocks.empty(); }));
}

TEST_F(AccessTest, CreateAclsNeedsAnAuthorizerAndReportsEachInvalidEntry) {
  kafka::CreateAclsRequest request;
  for (const char* principal : {"alice", "User:\xff"}) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = 2;
    creation.resource_name = "board";
    creation.principal = principal;
    creation.host = "*";
    creation.operation = creation.permission_type = 3;
  }
  EXPECT_EQ(call<kafka::CreateAclsResponse>(request, 3).body.results.at(1).error_code, 54);
  set(acl::Effect::kAllow, Op::kAlter, acl::Resource::kCluster, "kafka-cluster");
  request.creations.push_back(request.creations[0]);
  request.creations[2].principal = "User:alice";
  send(*client, request, 3);
  ASSERT_TRUE(port.until([&] { return !port.session.admin_requests.empty(); }));
  auto& [forwarded, done] = port.session.admin_requests[0];
  EXPECT_EQ(forwarded.create_acls().acls_size(), 1);
  proto::AdminAnswer created;
  created.mutable_create_acls()->add_results();
  done(created);
  const auto response = answer<kafka::CreateAclsResponse>(*client, 3);
  std::vector<int> codes;
  for (const auto& result : response.body.results) codes.push_back(result.error_code);
  EXPECT_THAT(codes, ElementsAre(42, 42, 0));
}

}  // namespace
}  // namespace barnabas::api
