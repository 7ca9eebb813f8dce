// Faults of one disk among a broker's several, and the restart that brings a directory back.

#include <algorithm>

#include "tests/simulation/faults/fault_driver.h"

namespace barnabas::simulation {

bool FaultDriver::strike_a_directory(const PlannedFault& fault, const std::string& name) {
  broker::Broker* const process = cluster_.broker(name);
  if (cluster_.disk_count(name) == 1 || process == nullptr || !process->is_serving() ||
      cluster_.lacks_a_directory(name) || broken_disks_.contains(name) || wiped_one_is_away()) {
    return false;
  }
  const size_t index = fault.other % cluster_.disk_count(name);
  const auto random = seeded_random(fault.more);
  if (fault.kind == Fault::kReplaceDirectory) {
    const auto damages = [](Fault kind) {
      return kind == Fault::kDamageFile || kind == Fault::kDamageAndCrashAll;
    };
    if (options_.workload.moves.decommissions || std::ranges::any_of(options_.faults, damages) ||
        !may_wipe(name)) {
      return false;
    }
    note(fault, name);
    cluster_.cut_power(name);
    cluster_.replace_disk(name, index);
    start_later(name, fault.length);
    return true;
  }
  note(fault, name);
  Duration length = fault.length;
  if (fault.kind == Fault::kFailDirectory) {
    cluster_.fail_disk(name, index, /*reads_too=*/random->chance(50));
  } else if (fault.kind == Fault::kHangDirectory) {
    cluster_.hang_disk(name, index);
    length += options_.cluster.broker.flush_lag_max;
  } else {
    random->chance(50) ? cluster_.cut_power(name) : cluster_.stop(name);
    cluster_.unmount_disk(name, index);
    start_later(name, length / 2);
  }
  broken_disks_[name] = index;
  later(length, [this, name, index] {
    if (broken_disks_.erase(name) > 0) cluster_.mend_disk(name, index);
  });
  return true;
}

void FaultDriver::restart_for_directory(const std::string& name) {
  if (!cluster_.lacks_a_directory(name) || cluster_.paused(name) || away_.contains(name) ||
      cluster_.broker(name)->is_stopping() || wiped_one_is_away()) {
    return;
  }
  supervision_->chance(50) ? cluster_.stop(name) : cluster_.kill(name);
  start_later(name, std::chrono::milliseconds(200));
}

}  // namespace barnabas::simulation
