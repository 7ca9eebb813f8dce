// One run: a cluster forms, works while faults come, is healed, and must then finish its work; all
// along and at the end the checks look at it.
//
//   forming -> safety phase (faults; nothing wrong may be seen)
//     -> in some runs a majority is healed: it works without the others (bounded)
//     -> all are healed: liveness (bounded)
//     -> in some runs the controllers are rolled back for a while, and producers write again
//     -> everything is read again and judged

#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/checks/bounded_queues.h"
#include "tests/simulation/checks/findings.h"
#include "tests/simulation/checks/log/replica_bounds.h"
#include "tests/simulation/checks/metadata/demotion_guards.h"
#include "tests/simulation/checks/metadata/equal_images.h"
#include "tests/simulation/checks/metadata/leaderships.h"
#include "tests/simulation/checks/metadata/metadata_history.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/faults/fault_driver.h"
#include "tests/simulation/faults/swarm.h"
#include "tests/simulation/mirror/mirroring.h"
#include "tests/simulation/schemas/schema_work.h"
#include "tests/simulation/streams/streams_app.h"
#include "tests/simulation/tier/tiering.h"
#include "tests/simulation/transactions/risky_writer.h"

namespace barnabas::simulation {

// How much happened: a run in which nothing happens proves nothing.
struct Happenings {
  uint64_t runs = 0;
  uint64_t events = 0;
  std::array<uint64_t, kFaultCount> faults{};  // by kind
  uint64_t acknowledged = 0;
  uint64_t consumed = 0;
  uint64_t leaderships = 0;
  uint64_t images = 0;
  uint64_t exits = 0;
  uint64_t topics_created = 0;
  uint64_t topics_deleted = 0;
  uint64_t topics_undeleted = 0;   // and read again
  uint64_t deletions_refused = 0;  // of protected topics
  // Had a namesake before them, and gave what was written to them alone.
  uint64_t topics_told_apart = 0;
  uint64_t batches_compared = 0;  // beyond the atlas
  uint64_t voter_damages = 0;     // the same
  uint64_t records_deleted = 0;   // requests for it that were carried out
  uint64_t transactions = 0;      // whose commit was acknowledged
  uint64_t share_acks = 0;        // that were confirmed
  uint64_t majorities = 0;        // that worked while the others were away
  uint64_t rollbacks = 0;         // that all brokers refused
  uint64_t demotions = 0;
  uint64_t tier_commits = 0;  // of manifests
  uint64_t tier_reads = 0;    // records and timestamps that were compared with the tier
  uint64_t schemas = 0;       // whose registration was acknowledged
  uint64_t mirrored = 0;      // partitions that were compared with their source
  Duration simulated{0};
  uint64_t all_faults() const;
  void operator+=(const Happenings& other);
};
std::string to_string(const Happenings& happened);

class Run {
 public:
  explicit Run(SwarmOptions options);
  ~Run();

  // Empty if all went well.
  std::string execute();
  // Of the faults that were planned, those that struck: a line each, by number.
  const std::map<int, std::string>& struck() const { return faults_.struck(); }
  const Happenings& happened() const { return happened_; }
  uint64_t fingerprint() { return cluster_.simulation().fingerprint(); }

  Cluster& cluster() { return cluster_; }
  Workload& workload() { return workload_; }
  Tiering& tiering() { return tiering_; }
  Findings& findings() { return findings_; }
  const MetadataHistory& history() const { return history_; }
  const DemotionGuards& demotions() const { return demotions_; }
  // The parts of execute(), for scenarios that bring their own faults. False: a finding.
  bool form();
  bool until(absl::AnyInvocable<bool()> done, Duration limit, const char* what);
  bool finish();
  bool finish_beyond_the_atlas();

  // Seed, options, finding, last events.
  std::string report() const;

 private:
  bool admit_clients();
  void look();
  void look_at(const std::string& name);
  void look_at_links();
  void work_as_a_majority();
  bool whole() const;
  std::string badly_led() const;
  std::string not_whole() const;
  std::string describe_quorum();
  bool settle_tiers();
  bool compare_replicas();
  void compare_what_is_sound();
  void count();

  // ---- run_rollback.cc ----
  struct ControllerCopy {
    storage::MemoryDisk::Image disk;
    storage::MemoryStore store;
  };
  using ControllerCopies = std::map<std::string, ControllerCopy>;
  ControllerCopies copy_controllers();
  // Restarts all controllers, on `copies` where there is one. Returns what they had before.
  ControllerCopies replace_controllers(const ControllerCopies& copies);
  bool begin_new_tenure();
  void look_at_refusals(std::set<std::string>& refusing);
  bool run_old_controllers();
  bool roll_back_and_return();

  // What the checks were last shown of a process: most events change nothing in it, and looking is
  // most of what a run costs beside the cluster itself.
  struct Shown {
    int start = 0;
    std::string process;  // names this start of it
    std::vector<std::pair<Place, ReplicaBounds::Replica>> replicas;
    std::vector<Offset> earliest;                      // of each replica
    std::pair<LogIndex, std::ptrdiff_t> decided = {};  // working index, and unheard brokers
  };

  const SwarmOptions options_;
  Findings findings_;
  Cluster cluster_;
  std::unique_ptr<AdminCalls> grants_;
  Workload workload_;
  Transactions transactions_;
  RiskyWriter risky_writer_;
  Shares shares_;
  StreamsApp streams_;
  FaultDriver faults_;
  Tiering tiering_;
  SchemaWork schemas_;
  Mirroring mirroring_;
  Leaderships leaderships_;
  EqualImages images_;
  MetadataHistory history_;
  DemotionGuards demotions_;
  ReplicaBounds bounds_;
  BoundedQueues queues_;
  std::map<std::string, Shown> shown_;
  ControllerCopies old_controllers_;
  bool is_rolled_back_ = false;  // the checks then ignore the controllers
  Happenings happened_;
};

}  // namespace barnabas::simulation
