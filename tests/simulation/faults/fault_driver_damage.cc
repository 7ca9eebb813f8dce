// Damage to the files of one broker, which is part of the fault model (fault_driver.h).

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "tests/simulation/faults/fault_driver.h"
#include "tests/simulation/faults/file_damage.h"

namespace barnabas::simulation {

bool FaultDriver::strike_with_damage(const PlannedFault& fault) {
  if (!survives_damage(options_)) return false;
  const std::string name = damaged_broker();
  const auto random = seeded_random(fault.more);
  if (fault.kind == Fault::kDamageAndCrashAll) {
    note(fault, name);
    const bool power = random->chance(50);
    for (const std::string& node : cluster_.names()) {
      if (power) {
        cluster_.cut_power(node);
      } else {
        cluster_.kill(node);
      }
      // The worst order: the damaged broker and the controllers are back long before the others.
      const bool first = node == name || !Cluster::is_broker(node);
      const uint64_t spread =
          static_cast<uint64_t>(fault.length.count()) / (first && fault.other % 2 == 0 ? 10 : 1);
      start_later(node, Duration(1 + static_cast<int64_t>(random->below(spread + 1))));
    }
    damage_due_.push_back(random->next());
    return true;
  }
  if (!cluster_.running(name)) return false;
  note(fault, name);
  switch (random->below(4)) {
    case 0:
      damage(random->next());
      return true;
    case 1:
      cluster_.stop(name);
      break;
    case 2:
      cluster_.kill(name);
      break;
    default:
      cluster_.cut_power(name);
  }
  damage_due_.push_back(random->next());
  start_later(name, fault.length);
  return true;
}

std::string FaultDriver::damaged_broker() const {
  const auto brokers = static_cast<uint64_t>(options_.cluster.brokers);
  return Cluster::broker_name(static_cast<int>(1 + options_.seed % brokers));
}

void FaultDriver::damage(uint64_t seed) {
  const std::string name = damaged_broker();
  const auto random = seeded_random(seed);
  const size_t index = seed % cluster_.disk_count(name);
  storage::MemoryDisk& disk = cluster_.disk(name, index);
  const std::string path =
      pick_file(disk, Cluster::directory_path(index), options_.damaged_suffix, *random);
  if (path.empty()) return;
  // A file system does not cut or remove a file under a running process.
  const auto how = static_cast<FileDamage>(random->below(cluster_.running(name) ? 2 : 4));
  const uint64_t at = damage_file(disk, path, how, *random);
  cluster_.note(absl::StrCat("damage ", name, ": ", path, ", ", to_string(how), " at ", at));
  damaged_files_.insert(path.substr(path.rfind('/') + 1));
}

void FaultDriver::start_damaged_broker() {
  const std::string name = damaged_broker();
  for (const uint64_t seed : std::exchange(damage_due_, {})) damage(seed);
  cluster_.start(name);
  // The operator replaces a disk if the broker refuses to use it and names a damaged file.
  const std::string why = cluster_.running(name)
                              ? cluster_.conditions(name).list()[Condition::kLogDirectoryOffline]
                              : cluster_.exits().back().why.ToString();
  const auto named = [&](const std::string& file) { return why.find(file) != std::string::npos; };
  if (!healed_ || !std::ranges::any_of(damaged_files_, named)) return;
  cluster_.kill(name);
  if (cluster_.disk_count(name) == 1) {
    cluster_.wipe(name);
  } else {
    for (size_t i = 0; i < cluster_.disk_count(name); ++i) {
      if (named(Cluster::directory_path(i) + "/")) cluster_.replace_disk(name, i);
    }
  }
  cluster_.start(name);
}

}  // namespace barnabas::simulation
