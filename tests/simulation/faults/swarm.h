// What a seed draws: the cluster, the work and the faults of one run. Every run is another mixture,
// because faults that all come at once hide each other.

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/clients/workload.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/shares/shares.h"
#include "tests/simulation/transactions/transactions.h"

namespace barnabas::simulation {

enum class Fault {
  kKillBroker,
  kKillController,
  kKillActiveController,
  kKillAll,
  kPowerBroker,
  kPowerController,
  kPowerAll,
  kStopBroker,
  kWipeBroker,
  kPauseBroker,
  kPauseController,
  kIsolate,
  kCutOneWay,
  kPartition,
  kBreakLinks,
  kSlowDisk,
  kHangDisk,
  kFailSyncs,
  kRestartLoop,     // dies again while it starts, several times (F17, F18)
  kCutPair,         // two do not reach each other, both reach the others (F6)
  kSwizzle,         // cut off from one after the other, mended in another order (F9)
  kThinOut,         // brokers lose their power one after the other, to the last (F45)
  kFullDisk,        // F33
  kTornPower,       // the power goes in the middle of what is being written (F16, F29)
  kStepClock,       // F20
  kWipeController,  // F23; it is replaced before the next one may be wiped
  kLateFrames,      // a follower restarts, and then what it sent before arrives (F46)
  kBadStore,        // a controller's metadata store: full, failing, or damaged (F30, F33, F39)
  kStopActiveController,  // cleanly: it hands over first (F27)
  kCutClients,            // they do not reach a broker that all others reach (F8)
  kCutFollowers,          // no other broker reaches it; clients and controllers do (F8)
  kDamageFile,            // of one broker, running or stopped in any way (F34, F38, F56)
  kDamageAndCrashAll,     // the same while all nodes are down; they start in any order
  // One disk among a broker's several (F57).
  kFailDirectory,
  kHangDirectory,  // its threads too, for longer than flush.lag.max.ms
  kMissDirectory,  // at a restart; it returns at a later one
  kReplaceDirectory,
  // One link, disk or node is sick (F58, gray_fault.h).
  kGrayLink,
  kGrayDisk,
  kFlap,
  // Beyond the atlas: these may lose what was acknowledged. At brokers, and some of them at one
  // controller (fault_driver_beyond.cc).
  kLieAboutSyncs,  // F31, and then the power goes
  kOldImage,       // a copy of the disk is put back (F24)
  kBitRot,         // F34
  kCutTail,        // F38
  kWipeAnything,   // F23, whatever that leaves
  kCopyMachine,    // a second process with the same identity, on a copy of the disk (F25)
};
inline constexpr int kFaultCount = 46;
inline constexpr int kAtlasFaultCount = 40;
inline constexpr int kFourthFaultCount = 31;
inline constexpr int kThirdFaultCount = 28;   // drawn third, as long as there were no more
inline constexpr int kSecondFaultCount = 26;  // drawn second, as long as there were no more
inline constexpr int kFirstFaultCount = 18;   // drawn first, as long as there were no others
const char* to_string(Fault fault);

// The copy to which all controllers are put back for a while, once the operators have finished.
enum class Rollback {
  kNone,
  kToStart,       // it has the brokers, but no topics
  kToLastTenure,  // it lacks so little that its indexes soon pass the brokers'
};

struct SwarmOptions {
  uint64_t seed = 0;
  ClusterOptions cluster;
  WorkloadOptions workload;
  TransactionOptions transactions;
  ShareOptions shares;
  int streams_members = 0;              // 0: no streams group
  bool has_schema_work = true;          // if the brokers have a registry
  bool has_mirror = false;              // in a second cluster
  std::vector<Fault> faults;            // which kinds this run has
  std::vector<Fault> directory_faults;  // more kinds, if brokers have several directories
  // More kinds, which have a schedule of their own, and last long enough for a demotion.
  std::vector<Fault> gray_faults;
  Duration between_faults = std::chrono::milliseconds(700);
  Duration fault_length_max = std::chrono::seconds(3);
  Duration safety_phase = std::chrono::seconds(10);
  // After the hectic part, if any: work and faults at a human pace, in which things expire.
  Duration calm_phase{0};
  Duration calm_between_faults = std::chrono::seconds(20);
  Duration calm_pause_between_batches = std::chrono::seconds(1);
  // Of the planned faults (fault_plan.h) only these, by number; nullopt: all.
  std::optional<std::set<int>> keep_faults;
  // At the end a majority is healed first, and has to work without the others.
  bool majority_first = false;
  Rollback rollback = Rollback::kNone;
  std::string damaged_suffix;  // of the files that get damaged; empty: any file
  // Beyond the atlas, the only controller whose disk may be damaged; 0: none.
  int damaged_voter = 0;
  Duration liveness_limit = std::chrono::seconds(40);
};

SwarmOptions draw(uint64_t seed);
std::vector<Fault> fault_kinds(const SwarmOptions& options);
// True if every acknowledged record has a copy besides the one on the broker that gets damaged.
bool survives_damage(const SwarmOptions& options);
// With faults that the design does not promise to survive: what was acknowledged may be lost, but
// nothing false may be served ("detected, never lied").
SwarmOptions draw_beyond_the_atlas(uint64_t seed);
std::string to_string(const SwarmOptions& options);

}  // namespace barnabas::simulation
