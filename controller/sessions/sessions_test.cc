#include <gtest/gtest.h>

#include "controller/testing/controller_fixture.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

class SessionsTest : public ControllerTest {};

TEST_F(SessionsTest, AHeartbeatBeforeTheRegistrationCommitsClosesTheLink) {
  lead_with_brokers();
  node_->commits_by_itself = false;
  FakeBroker& broker = start_broker(4);
  ASSERT_TRUE(run_until([&] { return node_->in_flight() > 0; }));
  run(milliseconds(500));
  ASSERT_EQ(broker.links(), 1);
  proto::BrokerMessage message;
  message.mutable_heartbeat();
  broker.send(message);
  run(milliseconds(500));
  EXPECT_EQ(broker.links(), 2);
}

// Broker 1 proves a rollback and stops. Another controller then becomes active.
class StoppedWitnessTest : public ControllerTest {
 protected:
  void SetUp() override {
    lead_with_brokers();
    kill_broker(1);
    brokers_[1].identity.last_epoch = 1'000'000;
    start_broker(1);
    ASSERT_TRUE(run_until([&] { return is_stored(); }));
    kill_broker(1);
    run(RollbackWitnesses::kRemembered + seconds(2));
    ASSERT_FALSE(others_follow());
    on_loop([&] { node_->lose(); });
    on_loop([&] { node_->lead(); });
    run(RollbackWitnesses::kRemembered + seconds(2));
    ASSERT_FALSE(others_follow());
  }
  bool is_stored() const {
    return image().configs(metadata::ResourceType::kBrokerFile, metadata::kRollbackResource) !=
           nullptr;
  }
  bool others_follow() { return brokers_[2].broker->joined() || brokers_[3].broker->joined(); }
  void expect_the_rollback_to_end() {
    EXPECT_TRUE(run_until([&] { return others_follow() && !is_stored(); }));
  }
};

TEST_F(StoppedWitnessTest, S63_StopsTheOthersUntilItReturnsWithoutBeingAhead) {
  brokers_[1].identity.last_epoch = image().broker(BrokerId{1})->epoch.value();
  start_broker(1);
  expect_the_rollback_to_end();
}

TEST_F(StoppedWitnessTest, S63_StopsTheOthersUntilItsDiskIsReplaced) {
  brokers_[1].identity = {};
  start_broker(1);
  expect_the_rollback_to_end();
}

TEST_F(StoppedWitnessTest, S63_StopsTheOthersUntilItIsUnregistered) {
  proto::AdminRequest request;
  request.mutable_unregister_broker()->set_broker(1);
  ASSERT_EQ(ask(request).error().code(), 0);
  expect_the_rollback_to_end();
}

}  // namespace
}  // namespace barnabas::controller
