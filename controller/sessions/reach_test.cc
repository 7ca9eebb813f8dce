#include "controller/sessions/reach.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "controller/testing/controller_fixture.h"
#include "security/acl/authorizer.h"

namespace barnabas::controller {
namespace {

class ReachTest : public ControllerTest {
 protected:
  ReachTest() {
    lead_with_brokers();
    run(seconds(1));
  }

  // Standby 2 reports these brokers, as often as a real one.
  void standby_reaches(std::initializer_list<int> brokers, Duration time) {
    proto::ReachReport report;
    for (const int id : brokers) report.add_brokers(id);
    for (; time > Duration::zero(); time -= Reach::kReportEvery) {
      on_loop([&] { node_->receive_note(ControllerId{2}, report.SerializeAsString()); });
      run(Reach::kReportEvery);
    }
  }
  void cut_off_broker_3() { network_.reachability().cut("controller1", "broker3"); }
  std::vector<std::string> events(const std::string& type) {
    proto::AdminRequest request;
    request.mutable_list_events()->add_types(type);
    const proto::AdminAnswer answer = ask(request);
    std::vector<std::string> out;
    for (const proto::Event& event : answer.list_events().events()) out.push_back(event.detail());
    return out;
  }
  // The brokers in the last report of a standby with this authorizer.
  int reported_with(AuthorizerConfig config) {
    authorizer_ = &guard_.emplace(std::move(config), no_audit_log());
    restart();
    guard_->publish(image().acls());
    node_->follows = ControllerId{2};
    run(seconds(1));
    proto::ReachReport report;
    EXPECT_TRUE(report.ParseFromString(node_->notes.empty() ? "" : node_->notes.back().second));
    return report.brokers_size();
  }

  const std::vector<std::string> evidence_ = {
      "controller 1 reached 2 broker(s) and controller 2 reached 3; cut off from controller 1: 3"};
  std::optional<acl::Authorizer> guard_;
};

TEST_F(ReachTest, HandsOverWithItsEvidenceBeforeTheBrokerIsFenced) {
  cut_off_broker_3();
  for (int i = 0; i < 20 && node_->changes.empty(); ++i) {
    standby_reaches({1, 2, 3}, Reach::kReportEvery);
  }
  EXPECT_EQ(node_->changes, std::vector<std::string>{"transfer 2"});
  EXPECT_FALSE(image().broker(BrokerId{3})->fenced);
  EXPECT_EQ(controller_->reach().hand_overs(), 1);
  EXPECT_EQ(events("controller_handover"), evidence_);
}

TEST_F(ReachTest, AFailedTransferIsTriedAgainLater) {
  cut_off_broker_3();
  standby_reaches({1, 2, 3}, seconds(2));
  on_loop([&] { node_->end_change(absl::DeadlineExceededError("it did not take over")); });
  standby_reaches({1, 2, 3}, ReachPolicy::kRetryAfter - seconds(1));
  EXPECT_EQ(node_->changes.size(), 1U);
  standby_reaches({1, 2, 3}, seconds(2));
  EXPECT_EQ(node_->changes.size(), 2U);
}

TEST_F(ReachTest, OnlyReportsOnceIfTheSettingSaysSo) {
  proto::AdminRequest request;
  proto::ConfigResource& cluster = *request.mutable_alter_configs()->add_resources();
  cluster.set_type(proto::RESOURCE_BROKER);
  cluster.add_changes()->set_key("broker.demotion.enable");
  cluster.mutable_changes(0)->set_value("false");
  ASSERT_EQ(ask(request).alter_configs().resources(0).error().code(), 0);
  cut_off_broker_3();
  standby_reaches({1, 2, 3}, seconds(5));
  EXPECT_TRUE(node_->changes.empty());
  EXPECT_EQ(controller_->reach().cut_off_brokers(), 1U);
  EXPECT_EQ(events("controller_cut_off"), evidence_);
}

TEST_F(ReachTest, ABrokerThatIsCutOffIsShownAsFenced) {
  cut_off_broker_3();
  ASSERT_TRUE(run_until([&] { return image().broker(BrokerId{3})->fenced; }));
  proto::AdminRequest request;
  request.mutable_describe_cluster();
  EXPECT_EQ(ask(request).describe_cluster().brokers(2).state(), "fenced");
}

TEST_F(ReachTest, S106_ADeadOrUnknownBrokerCausesNoHandOver) {
  kill_broker(3);
  standby_reaches({1, 2, 3}, Reach::kStandbyRemembers + Reach::kReportEvery);
  standby_reaches({1, 2, 7, 8}, seconds(3));
  EXPECT_TRUE(node_->changes.empty());
}

TEST_F(ReachTest, S106_ABrokerThatWaitsForItsRegistrationCountsAsReached) {
  node_->commits_by_itself = false;
  kill_broker(3);
  start_broker(3);
  standby_reaches({1, 2, 3}, seconds(3));
  ASSERT_FALSE(brokers_[3].broker->joined());
  EXPECT_TRUE(node_->changes.empty());
}

TEST_F(ReachTest, AStandbyReportsTheBrokersThatCallIt) {
  EXPECT_EQ(reported_with({.enabled = true, .super_users = {kAnonymousPrincipal}, .strict = true}),
            3);
}

TEST_F(ReachTest, S106_AStandbyDoesNotCountAPeerThatMayNotBeABroker) {
  EXPECT_EQ(reported_with({.enabled = true, .super_users = {"User:node"}, .strict = true}), 0);
}

TEST_F(ReachTest, AStandbyDoesNotCountAnotherProcessWithABrokersId) {
  on_loop([&] { node_->lose(); });
  node_->follows = ControllerId{2};
  kill_broker(3);
  brokers_[3].identity.directory = Uuid();
  start_broker(3);
  run(seconds(3));
  proto::ReachReport report;
  ASSERT_FALSE(node_->notes.empty());
  ASSERT_TRUE(report.ParseFromString(node_->notes.back().second));
  EXPECT_EQ(report.brokers_size(), 2);
}

TEST_F(ReachTest, S107_ABrokerThatHasResignedWithoutCauseGetsNewLeaderEpochs) {
  ask(create("t", 3, 3));
  const auto leaderships = [&] {
    int count = 0;
    for (const auto& partition : image().topic_by_name("t")->partitions) {
      count += partition.leader == BrokerId{1} ? 1 : 0;
    }
    return count;
  };
  const auto resign_at = [&](int64_t applied) {
    proto::BrokerMessage message;
    message.mutable_heartbeat()->set_applied(applied);
    message.mutable_heartbeat()->set_ready(true);
    message.mutable_heartbeat()->set_resigned(true);
    brokers_[1].broker->send(message);
    run(milliseconds(10));
  };
  resign_at(image().index().value() - 1);  // the cause may be in the next entry
  EXPECT_EQ(leaderships(), 1);
  resign_at(image().index().value());
  EXPECT_EQ(leaderships(), 0);
  EXPECT_TRUE(run_until([&] { return !image().broker(BrokerId{1})->fenced; }));
}

}  // namespace
}  // namespace barnabas::controller
