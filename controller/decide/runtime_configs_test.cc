// The settings that brokers apply while they run, and the subscriptions to client metrics.

#include <gtest/gtest.h>

#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/configs.h"
#include "metadata/settings/client_metrics.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::controller {
namespace {

class RuntimeConfigsTest : public ::testing::Test {
 protected:
  RuntimeConfigsTest() {
    for (const int broker : {1, 2}) cluster_.start(broker);
  }

  ErrorCode set(int type, const std::string& name, const std::string& key,
                const std::string& value) {
    proto::AlterConfigsRequest request;
    proto::ConfigResource& resource = *request.add_resources();
    resource.set_type(type);
    resource.set_name(name);
    proto::ConfigChange& change = *resource.add_changes();
    change.set_operation(proto::ConfigChange::SET);
    change.set_key(key);
    change.set_value(value);
    const auto decided = decide_alter_configs(cluster_.image(), request, cluster_.limits);
    cluster_.commit(decided.decision);
    return code_of(decided.answer.resources(0).error());
  }
  ErrorCode subscribe(const std::string& name, const std::string& key, const std::string& value) {
    return set(proto::RESOURCE_CLIENT_METRICS, name, key, value);
  }
  metadata::ConfigMap of(int32_t broker) const {
    return metadata::runtime_values(cluster_.image(), BrokerId{broker});
  }

  Cluster cluster_;
};

TEST_F(RuntimeConfigsTest, AValueForOneBrokerOverridesTheOneForAll) {
  EXPECT_EQ(set(proto::RESOURCE_BROKER, "", "max.connections", "9"), ErrorCode::kNone);
  EXPECT_EQ(set(proto::RESOURCE_BROKER, "1", "max.connections", "5"), ErrorCode::kNone);
  EXPECT_EQ(of(1).at("max.connections"), "5");
  EXPECT_EQ(of(2).at("max.connections"), "9");
}

TEST_F(RuntimeConfigsTest, WhatWouldFailOpenOrLockOutIsRefused) {
  for (const auto& [key, value] :
       metadata::ConfigMap{{"listener.name.in.ssl.client.auth", "required"},
                           {"listener.name.in.max.connections", "5"},
                           {"max.connection.creation.rate", "5"},
                           {"max.connections", "many"},
                           {"max.connections.per.ip", "0"},
                           {"max.connections.per.ip.overrides", "host"},
                           {"ssl.keystore.location", "/k"}}) {
    EXPECT_NE(set(proto::RESOURCE_BROKER, "1", key, value), ErrorCode::kNone) << key;
  }
  EXPECT_TRUE(of(1).empty());
  EXPECT_EQ(set(proto::RESOURCE_BROKER, "1", "num.io.threads", "4"), ErrorCode::kNone);
}

TEST_F(RuntimeConfigsTest, SubscriptionsAreCheckedAndLimited) {
  EXPECT_EQ(subscribe("s", "interval.ms", "99"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(subscribe("s", "match", "user=a"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(subscribe("s", "match", "client_id=("), ErrorCode::kInvalidConfig);
  EXPECT_EQ(subscribe("", "metrics", "*"), ErrorCode::kInvalidRequest);
  for (size_t i = 0; i < metadata::kMaxClientMetricsSubscriptions; ++i) {
    ASSERT_EQ(subscribe(std::to_string(i), "metrics", "a,b"), ErrorCode::kNone);
  }
  EXPECT_EQ(subscribe("s", "metrics", "*"), ErrorCode::kPolicyViolation);
  EXPECT_EQ(subscribe("0", "match", "client_id=app-.*"), ErrorCode::kNone);
  const auto first = metadata::client_metrics_subscriptions(cluster_.image()).front();
  EXPECT_EQ(first.metrics, (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(first.matches({"", "app-1"}));
  EXPECT_FALSE(first.matches({"", "my-app-1"}));
}

}  // namespace
}  // namespace barnabas::controller
