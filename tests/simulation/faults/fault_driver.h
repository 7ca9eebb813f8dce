// Brings the faults that a run has drawn, repairs them after a while, and at the end all of them.
//
// The atlas, that is, what the design promises to survive and no more:
//   - any number of processes may be killed, paused or lose power at any time, also all at once:
//     what was synced stays;
//   - any part of the network may be cut or slow for any time;
//   - a machine's clocks may be wrong by minutes, drift by 2 %, and its wall clock may jump;
//   - where records expire by time, the clock of one broker, always the same, may be a year ahead;
//   - a disk may be full for a while;
//   - a sync may hang, or fail once: the process must exit, and its disk still holds what was
//     synced before;
//   - a broker's disk may be wiped only while every partition has another in-sync replica on a
//     broker that runs and that the active controller has just heard, and not before those wiped
//     earlier are back in sync; and until it has come back with its new disk no other broker is
//     stopped cleanly or, with min ISR 1, killed. Otherwise the others could leave the ISR before
//     the controller can know that the wiped one is dead: it would be the whole ISR by a committed
//     decision (docs/internals/notes/replication.md#the-isr-after-a-restart);
//   - one of a broker's several disks may fail, hang or be missing for a while. An operator then
//     restarts the broker. It may be replaced whenever the broker may be wiped;
//   - any file of one broker, always the same, may get a bad bit or a zeroed block, and while the
//     broker is down also lose its tail or go missing. Every topic then has min ISR 2 and no
//     unclean elections, and no disk is wiped. If the broker gives up a leadership because it
//     cannot replicate damaged records, an operator restarts it after healing;
//   - a controller's metadata store may be full for a while, fail, or be found damaged when the
//     controller starts: the quorum's log and snapshots have all of it;
//   - a voter's disk may be wiped only while all voters run with everything that is committed, and
//     somebody replaces it before the next one (a voter is its disk).

#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/faults/fault_plan.h"
#include "tests/simulation/faults/gray_fault.h"
#include "tests/simulation/faults/swarm.h"

namespace barnabas::simulation {

class FaultDriver {
 public:
  FaultDriver(Cluster& cluster, const SwarmOptions& options);

  void start();
  // Repairs everything, and from now on starts again whatever exits.
  void heal();
  // The same for all but a few that the others can do without: as many controllers as leave a bare
  // majority of the voters, or a broker, or both. They are down or cut off until heal(). False:
  // there is nobody of whom that is known, and nothing was done.
  bool heal_majority();
  const std::set<std::string>& away() const { return away_; }
  // Why nobody could do without them after all; empty: the others must get back to work.
  std::string who_is_missed();
  // How many of each kind have struck; a planned fault that finds nobody does not count.
  const std::array<uint64_t, kFaultCount>& counts() const { return counts_; }
  uint64_t count() const;
  bool has_damaged() const { return !damaged_files_.empty(); }
  // Beyond the atlas: how often a voter's disk was damaged.
  uint64_t voter_damages() const { return voter_damages_; }
  // Those that struck, by number, each with a line that tells it.
  const std::map<int, std::string>& struck() const { return struck_; }

 private:
  // False: there was nobody to strike.
  bool strike(const PlannedFault& fault);
  bool strike_beyond_the_atlas(const PlannedFault& fault);
  bool strike_with_damage(const PlannedFault& fault);
  bool strike_a_directory(const PlannedFault& fault, const std::string& name);
  bool set_clock_a_year_ahead(const PlannedFault& fault);
  void restart_for_directory(const std::string& name);
  std::string damaged_broker() const;
  void damage(uint64_t seed);
  void start_damaged_broker();
  bool strike_with_gray_fault(const PlannedFault& fault);
  bool cut_for_some(const PlannedFault& fault);
  bool strikes_a_voter(const PlannedFault& fault) const;
  bool damage_voter(const PlannedFault& fault);
  void rot_voter(const PlannedFault& fault, const std::string& name, Random& random);
  bool cut_voter(const PlannedFault& fault, const std::string& name, Random& random);
  void bring_up(const std::string& name);
  void start_later(const std::string& name, Duration delay);
  void mend_later(Duration delay, const std::string& a, const std::string& b);
  void restart_again(const std::string& name, uint64_t seed, int times);
  void end_of_power(std::string name);
  void end_copy(const std::string& of);
  void supervise();
  void repair();
  std::vector<std::string> spare_voters(Random& random);
  std::string spare_broker(Random& random);
  bool may_vote(const raft::ProgressView& member);
  bool may_wipe(const std::string& name);
  bool may_wipe_controller(const std::string& name);
  // Was a voter's disk wiped, and does the quorum still count on it, as far as is known?
  bool wiped_voter_is_away();
  bool wiped_one_is_away();
  bool others_are_needed();
  // One that leads a partition which `follower` copies, as far as is known; empty: nobody.
  std::string leader_of(const std::string& follower, uint64_t choice);
  void note(const PlannedFault& fault, const std::string& what);
  void later(Duration delay, Task task);

  Cluster& cluster_;
  const SwarmOptions& options_;
  std::unique_ptr<Random> supervision_;
  bool healed_ = false;
  std::set<std::string> away_;  // while the others are healed
  // The last broker whose disk was wiped, and its epoch then: until it has registered anew, images
  // may still count on the disk that is gone.
  BrokerId wiped_ = kNoBroker;
  BrokerEpoch wiped_epoch_ = kNoBrokerEpoch;
  std::string wiped_controller_;
  std::map<std::string, size_t> broken_disks_;  // by broker
  std::vector<uint64_t> damage_due_;  // seeds of the damage that the broker finds at its next start
  std::set<std::string> damaged_files_;        // without their directories
  std::set<std::string> without_power_;        // from some write on; the process may run still
  std::map<std::string, std::string> copies_;  // of machines, by the original's name
  std::map<int, InjectedGrayFault> gray_;      // by number
  std::array<uint64_t, kFaultCount> counts_{};
  uint64_t voter_damages_ = 0;
  std::map<int, std::string> struck_;
};

}  // namespace barnabas::simulation
