#include <gtest/gtest.h>

#include "controller/testing/controller_fixture.h"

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

}  // namespace
}  // namespace barnabas::controller
