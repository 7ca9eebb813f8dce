// Random histories of one streams group. Members, some of them static, start, stop, crash and
// stall, responses are lost, topics and settings change, appends fail and the coordinator moves.
// The checks:
//
//   - among the members that the coordinator cannot have removed yet, no task has two active
//     owners, and no process has two copies of a task;
//   - a load gives the state that was appended;
//   - after the faults end, the group becomes stable and each task has its owner and its standbys.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "broker/group/testing/consumer_world.h"
#include "broker/group/testing/first_violation.h"
#include "common/sim/bug_search.h"
#include "common/sim/probes.h"
#include "tools/sanitizers/seeds.h"

namespace barnabas::group {
namespace {

class StreamsHistory {
 public:
  explicit StreamsHistory(uint64_t seed)
      : random_(seeded_random(seed)), world_({}, seed), apps_(2 + random_->below(4)) {
    topology_.subtopologies["0"] = {.sources = {"in"}, .repartition_sinks = {"rekeyed"}};
    topology_.subtopologies["1"] = {.repartition_sources = {{"rekeyed"}}, .changelogs = {{"log"}}};
    settings_.session_timeout = kTimeout;
    settings_.assignment_interval = std::chrono::seconds(random_->below(2));
    settings_.initial_rebalance_delay = std::chrono::seconds(random_->below(2));
    reconfigure();
    world_.commits_at_once = false;
  }

  // Returns the first violation.
  std::string run() {
    for (int i = 0; i < 1500 && violation_.empty(); ++i) step_with_faults();
    if (violation_.empty()) converge();
    if (!world_.violations().empty()) report(world_.violations().front());
    return violation_;
  }

 private:
  using Error = kafka::ErrorCode;
  static constexpr std::chrono::milliseconds kTimeout{10'000};  // of sessions and revocations

  struct App {
    std::string id;  // empty: it is down
    std::string process;
    std::optional<std::string> instance;
    int32_t epoch = kJoinEpoch;
    Tasks owned;
    Tasks assigned;  // differs from `owned` during a revocation
    bool must_report = true;
    std::optional<Token> request;
    Instant sent{};
    Instant lease{};  // it is not removed before this
    Instant stalled_until{};

    void adopt() {
      must_report |= owned != assigned;
      owned = assigned;
    }
  };

  void report(const std::string& what) {
    if (violation_.empty()) violation_ = what;
  }

  void step_with_faults() {
    const uint64_t draw = random_->below(1000);
    const size_t index = random_->below(apps_.size());
    App& app = apps_[index];
    if (draw < 200) {
      if (!world_.uncommitted().empty()) world_.commit_next();
    } else if (draw < 300) {
      world_.advance(std::chrono::milliseconds(random_->below(800)));
    } else if (draw < 310) {
      fail_coordinator();
    } else if (draw < 313) {
      reconfigure();
    } else if (draw < 330) {
      delete_unfit_topics();
    } else if (app.id.empty()) {
      if (draw < 420) start(index);
    } else if (draw < 340) {
      const bool returns = app.instance.has_value() && draw < 335;
      StreamsHeartbeatCommand leave{"g", app.id, returns ? kStaticLeaveEpoch : kLeaveEpoch};
      leave.instance_id = app.instance;
      if (draw < 337) world_.send(std::move(leave));
      app = {};
    } else if (draw < 343) {
      app.stalled_until = world_.now().steady + std::chrono::seconds(random_->below(15));
    } else if (draw < 365) {
      app.must_report |= std::exchange(app.request, std::nullopt).has_value();
    } else if (world_.now().steady >= app.stalled_until) {
      step(app, /*gives_up=*/random_->chance(40));
    }
  }

  // An id may come back, in the same process or in another one.
  void start(size_t index) {
    apps_[index].id = absl::StrCat(index, "-", random_->below(3));
    apps_[index].process = absl::StrCat(random_->below(3));
    if (index % 2 == 1) apps_[index].instance = absl::StrCat("pod-", index);
  }

  void reconfigure() {
    if (partitions_ == 0 || random_->chance(50)) {
      partitions_ = 1 + static_cast<int32_t>(random_->below(5));
      world_.catalog.set_topic("in", partitions_);
    }
    settings_.standby_replicas = static_cast<int32_t>(random_->below(3));
    world_.catalog.set_settings(settings_);
  }

  void delete_unfit_topics() {
    for (const char* name : {"rekeyed", "log"}) {
      const auto topic = world_.catalog.topic_by_name(name);
      if (topic.has_value() && topic->partitions != partitions_) world_.catalog.delete_topic(name);
    }
  }

  void fail_coordinator() {
    if (!world_.uncommitted().empty()) {
      if (random_->chance(50)) return crash_between_records();
      return world_.fail_next(Error::kRequestTimedOut, /*kept=*/random_->chance(50));
    }
    const std::string before = world_.stored_state();
    random_->chance(50) ? world_.restart() : world_.restart_compacted();
    if (world_.stored_state() != before) report("a load gives another state");
  }

  // The records of a large step are split over batches, and a crash may keep only the first ones.
  void crash_between_records() {
    Effects kept;
    auto& records = kept.appends.emplace_back(world_.uncommitted().front()).records;
    records.resize(1 + random_->below(records.size()));
    world_.resign();
    world_.carry_out(std::move(kept));
    world_.fail_next(Error::kNotLeaderOrFollower, /*kept=*/true);
    world_.restart();
  }

  void step(App& app, bool gives_up) {
    if (app.request.has_value()) {
      if (!world_.answered(*app.request)) return;
      hear(app, world_.get<StreamsHeartbeatAnswer>(*app.request));
      app.request.reset();
      return check_owners();
    }
    if (gives_up) app.adopt();
    StreamsHeartbeatCommand beat{"g", app.id, app.epoch};
    beat.instance_id = app.instance;
    if (std::exchange(app.must_report, false)) beat.owned = app.owned;
    if (app.epoch == kJoinEpoch) {
      beat.topology = topology_;
      beat.process_id = app.process;
      beat.rebalance_timeout_ms = static_cast<int32_t>(kTimeout.count());
    }
    app.sent = world_.now().steady;
    app.request = world_.send(std::move(beat));
  }

  void hear(App& app, const StreamsHeartbeatAnswer& answer) {
    if (answer.error == Error::kFencedMemberEpoch || answer.error == Error::kUnknownMemberId ||
        answer.error == Error::kFencedInstanceId) {
      app.epoch = kJoinEpoch;
      app.owned = app.assigned = {};
    } else if (answer.error != Error::kNone && answer.error != Error::kNotCoordinator &&
               answer.error != Error::kCoordinatorNotAvailable &&
               answer.error != Error::kUnreleasedInstanceId) {
      report("unexpected error: " + answer.message);
    }
    app.must_report |= answer.error != Error::kNone;
    if (answer.error != Error::kNone) return;
    for (const InternalTopicSpec& topic : answer.topics_to_create) {
      world_.catalog.set_topic(topic.name, topic.partitions);
    }
    app.epoch = answer.member_epoch;
    app.assigned = answer.assignment.value_or(app.assigned);
    if (std::ranges::includes(app.assigned.active, app.owned.active) &&
        std::ranges::includes(app.assigned.standby, app.owned.standby)) {
      app.adopt();
      app.lease = app.sent + kTimeout;
    }
  }

  void check_owners() {
    std::set<TaskId> active;
    std::set<std::pair<TaskId, std::string>> copies;
    for (const App& app : apps_) {
      if (app.lease <= world_.now().steady) continue;
      for (const TaskId& task : app.owned.active) {
        if (!active.insert(task).second) report("a task has two active owners");
      }
      for (const TaskSet* tasks : {&app.owned.active, &app.owned.standby}) {
        for (const TaskId& task : *tasks) {
          if (!copies.emplace(task, app.process).second) report("a process has two copies");
        }
      }
    }
  }

  void converge() {
    world_.commits_at_once = true;
    world_.commit_all();
    for (size_t index = 0; index < apps_.size(); ++index) {
      if (apps_[index].id.empty()) start(index);
    }
    for (int round = 0; round < 160; ++round) {
      delete_unfit_topics();
      for (App& app : apps_) step(app, /*gives_up=*/true);
      world_.advance(std::chrono::milliseconds(250));
    }
    const auto group = world_.get<DescribeStreamsAnswer>(world_.send(DescribeStreamsCommand{"g"}));
    std::set<std::string> processes;
    std::ptrdiff_t active = 0;
    std::ptrdiff_t standby = 0;
    for (const App& app : apps_) {
      if (app.lease <= world_.now().steady) report("the group does not converge: no lease");
      processes.insert(app.process);
      active += std::ssize(app.owned.active);
      standby += std::ssize(app.owned.standby);
    }
    const std::ptrdiff_t tasks = partitions_;  // of each subtopology
    const auto standbys =
        std::min<std::ptrdiff_t>(settings_.standby_replicas, std::ssize(processes) - 1);
    if (group.state != GroupState::kStable || group.members.size() != apps_.size() ||
        active != 2 * tasks || standby != standbys * tasks) {
      report(absl::StrCat("the group does not converge: it is ", name_of(group.state), " with ",
                          active, " active tasks and ", standby, " standbys"));
    }
    fail_coordinator();
  }

  const std::unique_ptr<Random> random_;
  ConsumerWorld world_;
  std::vector<App> apps_;
  Topology topology_;
  metadata::StreamsGroupSettings settings_;
  int32_t partitions_ = 0;
  std::string violation_;
};

TEST(StreamsSimulation, HoldsInRandomHistories) {
  const char* asked = std::getenv("BARNABAS_SEEDS");
  const uint64_t seeds = asked == nullptr ? seeds_in_this_build(200) : std::stoull(asked);
  EXPECT_EQ(first_violation<StreamsHistory>(seeds), "");
  EXPECT_GT(reached_branches()["group: a task was revoked"], seeds);
}

TEST(StreamsSimulation, FindsATaskThatMovesBeforeItsRevocation) {
  for (const char* violation : {"two active owners", "two copies"}) {
    const auto search = [&] { return first_violation<StreamsHistory>(200, violation); };
    EXPECT_NE(finding_with_bug("group: does not wait for a task's revocation", search), "")
        << violation;
  }
}

}  // namespace
}  // namespace barnabas::group
