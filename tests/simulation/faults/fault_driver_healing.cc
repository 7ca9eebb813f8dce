// What ends a fault: processes that are started again, networks that are mended; and at the end the
// healing of everything, or first of a majority only.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "metadata/settings/config_keys.h"
#include "tests/simulation/faults/fault_driver.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kSupervision = std::chrono::milliseconds(50);
// With one replica less there are still as many as any topic's min.insync.replicas asks for.
constexpr size_t kReplicasMin = 3;

// May it have a leader while these are away? Nobody else holds all that was acknowledged.
bool led_without(const std::set<std::string>& away, const metadata::PartitionImage& partition) {
  const auto is_there = [&away](BrokerId broker) {
    return away.count(Cluster::broker_name(broker.value())) == 0;
  };
  return std::any_of(partition.in_sync.begin(), partition.in_sync.end(), is_there) ||
         std::any_of(partition.eligible.begin(), partition.eligible.end(), is_there);
}

// S30: the only member that is not away is unconfirmed, and needs the log of one of the others.
bool lacks_second_log(const std::set<std::string>& away,
                      const metadata::PartitionImage& partition) {
  std::vector<BrokerId> members = partition.in_sync;
  members.insert(members.end(), partition.eligible.begin(), partition.eligible.end());
  const size_t absent = std::erase_if(members, [&away](BrokerId broker) {
    return away.contains(Cluster::broker_name(broker.value()));
  });
  return absent > 0 && members.size() == 1 && partition.is_unconfirmed(members.front());
}

}  // namespace

void FaultDriver::bring_up(const std::string& name) {
  if (cluster_.running(name) || away_.count(name) != 0) return;
  if (name == damaged_broker()) return start_damaged_broker();
  cluster_.start(name);
}

void FaultDriver::start_later(const std::string& name, Duration delay) {
  later(delay, [this, name] { bring_up(name); });
}

// What is cut once everything is healed is cut on purpose.
void FaultDriver::mend_later(Duration delay, const std::string& a, const std::string& b) {
  later(delay, [this, a, b] {
    if (healed_) return;
    cluster_.note(absl::StrCat("mend ", a, " - ", b));
    cluster_.network().reachability().mend(a, b);
  });
}

// What ended for whatever reason is started again after a while, as service managers do; also what
// exits again and again.
void FaultDriver::supervise() {
  const auto attend = [this](const std::string& name) {
    cluster_.running(name) ? restart_for_directory(name) : bring_up(name);
  };
  if (healed_) {
    for (const std::string& name : cluster_.names()) attend(name);
  } else if (supervision_->chance(3)) {
    attend(cluster_.names()[supervision_->below(cluster_.names().size())]);
  }
  later(kSupervision, [this] { supervise(); });
}

// The process has noticed already, or does so now. What was not synced is lost.
void FaultDriver::end_of_power(std::string name) {
  if (without_power_.erase(name) == 0) return;
  if (cluster_.running(name)) return cluster_.cut_power(name);
  const auto random = seeded_random(cluster_.simulation().events_run());
  for (size_t i = 0; i < cluster_.disk_count(name); ++i) cluster_.disk(name, i).crash(*random);
}

void FaultDriver::heal() {
  cluster_.note("heal everything");
  away_.clear();
  repair();
}

void FaultDriver::repair() {
  healed_ = true;
  for (auto& [number, fault] : gray_) fault.heal();
  cluster_.network().reachability().heal();
  while (!without_power_.empty()) end_of_power(*without_power_.begin());
  while (!copies_.empty()) end_copy(std::string(copies_.begin()->first));
  for (const auto& [name, index] : std::exchange(broken_disks_, {}))
    cluster_.mend_disk(name, index);
  for (const std::string& name : cluster_.names()) {
    cluster_.resume(name);
    for (size_t i = 0; i < cluster_.disk_count(name); ++i) {
      storage::MemoryDisk& disk = cluster_.disk(name, i);
      disk.set_latency(options_.cluster.sync_latency);
      disk.hold_syncs(false);
      disk.fail_syncs(0);
      disk.set_capacity(UINT64_MAX);
      disk.lie_about_syncs(false);
    }
    if (Cluster::is_broker(name)) continue;
    cluster_.store(name).set_full(false);
    cluster_.store(name).fail_writes(0);
  }
}

// ---- A majority first ----

bool FaultDriver::heal_majority() {
  const auto random = seeded_random(options_.seed)->fork("who stays away");
  const uint64_t who = random->below(3);
  std::set<std::string> away;
  if (who != 0) {
    for (std::string& voter : spare_voters(*random)) away.insert(std::move(voter));
  }
  if (who != 1) {
    if (std::string broker = spare_broker(*random); !broker.empty()) away.insert(std::move(broker));
  }
  if (away.empty()) return false;
  cluster_.note(absl::StrCat("heal all but ", absl::StrJoin(away, " ")));
  repair();
  away_ = std::move(away);
  for (const std::string& name : away_) {
    if (random->chance(50)) {
      cluster_.cut_power(name);
    } else {
      cluster_.network().reachability().isolate(name);
    }
  }
  return true;
}

// The largest minority of those who vote by the newest that any controller knows.
std::vector<std::string> FaultDriver::spare_voters(Random& random) {
  // With one voter lost every other one may be needed (see kFailSyncs). And whoever hands the
  // leadership over asks until it has moved: to one who is away it never does.
  const std::vector<Operation>& operations = options_.workload.operators.operations;
  if (wiped_voter_is_away() ||
      std::count(operations.begin(), operations.end(), Operation::kTransfer) > 0) {
    return {};
  }
  std::set<std::string> newest;
  LogIndex since;
  for (const std::string& name : cluster_.controller_names()) {
    ControllerProcess* const process = cluster_.controller(name);
    if (process == nullptr) continue;
    const raft::Status status = process->node().status();
    if (status.change_pending) return {};
    if (!newest.empty() && status.configuration_index <= since) continue;
    since = status.configuration_index;
    newest.clear();
    for (const raft::ProgressView& member : status.members) {
      if (member.kind != raft::MemberKind::kVoter) continue;
      newest.insert(Cluster::controller_name(member.id.value()));
    }
  }
  if (newest.empty()) return {};
  std::vector<std::string> voters(newest.begin(), newest.end());
  std::rotate(voters.begin(),
              voters.begin() + static_cast<std::ptrdiff_t>(random.below(voters.size())),
              voters.end());
  // Who is down already stays down.
  std::stable_partition(voters.begin(), voters.end(),
                        [this](const std::string& name) { return !cluster_.running(name); });
  voters.resize((voters.size() - 1) / 2);
  return voters;
}

// One whose partitions are all held by somebody else as well.
std::string FaultDriver::spare_broker(Random& random) {
  // Fenced now, it could leave a disk that is gone as the whole in-sync set (see the atlas).
  if (wiped_one_is_away()) return "";
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return "";
  const metadata::Image& image = active->controller().committed_image();
  const std::vector<std::string> brokers = cluster_.broker_names();
  const uint64_t first = random.below(brokers.size());
  for (size_t i = 0; i < brokers.size(); ++i) {
    const std::string& name = brokers[(first + i) % brokers.size()];
    const std::vector<metadata::TopicPartition> held =
        image.partitions_of(BrokerId(std::stoi(name.substr(1))));
    const bool spare = std::all_of(held.begin(), held.end(), [&](const auto& id) {
      const metadata::PartitionImage& partition = *image.partition(id);
      return partition.replicas.size() >= kReplicasMin && led_without({name}, partition);
    });
    if (spare) return name;
  }
  return "";
}

// One that has lost its disk is another voter, and one that may have lost what it promised votes
// only together with all others (S6).
bool FaultDriver::may_vote(const raft::ProgressView& member) {
  const std::string name = Cluster::controller_name(member.id.value());
  if (away_.count(name) != 0) return false;
  ControllerProcess* const process = cluster_.controller(name);
  if (process == nullptr) return true;  // it has to come back
  return process->directory_id() == member.directory && process->node().status().trouble.empty();
}

std::string FaultDriver::who_is_missed() {
  for (const std::string& name : cluster_.controller_names()) {
    ControllerProcess* const process = cluster_.controller(name);
    if (process == nullptr || away_.count(name) != 0) continue;
    const raft::Status status = process->node().status();
    if (status.role == "observer") continue;
    size_t voters = 0;
    size_t able = 0;
    for (const raft::ProgressView& member : status.members) {
      if (member.kind != raft::MemberKind::kVoter) continue;
      ++voters;
      if (may_vote(member)) ++able;
    }
    if (voters > 0 && 2 * able <= voters) {
      return absl::StrCat("of ", voters, " voters that ", name, " knows ", able, " may vote");
    }
  }
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return "";
  const metadata::Image& image = active->controller().committed_image();
  for (const auto& [name, id] : image.topics_by_name()) {
    for (const metadata::PartitionImage& partition : image.topic(id)->partitions) {
      if (partition.leader == kNoBroker && !led_without(away_, partition)) {
        return absl::StrCat("nobody else holds a partition of ", name);
      }
      const metadata::TopicSettings settings = metadata::topic_settings(image, name);
      if (partition.awaits_comparison() && lacks_second_log(away_, partition) &&
          settings.min_in_sync_replicas > 1 && !settings.unclean_leader_election) {
        return absl::StrCat("a partition of ", name, " waits for the log of an absent broker");
      }
    }
  }
  return "";
}

}  // namespace barnabas::simulation
