// A simulated quorum whose metadata is older than the baseline.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/testing/sim_quorum.h"
#include "metadata/baseline.h"
#include "metadata/records.h"

namespace barnabas::controller {
namespace {

using testing::AllOf;
using testing::HasSubstr;

// Far longer than a session timeout.
constexpr Duration kLongWait = seconds(30);

std::string records_of(const metadata::Image& image) {
  std::string out;
  image.for_each_record([&](const proto::Record& record) { out += record.ShortDebugString(); });
  return out;
}

class OldQuorum : public Quorum {
 public:
  // Leaves the controllers stopped, and the brokers running on a release of this level.
  OldQuorum(uint64_t seed, int32_t level) : Quorum(seed), level_(level) {
    start_all();
    EXPECT_TRUE(run_until([&] { return everybody_serves(); }));
    create(1, "kept");
    EXPECT_TRUE(run_until([&] { return created_.contains("kept"); }));
    proto::Decision decision;
    *decision.add_records() = metadata::migration_record();
    decision.mutable_records(0)->mutable_feature_level()->set_level(level);
    active()->committed_image().for_each_record([&](proto::Record record) {
      if (!record.has_register_broker()) return;
      proto::UnregisterBroker& removal = *decision.add_records()->mutable_unregister_broker();
      removal.set_id(record.register_broker().id());
      removal.set_epoch(record.register_broker().epoch());
      (*record.mutable_register_broker()->mutable_features())[metadata::kMetadataVersion].set_max(
          level);
      *decision.add_records() = std::move(record);
      proto::BrokerChange& unfencing = *decision.add_records()->mutable_broker_change();
      unfencing.set_id(removal.id());
      unfencing.set_epoch(removal.epoch());
      unfencing.set_fenced(false);
    });
    // No decision of a controller lowers the level, so this one bypasses its ledger.
    members_[active_id()].node->propose(metadata::serialize(decision), [](const auto&) {});
    run(seconds(1));
    EXPECT_TRUE(everybody_serves() && everybody_agrees());
    for (const int id : {1, 2, 3}) kill_controller(id);
  }

  void restart_broker(int id, int32_t max_level = metadata::kNewestMetadataVersion) {
    kill_broker(id);
    brokers_[id].identity.max_level = max_level;
    start_broker(id);
  }
  void start_controllers(std::initializer_list<int> ids) {
    for (const int id : ids) start_controller(id);
  }
  bool has_migrated() {
    return active() != nullptr && metadata::is_migrated(active()->committed_image());
  }
  // The response to an admin request after a long wait, in which the metadata must not change.
  std::string obstacles() {
    EXPECT_TRUE(run_until([&] { return active() != nullptr; }));
    const std::string before = records_of(active()->committed_image());
    run(kLongWait);
    EXPECT_TRUE(run_until([&] { return active() != nullptr; }));
    const metadata::Image& image = active()->committed_image();
    EXPECT_EQ(image.feature_level(metadata::kMetadataVersion), level_);
    EXPECT_EQ(records_of(image), before);
    std::string text;
    proto::AdminRequest request;
    request.mutable_describe_cluster();
    active()->call(request,
                   [&](const proto::AdminAnswer& answer) { text = answer.error().message(); });
    return text;
  }
  void expect_migration() {
    ASSERT_TRUE(run_until([&] { return has_migrated() && everybody_serves(); }, kLongWait));
    EXPECT_EQ(lost(), "");
  }

 private:
  const int32_t level_;
};

TEST(Migration, FollowsAFullStopWhicheverControllerIsKilledDuringIt) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    OldQuorum quorum(seed, 9);
    for (const int id : {1, 2, 3}) quorum.restart_broker(id);
    quorum.start_controllers({1, 2, 3});
    ASSERT_TRUE(quorum.run_until([&] {
      return quorum.active() != nullptr && metadata::is_migrated(quorum.active()->working_image());
    }));
    quorum.run(std::chrono::microseconds(200 * (seed - 1)));
    const int killed = static_cast<int>(seed % 3) + 1;
    quorum.kill_controller(killed, Simulation::Death::kPower);
    quorum.start_controller(killed);
    quorum.expect_migration();
  }
}

TEST(Migration, WaitsForAnOldBrokerThatRunsAndNamesBothWaysUp) {
  OldQuorum quorum(1, 7);
  for (const int id : {1, 3}) quorum.restart_broker(id);
  quorum.start_controllers({1, 2, 3});
  EXPECT_THAT(quorum.obstacles(), AllOf(HasSubstr("because broker 2 runs an older release"),
                                        HasSubstr("0.2.0"), HasSubstr("stop all nodes")));
  EXPECT_FALSE(quorum.brokers_[2].process->refused().has_value()) << "it keeps running";
  quorum.restart_broker(2);
  quorum.expect_migration();
}

TEST(Migration, AnOldBrokerThatWasCutOffIsRefusedAfterwards) {
  OldQuorum quorum(1, 9);
  for (const int id : {1, 3}) quorum.restart_broker(id);
  for (const char* controller : {"controller1", "controller2", "controller3"}) {
    quorum.network_.reachability().cut("broker2", controller);
  }
  quorum.start_controllers({1, 2, 3});
  ASSERT_TRUE(quorum.run_until([&] { return quorum.has_migrated(); }, kLongWait));
  quorum.network_.reachability().heal();
  const FakeBroker& old = *quorum.brokers_[2].process;
  ASSERT_TRUE(quorum.run_until([&] { return old.refused().has_value(); }, 4 * kLongWait));
  EXPECT_EQ(old.refused(), static_cast<int32_t>(ErrorCode::kUnsupportedVersion));
  quorum.restart_broker(2);
  quorum.expect_migration();
}

TEST(Migration, WaitsForEveryVoterAndLetsAnOlderOneLead) {
  OldQuorum quorum(1, 9);
  for (const int id : {1, 2, 3}) quorum.restart_broker(id);
  quorum.start_controllers({1, 2});
  EXPECT_THAT(quorum.obstacles(), HasSubstr("controller 3 is not connected"));
  quorum.min_level_ = 1;
  quorum.start_controller(3);
  EXPECT_THAT(quorum.obstacles(), HasSubstr("controller 3 runs an older release"));
  EXPECT_EQ(quorum.active_id(), 3);
  quorum.kill_controller(3);
  quorum.min_level_ = metadata::kOldestMetadataVersion;
  quorum.start_controller(3);
  quorum.expect_migration();
}

TEST(Migration, FollowsOnceALostVoterIsRemoved) {
  OldQuorum quorum(1, 9);
  for (const int id : {1, 2, 3}) quorum.restart_broker(id);
  quorum.start_controllers({1, 2});
  EXPECT_THAT(quorum.obstacles(), HasSubstr("barnabas quorum remove 3"));
  EXPECT_EQ(quorum.remove_voter(3), 0);
  quorum.expect_migration();
}

TEST(Migration, AFailingLoginHoldsItBackOnlyIfTheOldReleaseNeededNone) {
  for (const int32_t level : {7, 9}) {
    OldQuorum quorum(1, level);
    for (const int id : {1, 2}) quorum.restart_broker(id);
    quorum.kill_broker(3);
    quorum.start_controllers({1, 2, 3});
    for (Duration waited{}; waited < kLongWait; waited += milliseconds(500)) {
      for (auto& [id, member] : quorum.members_) member.controller->login_failed("wrong password");
      quorum.run(milliseconds(500));
    }
    EXPECT_EQ(quorum.has_migrated(), level == 9);
    quorum.restart_broker(3);
    quorum.expect_migration();
  }
}

}  // namespace
}  // namespace barnabas::controller
