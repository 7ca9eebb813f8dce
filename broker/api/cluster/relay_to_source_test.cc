#include <gtest/gtest.h>

#include "broker/api/source_relay.h"
#include "broker/testing/kafka_port.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_cluster.h"
#include "metadata/mirrors.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

// The relay returns each request as its response.
class RelayToSource : public testing::Test, public SourceRelay {
 protected:
  RelayToSource() : client(port.connect()) {
    port.services.source_relay = this;
    proto::Decision decision;
    for (const auto& [key, value] : metadata::values_of({.name = "m",
                                                         .id = port.add_topic("any"),
                                                         .bootstrap = "old:9092",
                                                         .exclude = "salaries",
                                                         .prefix = "e."})) {
      auto& record = *decision.add_records()->mutable_config();
      record.set_type(proto::RESOURCE_MIRROR);
      record.set_name("m");
      record.set_key(key);
      record.set_value(value);
    }
    port.session.commit(decision);
  }

  void send(metadata::MirrorLink, proto::SourceRelayRequest request, Done done) override {
    proto::SourceRelayAnswer answer;
    *answer.mutable_bodies() = request.bodies();
    done(answer);
  }

  void allow(acl::Operation operation, acl::Resource resource, const std::string& name) {
    acls.insert({resource, name, acl::Pattern::kLiteral, "User:ANONYMOUS", "*", operation});
    authorizer.publish(std::make_shared<acl::AclSet>(acls));
    port.services.authorizer = &authorizer;
  }

  // Returns the error code, and replaces `message` with what the source would get.
  template <class Message>
  int relay(Message& message, int16_t version, const std::string& mirror = "m") {
    kafka::MessageWriter out;
    EXPECT_TRUE(message.write(out, version).ok());
    proto::SourceRelayRequest call;
    call.set_mirror(mirror);
    call.set_api_key(Message::kApiKey);
    call.set_version(version);
    call.add_bodies(flatten(out.finish()));
    const std::string bytes = call.SerializeAsString();
    kafka::DescribeClusterRequest request;
    request.unknown_tags.add({kafka::kSourceRelayTag, bytes});
    const auto response = port.call<kafka::DescribeClusterResponse>(*client, request, 0);
    EXPECT_TRUE(last.ParseFromString(
        std::string(kafka::source_relay_bytes(response.body.unknown_tags).value())));
    if (last.error().code() != 0) return last.error().code();
    message = Message();
    ByteReader in(last.bodies(0));
    EXPECT_TRUE(message.read(in, version).ok());
    return 0;
  }

  acl::AclSet acls;
  acl::Authorizer authorizer{{true, {}, false}, no_audit_log()};
  testing_support::KafkaPort port;
  std::unique_ptr<testing_support::RawClient> client;
  proto::SourceRelayAnswer last;
};

TEST_F(RelayToSource, OnlyRequestsThatChangeNothingReachTheSource) {
  kafka::DeleteTopicsRequest deletion;
  EXPECT_EQ(relay(deletion, 4), 42);
  kafka::DescribeConfigsRequest of_broker;
  of_broker.resources.emplace_back().resource_type = 4;
  EXPECT_EQ(relay(of_broker, 4), 42);

  kafka::MetadataRequest creating;
  EXPECT_EQ(relay(creating, 3), 42);
  EXPECT_EQ(relay(creating, 12, "other"), 91);
  EXPECT_EQ(relay(creating, 12), 0);
  EXPECT_FALSE(creating.allow_auto_topic_creation);

  kafka::FetchRequest follower;
  follower.replica_id = 2;
  follower.max_wait_ms = 30'000;
  EXPECT_EQ(relay(follower, 13), 42);
  EXPECT_EQ(relay(follower, 12), 0);
  EXPECT_EQ(follower.replica_id, -1);
  EXPECT_EQ(follower.max_wait_ms, kafka::kMaxRelayedFetchWaitMs);
  EXPECT_EQ(follower.max_bytes, kafka::kMaxRelayedFetchBytes);
}

TEST_F(RelayToSource, OnlySelectedTopicsAndTheSchemasAreRead) {
  for (const auto& [name, error] :
       {std::pair("orders", 0), std::pair("_schemas", 0), std::pair("salaries", 29),
        std::pair("__consumer_offsets", 29)}) {
    kafka::FetchRequest fetch;
    fetch.topics.emplace_back().topic = name;
    EXPECT_EQ(relay(fetch, 12), error) << name;
    kafka::ListOffsetsRequest offsets;
    offsets.topics.emplace_back().name = name;
    EXPECT_EQ(relay(offsets, 7), error) << name;
  }
}

TEST_F(RelayToSource, OneBrokerConfigIsRead) {
  for (const auto& [key, error] :
       {std::pair("allow.everyone.if.no.acl.found", 0), std::pair("super.users", 42)}) {
    kafka::DescribeConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 4;
    resource.configuration_keys.emplace();
    resource.configuration_keys->emplace_back(key);
    EXPECT_EQ(relay(request, 4), error) << key;
  }
}

TEST_F(RelayToSource, ItNeedsAlterOnTheClusterAndAFetchNeedsReadOnTheCopy) {
  kafka::ListGroupsRequest listing;
  allow(acl::Operation::kDescribe, acl::Resource::kCluster, "kafka-cluster");
  EXPECT_EQ(relay(listing, 4), 31);
  allow(acl::Operation::kAlter, acl::Resource::kCluster, "kafka-cluster");
  EXPECT_EQ(relay(listing, 4), 0);

  kafka::FetchRequest fetch;
  fetch.topics.emplace_back().topic = "orders";
  allow(acl::Operation::kRead, acl::Resource::kTopic, "orders");
  EXPECT_EQ(relay(fetch, 12), 29);
  allow(acl::Operation::kRead, acl::Resource::kTopic, "e.orders");
  EXPECT_EQ(relay(fetch, 12), 0);
}

}  // namespace
}  // namespace barnabas::api
