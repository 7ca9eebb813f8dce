#include "tests/simulation/runner/plants.h"

namespace barnabas::simulation {
namespace {

// What needs none of the clients' coming and going, nor the calm.
#define PLAIN \
  "churn=0,groups=0,risky=0,transactional=0,shares=0,operations=none,calm_ms=0,fetchers=1"

// The comparison of logs after a crash (S30) hides some bugs that lose a log's tail.
#define UNCOMPARED ",uncompared=1"

// Leaderships that move, by death and by sleep, over slow disks.
#define MOVES                                                                             \
  "faults=power-broker+kill-broker+power-all+pause-broker,between_faults_ms=300,sync_us=" \
  "5000," PLAIN
constexpr char kMoves[] = MOVES;
constexpr char kUncomparedMoves[] = MOVES UNCOMPARED;
// Brokers that are gone and back before anybody has noticed.
constexpr char kBlinks[] =
    "faults=kill-broker+power-broker,between_faults_ms=250,fault_length_ms=60,sync_us=2000," PLAIN;
// The same with clean stops, after which a replica may lead at once.
constexpr char kCleanBlinks[] =
    "faults=stop-broker+kill-broker,between_faults_ms=250,fault_length_ms=60,sync_us=2000," PLAIN;
// Leaders that others believe dead.
constexpr char kCuts[] =
    "faults=isolate+partition+cut-one-way+pause-broker+break-links,between_faults_ms=300," PLAIN;
constexpr char kWipes[] =
    "faults=wipe-broker+kill-broker,between_faults_ms=400,fault_length_ms=600," PLAIN;
// Disks that fail once, and power cuts that show what was on them.
constexpr char kBadDisks[] =
    "faults=fail-syncs+power-broker+power-all,between_faults_ms=200,sync_us=3000," PLAIN UNCOMPARED;
// Disks that are behind, and power cuts.
constexpr char kSlowDisks[] =
    "faults=power-broker+power-all+hang-disk,between_faults_ms=200,sync_us=20000,"
    "min_isr=1," PLAIN UNCOMPARED;
// Logs that are cut while their disks hang, and go on.
constexpr char kCutsUnderHungDisks[] =
    "faults=slow-disk+hang-disk+cut-pair+pause-broker,between_faults_ms=150,fault_length_ms=3000,"
    "sync_us=20000,min_isr=1," PLAIN;
// In-sync sets that shrink to one, whose machine loses its power.
constexpr char kThinSets[] =
    "faults=thin-out,between_faults_ms=2500,fault_length_ms=6000,sync_us=5000,min_isr=2,"
    "brokers=3," PLAIN UNCOMPARED;
// Leaders that are cut off with much that nobody else has.
constexpr char kBusyCuts[] =
    "faults=cut-pair+pause-broker+break-links,between_faults_ms=100,fault_length_ms=2500,"
    "sync_us=20000,min_isr=1,brokers=3,producers=3,pause_ms=5," PLAIN;
// Controllers whose disks are behind what is committed.
constexpr char kSlowControllers[] =
    "faults=power-controller+slow-disk+kill-active+hang-disk+power-all,between_faults_ms=200,"
    "sync_us=20000," PLAIN;
// Controllers that come and go while topics do.
constexpr char kControllers[] =
    "faults=kill-active+power-controller+partition+kill-controller+isolate,between_faults_ms=250,"
    "groups=0,risky=0,transactional=0,shares=0,operations=none,calm_ms=0";
// Topics that come and go, and whose leaders do.
constexpr char kNamesakes[] =
    "faults=kill-broker,between_faults_ms=500,fault_length_ms=500,brokers=3,churn=1,groups=0,"
    "risky=0,trims=0,transactional=0,shares=0,operations=none,calm_ms=0,churn_undeletes=0";
// Transactions, while leaders and coordinators lose their power.
constexpr char kTransactions[] =
    "faults=power-broker+kill-broker+power-all,between_faults_ms=700,fault_length_ms=500,"
    "sync_us=3000,majority=0," PLAIN
    ",transactional=3,version_2_percent=50,topics=1,partitions=1,producers=0,trims=0";
// Partitions that move while their brokers die.
constexpr char kReassignments[] =
    "faults=kill-broker+power-broker,between_faults_ms=300,fault_length_ms=3000,brokers=5,"
    "min_isr=2," PLAIN ",moves_every_ms=150";

// A share group, while its leaders and coordinators lose their power.
constexpr char kShares[] =
    "faults=power-broker+kill-broker+power-all,between_faults_ms=700,fault_length_ms=500,"
    "sync_us=20000,brokers=3,majority=0," PLAIN
    ",shares=2,share_keys=0,share_delay_ms=0,topics=1,partitions=1,producers=0,trims=0";

// A streams group, while its coordinators die.
constexpr char kStreams[] =
    "faults=kill-broker,between_faults_ms=2000,fault_length_ms=500,brokers=3,majority=0," PLAIN
    ",streams=3,topics=1,partitions=1,producers=0,trims=0";

// Compacted transactions, which wiped brokers copy.
constexpr char kCopiedTransactions[] =
    "faults=wipe-broker+kill-broker,between_faults_ms=700,fault_length_ms=500,sync_us=3000,"
    "majority=0," PLAIN
    ",transactional=3,version_2_percent=100,topics=1,partitions=1,producers=0,trims=0,"
    "compaction_pause_ms=300";

// One broker's files are damaged, often while all nodes are down.
#define DAMAGE                                                                          \
  "faults=damage-file+damage-and-crash-all+damage-and-crash-all,between_faults_ms=700," \
  "fault_length_ms=7000,brokers=3,min_isr=2,majority=0,trims=0,segment_bytes=8000,"     \
  "retention_check_ms=1000," PLAIN
constexpr char kDamage[] = DAMAGE;
constexpr char kDamagedSegments[] = DAMAGE ",damaged_files=.log";

// Unclean elections on a topic with transactions, whose replicas stay away for long.
#define UNCLEAN                                                                           \
  "faults=thin-out+kill-broker+isolate,between_faults_ms=1500,fault_length_ms=6000,"      \
  "safety_ms=25000,brokers=3,majority=0,trims=0,topics=1,partitions=1,producers=0," PLAIN \
  ",risky=3,risky_min_isr=1,risky_unclean=1,risky_transactional=1"
constexpr char kUncleanTrims[] = UNCLEAN ",risky_trim_ms=2500";
constexpr char kUncleanCompaction[] =
    UNCLEAN ",risky_trim_ms=0,risky_compacted=1,compaction_pause_ms=300";

// Coordinators that die while topics with committed offsets come and go.
constexpr char kPassingOffsets[] =
    "faults=kill-broker+isolate,between_faults_ms=1500,fault_length_ms=4000,safety_ms=25000,"
    "brokers=3,majority=0,topics=1,partitions=1,producers=0,trims=0," PLAIN
    ",churn=1,churn_offsets=1,churn_undeletes=0";

#undef UNCLEAN
#undef DAMAGE
#undef MOVES
#undef UNCOMPARED
#undef PLAIN

}  // namespace

const std::vector<Plant> kPlants = {
    {"controller: a cancelled move drops in-sync replicas", kReassignments},
    {"controller: a move completes too early", kReassignments},
    {"controller: a new incarnation keeps its leaderships", kCleanBlinks},
    {"controller: elects a restarted replica without a comparison", kDamage},
    {"controller: elects in another decision than it fences", kBlinks},
    {"controller: elects outside the in-sync set", kMoves},
    {"controller: forgets what was asked before", kControllers},
    {"controller: gives producer ids out twice", kBlinks},
    {"controller: removes a replica in the same epoch", kReassignments},
    {"controller: takes any two logs for equal", kDamage},
    {"controller: trusts a wiped directory", kWipes},
    {"group: commits the offsets of an aborted transaction", kTransactions},
    {"group: does not wait for a task's revocation", kStreams},
    {"group: ignores require_stable", kTransactions},
    {"group: offsets belong to a topic's name", kPassingOffsets},
    {"partition: a duplicate is answered at once", kUncomparedMoves},
    {"partition: a follower never goes below its log start", kUncleanTrims},
    {"partition: a follower never hears that it diverges", kMoves},
    {"partition: admits by the end of the log", kSlowDisks},
    {"partition: answers when the leader has it", kMoves},
    {"partition: consumers read beyond the high watermark", kMoves},
    {"partition: counts what is not on disk", kMoves},
    {"partition: forgets its producers at a restart", kMoves},
    {"partition: only epochs are compared after an unclean election", kUncleanCompaction},
    {"partition: remembers what producers wrote and truncation took", kBusyCuts},
    {"partition: takes any sequence", kMoves},
    {"partition: the fastest replica is enough", kMoves},
    {"partition: the high watermark moves below min in sync", kThinSets},
    {"partition: truncates to the high watermark", kMoves},
    {"partition: trusts a proposed in-sync set", kCuts},
    {"raft: applies what is not on its own disk", kSlowControllers},
    {"raft: decides before its own term is applied", kControllers},
    {"share: a new leader loads only the start offset", kShares},
    {"share: an acknowledgement is confirmed before it is stored", kShares},
    {"share: the coordinator responds before the commit", kShares},
    {"storage: a failed sync counts", kBadDisks},
    {"storage: a missing first segment counts as trimmed", kDamage},
    {"storage: a namesake takes over what was deleted", kNamesakes},
    {"storage: a new log may lack its first segment", kDamagedSegments},
    {"storage: an old flush completion counts", kCutsUnderHungDisks},
    {"storage: the applied index is in another batch than the rows", kControllers},
    {"transactions: a batch is appended unverified", kTransactions},
    {"transactions: a fetch names no aborted transactions", kTransactions},
    {"transactions: a marker is acknowledged before it is replicated", kTransactions},
    {"transactions: a snapshot forgets aborted transactions", kTransactions},
    {"transactions: a transaction stays open after its batches are deleted", kUncleanTrims},
    {"transactions: compaction removes the marker with a producer's epoch", kCopiedTransactions},
    {"transactions: compaction takes aborted records for committed", kTransactions},
    {"transactions: the last stable offset ignores open transactions", kTransactions},
    {"txn: a load forgets the markers of a prepared transaction", kTransactions},
};

}  // namespace barnabas::simulation
