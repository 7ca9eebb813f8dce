// A broker's session and three fake controllers that the test drives, in virtual time.

#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/session/session.h"
#include "broker/testing/hand_controller.h"
#include "common/sim/sim_transport.h"
#include "common/sim/simulation.h"
#include "proto/session.pb.h"

namespace barnabas::testing_support {

struct HandEvents final : broker::SessionEvents {
  absl::Status registered(const std::string& cluster_id, BrokerEpoch epoch) override {
    log.push_back("registered " + cluster_id + " " + std::to_string(epoch.value()));
    return cannot_keep_epoch;
  }
  void controllers_changed(const std::vector<Endpoint>& controllers) override {
    log.push_back("told");
    told = controllers;
  }
  void image_changed(const metadata::Image& image, const metadata::Delta& delta,
                     bool own) override {
    indexes.push_back(image.index().value());
    whole.push_back(delta.whole);
    reached_own.push_back(own);
  }
  void caught_up() override {
    log.push_back("caught up");
    if (on_caught_up) on_caught_up();
  }
  void fenced(bool fenced) override { log.push_back(fenced ? "fenced" : "unfenced"); }
  void proposal_answered(const partition::InSyncProposal& proposal,
                         kafka::ErrorCode error) override {
    log.push_back("answered " + std::to_string(proposal.partition.index.value()) + " " +
                  std::to_string(static_cast<int>(error)));
  }
  void may_shut_down() override { log.push_back("may shut down"); }
  void refused(absl::Status why) override {
    log.push_back("refused: " + std::string(why.message()));
  }

  std::ptrdiff_t times(const std::string& line) const {
    return std::count(log.begin(), log.end(), line);
  }
  bool has(const std::string& line) const { return times(line) > 0; }

  absl::Status cannot_keep_epoch;
  std::function<void()> on_caught_up;
  std::vector<std::string> log;
  std::vector<int64_t> indexes;
  std::vector<bool> whole;
  std::vector<bool> reached_own;
  std::vector<Endpoint> told;
};

class SessionPort : public testing::Test {
 protected:
  using Kind = proto::BrokerMessage::KindCase;

  SessionPort()
      : simulation_(7),
        network_(simulation_),
        broker_(simulation_.start_node("broker")),
        transport_(network_, "broker"),
        random_(seeded_random(1)) {
    for (int id = 1; id <= 3; ++id) {
      controllers_.push_back(std::make_unique<HandController>(id, simulation_, network_, quorum_));
      options_.controllers.push_back(controllers_.back()->endpoint());
    }
    options_.self = BrokerId{1};
    options_.incarnation = Uuid::make(*random_);
    options_.directories = [id = Uuid::make(*random_)](proto::Register& out) {
      out.add_directories(id.bytes());
      out.set_last_epoch(-1);
    };
  }

  // Creates the session from the current options_.
  void make() {
    session_ = std::make_unique<broker::Session>(options_, transport_, broker_, *random_, events_);
  }
  void start(int active_controller) {
    quorum_.active = active_controller;
    if (session_ == nullptr) make();
    session_->start({{"PLAINTEXT", "127.0.0.1", 9092, "PLAINTEXT"}});
  }
  void start_and_catch_up(int active_controller) {
    start(active_controller);
    ASSERT_TRUE(until([&] { return events_.has("caught up"); }));
  }

  HandController& controller(int id) { return *controllers_[static_cast<size_t>(id - 1)]; }
  HandController& active() { return controller(quorum_.active); }
  bool until(std::function<bool()> done, Duration limit = std::chrono::seconds(2)) {
    return simulation_.run_until([&] { return done(); }, simulation_.now() + limit);
  }
  void pass(Duration time) { simulation_.run_for(time); }
  // Runs until the active controller has received `count` messages of this kind.
  bool until_had(Kind kind, size_t count, Duration limit = std::chrono::seconds(2)) {
    return until([&] { return active().count(kind) >= count; }, limit);
  }

  Simulation simulation_;
  SimNetwork network_;
  SimExecutor& broker_;
  SimTransport transport_;
  std::unique_ptr<Random> random_;
  Quorum quorum_;
  std::vector<std::unique_ptr<HandController>> controllers_;
  broker::SessionOptions options_;
  HandEvents events_;
  std::unique_ptr<broker::Session> session_;
};

}  // namespace barnabas::testing_support
