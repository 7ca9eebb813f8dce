#include "tests/simulation/faults/fault_driver.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

namespace barnabas::simulation {
namespace {

// Whoever was heard so lately is not fenced for silence before everybody misses who dies now: that
// takes half a second, and the session timeout is two.
constexpr Duration kHeardLately = std::chrono::seconds(1);
// Longer than a leader lets a follower wait for records, and than a broker takes to register.
constexpr Duration kOneFetch = std::chrono::milliseconds(600);

Duration within(Random& random, Duration most) {
  return Duration(1 + static_cast<int64_t>(random.below(static_cast<uint64_t>(most.count()))));
}

}  // namespace

FaultDriver::FaultDriver(Cluster& cluster, const SwarmOptions& options)
    : cluster_(cluster), options_(options), supervision_(cluster.fork("supervision")) {}

void FaultDriver::start() {
  supervise();
  for (const PlannedFault& fault : plan_faults(options_)) {
    if (options_.keep_faults.has_value() && options_.keep_faults->count(fault.number) == 0)
      continue;
    later(fault.at, [this, fault] {
      if (!healed_ && strike(fault)) ++counts_[static_cast<size_t>(fault.kind)];
    });
  }
}

uint64_t FaultDriver::count() const {
  return std::accumulate(counts_.begin(), counts_.end(), uint64_t{0});
}

void FaultDriver::later(Duration delay, Task task) {
  cluster_.simulation().after(delay, std::move(task));
}

void FaultDriver::note(const PlannedFault& fault, const std::string& what) {
  const std::string line =
      absl::StrCat("fault ", fault.number, ": ", to_string(fault.kind), " ", what);
  cluster_.note(line);
  struck_.emplace(fault.number, absl::StrFormat("%9.3f s  %s (up to %d ms)",
                                                static_cast<double>(fault.at.count()) / 1e6, line,
                                                fault.length.count() / 1000));
}

bool FaultDriver::may_wipe(const std::string& name) {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr || !broken_disks_.empty()) return false;
  const metadata::Image& image = active->controller().committed_image();
  // A deposed controller that has not noticed yet tells old news.
  for (const std::string& other : cluster_.controller_names()) {
    ControllerProcess* const controller = cluster_.controller(other);
    if (controller == nullptr || controller->node().term() > active->node().term()) return false;
  }
  if (wiped_ != kNoBroker && image.broker(wiped_)->epoch == wiped_epoch_) return false;
  const BrokerId id(std::stoi(name.substr(1)));
  for (const auto& [topic, topic_id] : image.topics_by_name()) {
    for (const metadata::PartitionImage& partition : image.topic(topic_id)->partitions) {
      // All of them, so that whatever was wiped before is whole again.
      if (partition.in_sync.size() < partition.replicas.size()) return false;
      if (partition.replicas.size() == 1 && partition.has_replica(id)) return false;
      // Those that died within the last moments are in the set still, and will leave it one by one;
      // and so will those that run and are not heard.
      const bool stays =
          std::any_of(partition.in_sync.begin(), partition.in_sync.end(), [&](BrokerId member) {
            const std::optional<Duration> silence = active->controller().silence(member);
            return member != id && cluster_.running(absl::StrCat("b", member.value())) &&
                   silence.has_value() && *silence < kHeardLately;
          });
      if (!stays) return false;
    }
  }
  wiped_ = id;
  wiped_epoch_ = image.broker(id)->epoch;
  return true;
}

// Has the last one whose disk was wiped not registered anew yet, as far as is known?
bool FaultDriver::wiped_one_is_away() {
  if (wiped_ == kNoBroker) return false;
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return true;
  return active->controller().committed_image().broker(wiped_)->epoch == wiped_epoch_;
}

// Then the committed in-sync set may become the wiped one alone before anybody can miss it: where
// one replica is enough, nobody else holds what was acknowledged
// (docs/internals/notes/replication.md#the-isr-after-a-restart).
bool FaultDriver::others_are_needed() {
  const WorkloadOptions& work = options_.workload;
  const std::vector<Operation>& operations = work.operators.operations;
  const bool one_is_enough =
      work.min_in_sync == 1 ||
      std::find(operations.begin(), operations.end(), Operation::kMinInSync) != operations.end();
  return one_is_enough && wiped_one_is_away();
}

// Every voter must be there with its own disk: none is being replaced, or waits for that.
bool FaultDriver::wiped_voter_is_away() {
  if (wiped_controller_.empty()) return false;
  ControllerProcess* const active = cluster_.active_controller();
  ControllerProcess* const process = cluster_.controller(wiped_controller_);
  if (active == nullptr || process == nullptr) return true;
  const raft::Status status = active->node().status();
  return std::any_of(status.members.begin(), status.members.end(), [&](const auto& member) {
    return member.kind == raft::MemberKind::kVoter &&
           Cluster::controller_name(member.id.value()) == wiped_controller_ &&
           member.directory != process->directory_id();
  });
}

bool FaultDriver::may_wipe_controller(const std::string& name) {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr || !cluster_.running(name)) return false;
  // Its file names itself alone: blank, it would found a cluster of its own.
  if (options_.cluster.controllers == 1) return false;
  const raft::Status status = active->node().status();
  size_t voters = 0;
  bool votes = false;
  for (const raft::ProgressView& member : status.members) {
    if (member.kind != raft::MemberKind::kVoter) continue;
    const std::string machine = Cluster::controller_name(member.id.value());
    ControllerProcess* const process = cluster_.controller(machine);
    if (process == nullptr || process->directory_id() != member.directory) return false;
    if (process->node().term() > active->node().term()) return false;  // old news
    if (member.match < status.commit) return false;
    votes |= machine == name;
    ++voters;
  }
  const std::vector<Operation>& operations = options_.workload.operators.operations;
  const bool replaced =
      std::find(operations.begin(), operations.end(), Operation::kChangeVoters) != operations.end();
  return votes && voters >= 3 && !status.change_pending && replaced;
}

std::string FaultDriver::leader_of(const std::string& follower, uint64_t choice) {
  ControllerProcess* const active = cluster_.active_controller();
  if (active == nullptr) return "";
  const metadata::Image& image = active->controller().committed_image();
  const BrokerId id(std::stoi(follower.substr(1)));
  std::vector<BrokerId> leaders;
  for (const metadata::TopicPartition& partition : image.partitions_of(id)) {
    const BrokerId leader = image.partition(partition)->leader;
    if (leader != kNoBroker && leader != id) leaders.push_back(leader);
  }
  return leaders.empty() ? "" : Cluster::broker_name(leaders[choice % leaders.size()].value());
}

bool FaultDriver::set_clock_a_year_ahead(const PlannedFault& fault) {
  constexpr Duration kYear = std::chrono::hours(365 * 24);
  const std::string name = cluster_.broker_names().front();
  if (!cluster_.running(name)) return false;
  note(fault, name + " by a year");
  cluster_.simulation().node(name)->step_wall(kYear);
  later(fault.length, [this, name, kYear, start = cluster_.starts(name)] {
    if (cluster_.starts(name) == start) cluster_.simulation().node(name)->step_wall(-kYear);
  });
  return true;
}

bool FaultDriver::strike(const PlannedFault& fault) {
  const std::vector<std::string>& all = cluster_.names();
  const std::vector<std::string> controllers = cluster_.controller_names();
  const std::vector<std::string> brokers = cluster_.broker_names();
  const std::string anybody = all[fault.who % all.size()];
  const std::string another = all[fault.other % all.size()];
  const std::string& a_broker = brokers[fault.who % brokers.size()];
  const std::string& a_controller = controllers[fault.who % controllers.size()];
  const auto random = seeded_random(fault.more);
  const size_t index = fault.other % cluster_.disk_count(anybody);  // of one of its disks
  SimNetwork& network = cluster_.network();
  switch (fault.kind) {
    case Fault::kKillBroker:
    case Fault::kKillController:
    case Fault::kKillActiveController: {
      const std::string name = fault.kind == Fault::kKillBroker ? a_broker
                               : fault.kind == Fault::kKillController
                                   ? a_controller
                                   : cluster_.active_controller_name();
      if (name.empty() || !cluster_.running(name)) return false;
      if (Cluster::is_broker(name) && others_are_needed()) return false;
      note(fault, name);
      cluster_.kill(name);
      start_later(name, fault.length);
      return true;
    }
    case Fault::kPowerBroker:
    case Fault::kPowerController: {
      const std::string name = fault.kind == Fault::kPowerBroker ? a_broker : a_controller;
      if (!cluster_.running(name)) return false;
      note(fault, name);
      cluster_.cut_power(name);
      start_later(name, fault.length);
      return true;
    }
    case Fault::kKillAll:
    case Fault::kPowerAll:
      if (fault.kind == Fault::kKillAll && others_are_needed()) return false;
      note(fault, "");
      for (const std::string& name : all) {
        if (fault.kind == Fault::kKillAll) {
          cluster_.kill(name);
        } else {
          cluster_.cut_power(name);
        }
        start_later(name, Duration(1 + static_cast<int64_t>(random->below(
                                           static_cast<uint64_t>(fault.length.count())))));
      }
      return true;
    case Fault::kStopBroker:
      if (!cluster_.running(a_broker) || wiped_one_is_away()) return false;
      note(fault, a_broker);
      cluster_.stop(a_broker);
      start_later(a_broker, fault.length);
      return true;
    case Fault::kStopActiveController: {
      const std::string name = cluster_.active_controller_name();
      if (name.empty()) return false;
      note(fault, name);
      cluster_.stop(name);
      start_later(name, fault.length);
      return true;
    }
    case Fault::kWipeBroker:
      if (!cluster_.running(a_broker) || !may_wipe(a_broker)) return false;
      note(fault, a_broker);
      cluster_.cut_power(a_broker);
      cluster_.wipe(a_broker);
      start_later(a_broker, fault.length);
      return true;
    case Fault::kPauseBroker:
    case Fault::kPauseController: {
      const std::string name = fault.kind == Fault::kPauseBroker ? a_broker : a_controller;
      if (!cluster_.running(name) || cluster_.paused(name)) return false;
      note(fault, name);
      cluster_.pause(name);
      later(fault.length, [this, name] { cluster_.resume(name); });
      return true;
    }
    case Fault::kIsolate:
      note(fault, anybody);
      network.reachability().isolate(anybody);
      later(fault.length, [this, name = anybody] {
        if (healed_) return;
        cluster_.note(absl::StrCat("rejoin ", name));
        cluster_.network().reachability().rejoin(name);
      });
      return true;
    case Fault::kCutOneWay:
      if (anybody == another) return false;
      note(fault, absl::StrCat(anybody, " -> ", another));
      network.reachability().cut_one_way(anybody, another);
      mend_later(fault.length, anybody, another);
      return true;
    case Fault::kPartition: {
      std::vector<std::string> one;
      std::vector<std::string> other;
      for (const std::string& name : all) (random->chance(50) ? one : other).push_back(name);
      note(fault, absl::StrJoin(one, " ") + " | " + absl::StrJoin(other, " "));
      network.reachability().partition(one, other);
      later(fault.length, [this] {
        if (healed_) return;
        cluster_.note("heal the network");
        cluster_.network().reachability().heal();
      });
      return true;
    }
    case Fault::kBreakLinks:
      if (anybody == another) return false;
      note(fault, absl::StrCat(anybody, " - ", another));
      network.break_links(anybody, another);
      return true;
    case Fault::kSlowDisk: {
      const Duration latency(static_cast<int64_t>(1000 + random->below(200'000)));
      note(fault, absl::StrCat(anybody, ": ", latency.count(), " us"));
      cluster_.disk(anybody, index).set_latency(latency);
      later(fault.length, [this, name = anybody, index] {
        cluster_.disk(name, index).set_latency(options_.cluster.sync_latency);
      });
      return true;
    }
    case Fault::kHangDisk:
      note(fault, anybody);
      cluster_.disk(anybody, index).hold_syncs(true);
      later(fault.length, [this, name = anybody, index] {
        cluster_.note(absl::StrCat("let go disk ", name));
        cluster_.disk(name, index).hold_syncs(false);
      });
      return true;
    case Fault::kFailSyncs:
      // With one voter lost, one more that may not vote for a while (S6) is the majority.
      if (!Cluster::is_broker(anybody) && wiped_voter_is_away()) return false;
      note(fault, absl::StrCat(anybody, ": the next one"));
      cluster_.disk(anybody, index).fail_syncs(1);
      return true;
    case Fault::kRestartLoop:
      if (!cluster_.running(anybody)) return false;
      note(fault, anybody);
      cluster_.cut_power(anybody);
      restart_again(anybody, fault.more, static_cast<int>(1 + random->below(5)));
      return true;
    case Fault::kCutPair:
      if (anybody == another) return false;
      note(fault, absl::StrCat(anybody, " - ", another));
      network.reachability().cut(anybody, another);
      mend_later(fault.length, anybody, another);
      return true;
    case Fault::kSwizzle:
      note(fault, anybody);
      for (const std::string& other : all) {
        if (other == anybody) continue;
        const Duration begin = within(*random, fault.length);
        const Duration end = fault.length + within(*random, fault.length);
        later(begin, [this, a = anybody, b = other] {
          if (!healed_) cluster_.network().reachability().cut(a, b);
        });
        mend_later(end, anybody, other);
      }
      return true;
    case Fault::kThinOut: {
      note(fault, "");
      // One after the other, each long enough after the one before to have left the in-sync sets.
      Duration at{0};
      for (size_t i = 0; i < brokers.size(); ++i) {
        const std::string& name = brokers[(fault.who + i) % brokers.size()];
        later(at, [this, name, i] {
          if (healed_ || !cluster_.running(name)) return;
          if (i % 2 == 0) {
            cluster_.cut_power(name);
          } else {
            cluster_.kill(name);
          }
        });
        start_later(name, at + fault.length + within(*random, fault.length));
        at += within(*random, std::chrono::seconds(4));
      }
      return true;
    }
    case Fault::kFullDisk: {
      storage::MemoryDisk& disk = cluster_.disk(anybody, index);
      const auto space = disk.space("/");
      if (!space.ok()) return false;
      const uint64_t used = space->total_bytes - space->free_bytes;
      note(fault, anybody);
      disk.set_capacity(used + random->below(64 << 10));
      later(fault.length, [this, name = anybody, index] {
        cluster_.note(absl::StrCat("room on disk ", name));
        cluster_.disk(name, index).set_capacity(UINT64_MAX);
      });
      return true;
    }
    case Fault::kTornPower:
      if (!cluster_.running(anybody) || without_power_.count(anybody) != 0) return false;
      note(fault, anybody);
      cluster_.disk(anybody, index).power_off_after(random->below(20));
      without_power_.insert(anybody);
      later(within(*random, fault.length), [this, name = anybody] { end_of_power(name); });
      start_later(anybody, 2 * fault.length);
      return true;
    case Fault::kStepClock: {
      if (options_.workload.trims.retention > Duration(0)) return set_clock_a_year_ahead(fault);
      SimExecutor* const process = cluster_.simulation().node(anybody);
      if (!cluster_.running(anybody) || process == nullptr) return false;
      const Duration by = within(*random, std::chrono::seconds(1200)) - std::chrono::seconds(600);
      note(fault, absl::StrCat(anybody, " by ", by.count() / 1000, " ms"));
      process->step_wall(by);
      return true;
    }
    case Fault::kWipeController:
      if (!may_wipe_controller(a_controller)) return false;
      note(fault, a_controller);
      // Nor may one that was armed before fail now (see kFailSyncs).
      for (const std::string& name : controllers) cluster_.disk(name).fail_syncs(0);
      cluster_.cut_power(a_controller);
      cluster_.wipe(a_controller);
      wiped_controller_ = a_controller;
      start_later(a_controller, fault.length);
      return true;
    case Fault::kLateFrames: {
      const std::string leader = leader_of(a_broker, fault.other);
      if (leader.empty() || !cluster_.running(a_broker)) return false;
      note(fault, absl::StrCat(a_broker, " -> ", leader));
      network.reachability().cut_one_way(a_broker, leader);
      const bool power = random->chance(50);
      // First the leader answers, and the follower's next question is on its way.
      const Duration dies = kOneFetch + within(*random, fault.length);
      later(dies, [this, name = a_broker, power] {
        if (healed_ || !cluster_.running(name) || others_are_needed()) return;
        if (power) {
          cluster_.cut_power(name);
        } else {
          cluster_.kill(name);
        }
        cluster_.start(name);
      });
      // When that arrives, another incarnation has mostly registered.
      mend_later(dies + kOneFetch + within(*random, kOneFetch), a_broker, leader);
      return true;
    }
    case Fault::kBadStore: {
      storage::MemoryStore& store = cluster_.store(a_controller);
      const uint64_t how = random->below(3);
      constexpr const char* kHow[] = {"full", "fails", "damaged"};
      note(fault, absl::StrCat(a_controller, ": ", kHow[how]));
      if (how == 0) {
        store.set_full(true);
        later(fault.length, [this, name = a_controller] {
          cluster_.note(absl::StrCat("room in the store of ", name));
          cluster_.store(name).set_full(false);
        });
      } else if (how == 1) {
        store.fail_writes(1);
      } else {
        cluster_.kill(a_controller);
        store.damage();
        start_later(a_controller, fault.length);
      }
      return true;
    }
    case Fault::kCutClients:
    case Fault::kCutFollowers:
      return cut_for_some(fault);
    case Fault::kDamageFile:
    case Fault::kDamageAndCrashAll:
      return strike_with_damage(fault);
    case Fault::kFailDirectory:
    case Fault::kHangDirectory:
    case Fault::kMissDirectory:
    case Fault::kReplaceDirectory:
      return strike_a_directory(fault, a_broker);
    case Fault::kGrayLink:
    case Fault::kGrayDisk:
    case Fault::kFlap:
      return strike_with_gray_fault(fault);
    case Fault::kLieAboutSyncs:
    case Fault::kOldImage:
    case Fault::kBitRot:
    case Fault::kCutTail:
    case Fault::kWipeAnything:
    case Fault::kCopyMachine:
      return strike_beyond_the_atlas(fault);
  }
  return false;
}

// It dies as it was about to recover, or has just recovered, or a little later.
void FaultDriver::restart_again(const std::string& name, uint64_t seed, int times) {
  const auto random = seeded_random(seed);
  const Duration down = within(*random, std::chrono::milliseconds(200));
  const Duration up = within(*random, std::chrono::milliseconds(random->chance(50) ? 5 : 300));
  const bool power = random->chance(60);
  later(down, [this, name, seed, times, up, power] {
    bring_up(name);
    if (times == 0 || healed_) return;
    later(up, [this, name, seed, times, power] {
      if (healed_ || !cluster_.running(name)) return;
      if (power) {
        cluster_.cut_power(name);
      } else {
        cluster_.kill(name);
      }
      restart_again(name, seed + 1, times - 1);
    });
  });
}

}  // namespace barnabas::simulation
