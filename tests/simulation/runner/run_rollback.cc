// The last fault of some runs: all controllers are put back to an old copy of their disks, and
// later get the newest ones again (S63). Producers write meanwhile. The rest of the run shows that
// nothing was deleted, and that every acknowledged record was stored.
//
// A rollback is noticed only by a broker that has seen lost metadata, and the old quorum would
// acknowledge admin requests that are then lost. So it comes once the operators have finished, and
// after every broker has stored a tenure that the copy lacks. For the same reason no operator is at
// work when the copy is taken: it would try to finish that work at the old quorum.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

// A broker writes metadata-seen once a second.
constexpr Duration kUntilTenureIsStored = std::chrono::seconds(3);
// Long enough for the old quorum to fence every broker, and for retention and sweeps to run.
constexpr uint64_t kRollbackSecondsMax = 20;

// None while no controller is active.
Uuid active_tenure(Cluster& cluster) {
  ControllerProcess* const active = cluster.active_controller();
  return active == nullptr ? Uuid() : active->controller().committed_image().history().newest().id;
}

}  // namespace

// A disk's image has only what was synced, as after a power cut.
Run::ControllerCopies Run::copy_controllers() {
  ControllerCopies copies;
  for (const std::string& name : cluster_.controller_names()) {
    copies.emplace(name, ControllerCopy{cluster_.disk(name).image(), cluster_.store(name)});
  }
  return copies;
}

// All at once: a controller that kept running would recognize the others' disks as restored.
Run::ControllerCopies Run::replace_controllers(const ControllerCopies& copies) {
  for (const std::string& name : cluster_.controller_names()) cluster_.kill(name);
  ControllerCopies replaced = copy_controllers();
  for (const auto& [name, copy] : copies) {
    cluster_.disk(name).restore(copy.disk);
    cluster_.store(name) = copy.store;
  }
  for (const std::string& name : cluster_.controller_names()) cluster_.start(name);
  return replaced;
}

bool Run::begin_new_tenure() {
  const Uuid before = active_tenure(cluster_);
  ControllerCopies last = replace_controllers({});
  if (options_.rollback == Rollback::kToLastTenure) old_controllers_ = std::move(last);
  return until([&] { return active_tenure(cluster_) != before && whole(); },
               options_.liveness_limit, "all brokers know a new tenure") &&
         until([] { return false; }, kUntilTenureIsStored, "");
}

// Adds the brokers that report the rollback to `refusing`.
void Run::look_at_refusals(std::set<std::string>& refusing) {
  const Uuid tenure = active_tenure(cluster_);
  for (const std::string& name : cluster_.broker_names()) {
    broker::Broker* const broker = cluster_.broker(name);
    if (broker == nullptr) continue;
    if (!tenure.is_none() && broker->session().image().history().newest().id == tenure) {
      return findings_.report("S63 no broker follows a quorum that was rolled back",
                              name + " has applied its metadata");
    }
    if (!refusing.contains(name) &&
        cluster_.conditions(name).list().contains(Condition::kMetadataRolledBack)) {
      refusing.insert(name);
    }
  }
}

bool Run::run_old_controllers() {
  const auto random = cluster_.fork("rollback");
  const std::vector<std::string> brokers = cluster_.broker_names();
  std::set<std::string> refusing;
  const auto all_refuse = [&] {
    look_at_refusals(refusing);
    return refusing.size() == brokers.size();
  };
  if (!until(all_refuse, options_.liveness_limit, "running brokers report the rollback")) {
    return false;
  }
  for (const std::string& name : brokers) {
    // A broker with damaged files may come back with an empty disk, which shows no rollback.
    if (faults_.has_damaged() || !random->chance(40)) continue;
    cluster_.kill(name);
    cluster_.start(name);
    refusing.erase(name);
  }
  const auto keep_looking = [&] {
    look_at_refusals(refusing);
    return false;
  };
  return until(all_refuse, options_.liveness_limit, "restarted brokers report the rollback") &&
         until(keep_looking, std::chrono::seconds(1 + random->below(kRollbackSecondsMax)), "");
}

bool Run::roll_back_and_return() {
  if (!begin_new_tenure()) return false;
  cluster_.note("roll the controllers back");
  is_rolled_back_ = true;
  workload_.resume_producers();
  const ControllerCopies newest = replace_controllers(old_controllers_);
  if (!run_old_controllers()) return false;
  cluster_.note("bring the controllers' newest disks back");
  replace_controllers(newest);
  is_rolled_back_ = false;
  ++happened_.rollbacks;
  workload_.stop_producers();
  return until([this] { return workload_.finished() && whole(); }, options_.liveness_limit,
               "the brokers return to the newest metadata, and the producers finish");
}

}  // namespace barnabas::simulation
