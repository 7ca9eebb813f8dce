#include <gtest/gtest.h>

#include <string>

#include "controller/decide/features.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/delete_topics.h"

namespace barnabas::controller {
namespace {

class DeletionGuards : public ::testing::Test {
 protected:
  static constexpr char kProtection[] = "deletion.protection.enable";

  void begin() {
    cluster_.finalize();
    for (const int32_t broker : {1, 2}) cluster_.start(broker);
    cluster_.create("t", {{1}});
  }
  ~DeletionGuards() override { EXPECT_EQ(cluster_.broken(), ""); }

  proto::Error delete_topic(const std::string& name, bool by_id = false) {
    proto::DeleteTopicsRequest request;
    proto::TopicName& topic = *request.add_topics();
    by_id ? topic.set_id(cluster_.id(name).topic.bytes()) : topic.set_name(name);
    const auto decided = decide_delete_topics(cluster_.image(), request, cluster_.limits);
    cluster_.commit(decided.decision);
    const proto::Error& error = decided.answer.topics(0).error();
    EXPECT_EQ(cluster_.image().topic_by_name(name) == nullptr, error.code() == 0);
    return error;
  }

  Cluster cluster_;
};

TEST_F(DeletionGuards, TheControllersFileDisablesDeletion) {
  begin();
  cluster_.limits.may_delete_topics = false;
  EXPECT_EQ(code_of(delete_topic("t")), ErrorCode::kTopicDeletionDisabled);
}

TEST_F(DeletionGuards, OneBrokersFileDisablesDeletionUntilThatBrokerIsUnregistered) {
  begin();
  cluster_.set_config(proto::RESOURCE_BROKER_FILE, "2", "delete.topic.enable", "false");
  cluster_.fence(2);
  const proto::Error error = delete_topic("t", /*by_id=*/true);
  EXPECT_EQ(code_of(error), ErrorCode::kTopicDeletionDisabled);
  EXPECT_NE(error.message().find("broker 2"), std::string::npos) << error.message();
  proto::UnregisterBrokerRequest request;
  request.set_broker(2);
  cluster_.commit(decide_unregister_broker(cluster_.image(), request).decision);
  EXPECT_EQ(code_of(delete_topic("t")), ErrorCode::kNone);
}

TEST_F(DeletionGuards, AProtectedTopicStaysUntilItsSettingIsCleared) {
  begin();
  cluster_.create("kept", {{1}}, {{kProtection, "TRUE"}});
  EXPECT_EQ(code_of(delete_topic("kept")), ErrorCode::kPolicyViolation);
  EXPECT_EQ(code_of(delete_topic("kept", /*by_id=*/true)), ErrorCode::kPolicyViolation);
  EXPECT_EQ(code_of(delete_topic("t")), ErrorCode::kNone);
  cluster_.set_config(proto::RESOURCE_TOPIC, "kept", kProtection, "false");
  EXPECT_EQ(code_of(delete_topic("kept")), ErrorCode::kNone);
}

}  // namespace
}  // namespace barnabas::controller
