#include "tests/simulation/faults/swarm.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

namespace barnabas::simulation {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

Duration between(Random& random, Duration least, Duration most) {
  return least + Duration(static_cast<int64_t>(
                     random.below(static_cast<uint64_t>((most - least).count()) + 1)));
}

int64_t in_ms(Duration duration) {
  return std::chrono::duration_cast<milliseconds>(duration).count();
}

// A stream of its own: what was drawn before there were groups stays as it was.
void draw_groups(Random& random, SwarmOptions& out) {
  broker::BrokerConfig& broker = out.cluster.broker;
  broker.offsets_partitions = 1 + static_cast<int32_t>(random.below(3));
  broker.group_min_session_timeout = milliseconds(100);
  broker.group_initial_rebalance_delay = between(random, milliseconds(0), milliseconds(1500));
  GroupOptions& groups = out.workload.groups;
  groups.groups = random.chance(50) ? 1 + static_cast<int>(random.below(2)) : 0;
  groups.members = 2 + static_cast<int>(random.below(3));
  groups.cooperative = random.chance(50);
  groups.statics = random.chance(40);
  groups.restless = random.chance(85);
  groups.session_timeout = between(random, seconds(1), seconds(4));
  groups.life_max = between(random, seconds(2), seconds(8));
  // The first group stays classic.
  if (groups.groups > 1) use_consumer_protocol(random.chance(50) ? 100 : 50, groups, broker);
}

void draw_operators(Random& random, SwarmOptions& out) {
  OperatorOptions& operators = out.workload.operators;
  const bool any = random.chance(60);
  for (int operation = 0; operation < kFirstOperationCount; ++operation) {
    if (random.chance(50) && any) {
      operators.operations.push_back(static_cast<Operation>(operation));
      if (operation == static_cast<int>(Operation::kChangeVoters)) {
        out.cluster.spare_controllers = 1 + static_cast<int>(random.below(2));
      }
    }
  }
  operators.every = between(random, milliseconds(100), milliseconds(1500));
  operators.partitions_most = out.workload.partitions + static_cast<int>(random.below(4));
}

// Small files are used again often.
void draw_storage(Random& random, SwarmOptions& out) {
  out.cluster.broker.journal_bytes = random.chance(20) ? 0 : size_t{256} << (10 + random.below(3));
  out.cluster.broker.scrub_bytes_per_second = size_t{64} << 20;  // segments are tiny and many
  // As on a broker with so many replicas that a quiet one is hardly ever rechecked.
  if (random.chance(50)) out.cluster.broker.quiet_rechecks = 0;
  if (random.chance(60)) out.cluster.broker.rescan_bytes = 1 + random.below(4096);
  // Drawn from the same number, so that a seed keeps its other choices.
  if (const auto bytes = out.cluster.broker.rescan_bytes; bytes.has_value() && *bytes % 2 == 0) {
    out.cluster.broker.inline_request_bytes = *bytes % 128;
  }
}

bool has(const SwarmOptions& options, Operation operation) {
  const std::vector<Operation>& all = options.workload.operators.operations;
  return std::find(all.begin(), all.end(), operation) != all.end();
}

void draw_more_faults(Random& random, SwarmOptions& out) {
  const uint32_t percent = 10 + static_cast<uint32_t>(random.below(30));
  for (int fault = kFirstFaultCount; fault < kSecondFaultCount; ++fault) {
    const auto kind = static_cast<Fault>(fault);
    // Somebody has to replace it.
    if (kind == Fault::kWipeController && !has(out, Operation::kChangeVoters)) continue;
    if (random.chance(percent)) out.faults.push_back(kind);
  }
  if (random.chance(40)) out.cluster.clock_drift_ppm = static_cast<int32_t>(random.below(20'000));
  if (random.chance(40)) out.cluster.clock_offset = between(random, seconds(0), seconds(600));
  out.cluster.broker.free_bytes_min = 16 << 10;
  if (random.chance(40)) {
    RiskyOptions& risky = out.workload.risky;
    risky.partitions = 1 + static_cast<int>(random.below(3));
    risky.min_in_sync = 1 + static_cast<int>(random.below(2));
    risky.unclean = random.chance(75);
  }
}

void draw_faults(Random& random, int first, int end, SwarmOptions& out) {
  for (int fault = first; fault < end; ++fault) {
    if (random.chance(25)) out.faults.push_back(static_cast<Fault>(fault));
  }
}

void draw_trims(Random& random, SwarmOptions& out) {
  TrimOptions& trims = out.workload.trims;
  if (!random.chance(40)) return;
  trims.partitions = 1 + static_cast<int>(random.below(2));
  trims.every = between(random, milliseconds(100), seconds(2));
  out.cluster.broker.retention_check = between(random, seconds(1), seconds(20));
  // An error below kMaxClockSkew is not detected, and would delete records early.
  const bool right = out.cluster.clock_drift_ppm == 0 && out.cluster.clock_offset == Duration(0);
  if (random.chance(60) && right) trims.retention = between(random, seconds(20), seconds(120));
}

void draw_shares(Random& random, SwarmOptions& out) {
  out.cluster.broker.shares.log_partitions = 1 + static_cast<int32_t>(random.below(3));
  out.cluster.broker.shares.write_timeout = milliseconds(1500);
  ShareOptions& shares = out.shares;
  shares.partitions = 1 + static_cast<int>(random.below(3));
  shares.delivery_limit = 2 + static_cast<int>(random.below(4));
  shares.backoff_ms = 50 * static_cast<int>(random.below(3));
  shares.pause = between(random, milliseconds(20), milliseconds(100));
  if (random.chance(30)) shares.members = 1 + static_cast<int>(random.below(3));
}

void draw_transactions(Random& random, SwarmOptions& out) {
  out.cluster.broker.transactions.log_partitions = 1 + static_cast<int32_t>(random.below(3));
  TransactionOptions& transactions = out.transactions;
  transactions.version_2_percent = 50 * static_cast<uint32_t>(random.below(3));
  transactions.pause = between(random, milliseconds(40), milliseconds(300));
  transactions.life = between(random, seconds(1), seconds(6));
  transactions.timeout = between(random, seconds(1), seconds(6));
  if (!random.chance(40)) return;
  transactions.writers = 1 + static_cast<int>(random.below(3));
  out.cluster.broker.compaction_pause = between(random, milliseconds(500), seconds(5));
}

// Only where a broker is to spare.
void draw_moves(Random& random, SwarmOptions& out) {
  if (out.cluster.brokers < 4 || !random.chance(80)) return;
  MoveOptions& moves = out.workload.moves;
  moves.every = between(random, milliseconds(150), milliseconds(1500));
  // Drains and wipes expect every broker to be registered.
  moves.decommissions = !has(out, Operation::kDrain) &&
                        std::count(out.faults.begin(), out.faults.end(), Fault::kWipeBroker) == 0;
  // A move may come to need the broker that stays away.
  out.majority_first = false;
}

// Features that must work together with unclean elections, absent replicas and recreated topics.
void draw_combinations(Random& random, SwarmOptions& out) {
  RiskyOptions& risky = out.workload.risky;
  if (random.chance(60)) risky.trim_every = between(random, milliseconds(100), seconds(3));
  risky.compacted = random.chance(50);
  risky.transactional = random.chance(60);
  if (risky.compacted) {
    out.cluster.broker.compaction_pause = between(random, milliseconds(500), seconds(5));
  }
  out.workload.churn_offsets = random.chance(50);
  if (random.chance(40)) out.workload.segment_bytes = 8000 + static_cast<int>(random.below(32'000));
}

void draw_damage(Random& random, SwarmOptions& out) {
  if (!random.chance(40)) return;
  for (const Fault kind : {Fault::kDamageFile, Fault::kDamageAndCrashAll}) {
    out.faults.insert(out.faults.end(), 1 + random.below(2), kind);
  }
  std::erase(out.faults, Fault::kWipeBroker);
  std::erase(out.workload.operators.operations, Operation::kMinInSync);
  out.workload.min_in_sync = out.workload.risky.min_in_sync = 2;
  out.workload.risky.unclean = false;
  out.cluster.broker.retention_check = between(random, seconds(1), seconds(20));
  out.majority_first = false;  // a repair may need the broker that stays away
}

// Most runs have a long stretch after the hectic one, at a human pace: sessions, sequences,
// segments and snapshots grow old there, and faults come one at a time.
void draw_calm(Random& random, SwarmOptions& out) {
  if (random.chance(70)) out.calm_phase = between(random, seconds(300), seconds(1700));
  out.calm_between_faults = between(random, seconds(4), seconds(60));
  out.calm_pause_between_batches = between(random, milliseconds(300), seconds(3));
}

// Sizes grow with the load, so that a run has hundreds of objects and not tens of thousands.
void draw_tiering(Random& random, SwarmOptions& out) {
  const bool is_long = out.calm_phase > Duration(0);
  TierOptions& tiering = out.cluster.tier;
  tiering.enabled = random.chance(is_long ? 15 : 70);
  constexpr int64_t kBatchBytes = 250;
  const auto load = static_cast<size_t>(kBatchBytes * out.workload.producers *
                                        (out.safety_phase / out.workload.pause_between_batches +
                                         out.calm_phase / out.calm_pause_between_batches));
  broker::TierSettings& settings = out.cluster.broker.tier;
  settings.block_bytes = std::max(200 + random.below(2000), load / 400);
  settings.object_bytes = settings.block_bytes * (1 + random.below(5));
  settings.cache_bytes = (settings.block_bytes + 1024) * (16 << random.below(4));
  settings.copier_threads = 1 + static_cast<int>(random.below(3));
  settings.reader_threads = 1 + static_cast<int>(random.below(3));
  settings.late_put_limit = between(random, seconds(1), seconds(6));
  settings.sweep_interval = is_long ? seconds(20) : seconds(4);
  const size_t segment_bytes = std::max(1500 + random.below(4000), load / 200);
  tiering.topic_configs = {
      {"segment.bytes", std::to_string(segment_bytes)},
      {"local.retention.bytes", std::to_string(segment_bytes * random.below(3))},
      {"file.delete.delay.ms", std::to_string(random.below(3000))}};
  // This also closes the active segment, which in a long run would make an object of each batch.
  if (random.chance(50) && !is_long) {
    tiering.topic_configs["local.retention.ms"] = std::to_string(1 + random.below(2000));
  }
  tiering.retention_check = between(random, milliseconds(200), seconds(is_long ? 5 : 2));
  if (random.chance(60)) tiering.faults.errors_per_mille = static_cast<uint32_t>(random.below(30));
  if (random.chance(50))
    tiering.faults.put_errors_percent = static_cast<uint32_t>(random.below(15));
  if (random.chance(70))
    tiering.faults.job_delay_max = between(random, milliseconds(10), seconds(1));
  if (random.chance(70)) tiering.faults.page_size = 2 + random.below(20);
  if (random.chance(60)) tiering.between_outages = between(random, seconds(2), seconds(8));
  tiering.outage_max = between(random, milliseconds(300), seconds(5));
  if (random.chance(40)) tiering.switch_every = between(random, seconds(1), seconds(5));
  settings.audit_interval = is_long ? seconds(10) : seconds(3);
  if (random.chance(50)) tiering.full_percent = 50;
  if (random.chance(50)) tiering.lost_objects_percent = static_cast<uint32_t>(random.below(30));
  if (random.chance(30)) tiering.lost_markers_percent = static_cast<uint32_t>(random.below(5));
  // A marker that is lost together with all manifests needs an operator.
  if (tiering.lost_markers_percent == 0 && random.chance(40)) {
    tiering.lost_manifests_percent = static_cast<uint32_t>(random.below(20));
  }
}

// Everything but the count is drawn for every seed, so that `--set directories=2` brings it along.
void draw_directories(Random& random, SwarmOptions& out) {
  if (random.chance(33)) out.cluster.directories = 2 + random.below(2);
  if (random.chance(85)) {
    out.workload.directory_moves_every = between(random, milliseconds(50), milliseconds(800));
  }
  for (const Fault kind : {Fault::kFailDirectory, Fault::kHangDirectory, Fault::kMissDirectory,
                           Fault::kReplaceDirectory, Fault::kFullDisk}) {
    out.directory_faults.insert(out.directory_faults.end(), random.below(4), kind);
  }
}

void draw_gray_faults(Random& random, SwarmOptions& out) {
  if (!random.chance(30)) return;
  for (const Fault kind : {Fault::kGrayLink, Fault::kGrayDisk, Fault::kFlap}) {
    out.gray_faults.insert(out.gray_faults.end(), 1 + random.below(3), kind);
  }
  out.cluster.demotes = !random.chance(25);
}

std::string describe_tiering(const ClusterOptions& cluster) {
  const TierOptions& tiering = cluster.tier;
  if (!tiering.enabled) return "";
  const broker::TierSettings& settings = cluster.broker.tier;
  return absl::StrCat(
      "; tiered with ", absl::StrJoin(tiering.topic_configs, " ", absl::PairFormatter("=")),
      ", objects of ", settings.object_bytes, " bytes, blocks of ", settings.block_bytes,
      ", cache ", settings.cache_bytes, ", PUTs late by ", in_ms(settings.late_put_limit),
      " ms, store errors ", tiering.faults.errors_per_mille, " per mille, PUT errors ",
      tiering.faults.put_errors_percent, " %, jobs late by ", in_ms(tiering.faults.job_delay_max),
      " ms, an outage every ", in_ms(tiering.between_outages), " ms, switched every ",
      in_ms(tiering.switch_every), " ms, full in ", tiering.full_percent,
      " % of outages, objects lost ", tiering.lost_objects_percent, " %, markers lost ",
      tiering.lost_markers_percent, " %, manifests lost ", tiering.lost_manifests_percent, " %");
}

}  // namespace

const char* to_string(Fault fault) {
  constexpr const char* kNames[kFaultCount] = {"kill-broker",
                                               "kill-controller",
                                               "kill-active",
                                               "kill-all",
                                               "power-broker",
                                               "power-controller",
                                               "power-all",
                                               "stop-broker",
                                               "wipe-broker",
                                               "pause-broker",
                                               "pause-controller",
                                               "isolate",
                                               "cut-one-way",
                                               "partition",
                                               "break-links",
                                               "slow-disk",
                                               "hang-disk",
                                               "fail-syncs",
                                               "restart-loop",
                                               "cut-pair",
                                               "swizzle",
                                               "thin-out",
                                               "full-disk",
                                               "torn-power",
                                               "step-clock",
                                               "wipe-controller",
                                               "late-frames",
                                               "bad-store",
                                               "stop-active",
                                               "cut-clients",
                                               "cut-followers",
                                               "damage-file",
                                               "damage-and-crash-all",
                                               "fail-directory",
                                               "hang-directory",
                                               "miss-directory",
                                               "replace-directory",
                                               "gray-link",
                                               "gray-disk",
                                               "flap",
                                               "lie-about-syncs",
                                               "old-image",
                                               "bit-rot",
                                               "cut-tail",
                                               "wipe-anything",
                                               "copy-machine"};
  return kNames[static_cast<int>(fault)];
}

SwarmOptions draw(uint64_t seed) {
  const auto random = seeded_random(seed)->fork("swarm");
  SwarmOptions out;
  out.seed = seed;

  ClusterOptions& cluster = out.cluster;
  cluster.controllers = random->chance(80) ? 3 : (random->chance(50) ? 1 : 5);
  cluster.brokers = 3 + static_cast<int>(random->below(3)) * (random->chance(40) ? 1 : 0);
  cluster.sync_latency = between(*random, microseconds(0), milliseconds(3));
  if (random->chance(30))
    cluster.network.slow_percent = 1 + static_cast<uint32_t>(random->below(10));
  if (random->chance(20)) cluster.network.breaks_per_million_frames = 300;
  if (random->chance(50))
    cluster.network.max_latency = between(*random, microseconds(300), milliseconds(10));
  cluster.broker.replica_lag_max = between(*random, seconds(1), seconds(8));
  cluster.broker.scrub_interval = seconds(3);
  cluster.broker.flush_lag_max = between(*random, seconds(1), seconds(4));
  cluster.broker.replica_fetch_wait = between(*random, milliseconds(50), milliseconds(500));
  cluster.broker.controlled_shutdown_limit = between(*random, milliseconds(500), seconds(4));
  if (random->chance(30)) cluster.snapshot_after_bytes = 4096 + random->below(32768);

  WorkloadOptions& work = out.workload;
  work.topics = 1 + static_cast<int>(random->below(2));
  work.partitions = 1 + static_cast<int>(random->below(4));
  work.producers = 1 + static_cast<int>(random->below(3));
  work.min_in_sync = random->chance(80) ? 2 : 1;
  work.pause_between_batches = between(*random, milliseconds(2), milliseconds(50));
  work.churn = random->chance(70);

  // A few kinds, sometimes all: a rare one must not drown.
  const bool all = random->chance(10);
  const uint32_t percent = 15 + static_cast<uint32_t>(random->below(40));
  for (int fault = 0; fault < kFirstFaultCount; ++fault) {
    if (all || random->chance(percent)) out.faults.push_back(static_cast<Fault>(fault));
  }
  out.between_faults = between(*random, milliseconds(150), milliseconds(2000));
  out.fault_length_max = between(*random, milliseconds(300), seconds(5));
  out.safety_phase = between(*random, seconds(6), seconds(15));
  out.cluster.broker.unflushed_bytes_max = size_t{1} << 20;  // so that small moves are paced too
  draw_calm(*seeded_random(seed)->fork("calm"), out);
  draw_groups(*seeded_random(seed)->fork("groups"), out);
  draw_storage(*seeded_random(seed)->fork("storage"), out);
  draw_operators(*seeded_random(seed)->fork("operators"), out);
  draw_more_faults(*seeded_random(seed)->fork("more faults"), out);
  draw_faults(*seeded_random(seed)->fork("latest faults"), kSecondFaultCount, kThirdFaultCount,
              out);
  draw_faults(*seeded_random(seed)->fork("fourth faults"), kThirdFaultCount, kFourthFaultCount,
              out);
  draw_trims(*seeded_random(seed)->fork("trims"), out);
  draw_transactions(*seeded_random(seed)->fork("transactions"), out);
  draw_shares(*seeded_random(seed)->fork("shares"), out);
  const auto order = seeded_random(seed)->fork("share order");
  if (order->chance(50)) out.shares.keys = 8 + static_cast<int>(order->below(16));
  if (order->chance(40)) out.shares.delay_ms = 1 + static_cast<int>(order->below(1500));
  out.majority_first = seeded_random(seed)->fork("healing")->chance(40);
  if (const auto rollback = seeded_random(seed)->fork("rollback"); rollback->chance(25)) {
    out.rollback = rollback->chance(50) ? Rollback::kToStart : Rollback::kToLastTenure;
  }
  draw_moves(*seeded_random(seed)->fork("moves"), out);
  // Throttled passes take time, so that faults and repairs fall between their steps.
  if (const auto cleaners = seeded_random(seed)->fork("cleaners"); cleaners->chance(30)) {
    cluster.broker.compaction_threads = 1 + cleaners->below(4);
    cluster.broker.compaction_bytes_per_second = int64_t{20'000} << cleaners->below(5);
  }
  draw_combinations(*seeded_random(seed)->fork("combinations"), out);
  draw_damage(*seeded_random(seed)->fork("damage"), out);
  cluster.secure = seeded_random(seed)->fork("security")->chance(30);
  cluster.relay = seeded_random(seed)->fork("admin relay")->chance(40);
  if (const auto fetchers = seeded_random(seed)->fork("fetchers"); fetchers->chance(40)) {
    cluster.broker.replica_fetchers = 2 + fetchers->below(5);
  }
  work.churn_undeletes = seeded_random(seed)->fork("undeletes")->chance(40);
  if (!work.operators.operations.empty() && seeded_random(seed)->fork("protection")->chance(40)) {
    work.operators.operations.push_back(Operation::kDeleteProtected);
  }
  draw_tiering(*seeded_random(seed)->fork("tiering"), out);
  draw_directories(*seeded_random(seed)->fork("directories"), out);
  draw_gray_faults(*seeded_random(seed)->fork("gray faults"), out);
  if (seeded_random(seed)->fork("schemas")->chance(25))
    cluster.broker.registry.listener = Endpoint();
  out.has_mirror = seeded_random(seed)->fork("mirror")->chance(15);
  if (const auto streams = seeded_random(seed)->fork("streams"); streams->chance(25)) {
    out.streams_members = 2 + static_cast<int>(streams->below(3));
  }
  // Whoever moves the leadership asks until it has moved; to a voter that is gone it never does,
  // and the same operator would have to replace that one first.
  if (std::count(out.faults.begin(), out.faults.end(), Fault::kWipeController) > 0) {
    std::erase(out.workload.operators.operations, Operation::kTransfer);
  }
  return out;
}

std::vector<Fault> fault_kinds(const SwarmOptions& options) {
  std::vector<Fault> kinds = options.faults;
  if (options.cluster.directories > 1) {
    kinds.insert(kinds.end(), options.directory_faults.begin(), options.directory_faults.end());
  }
  return kinds;
}

bool survives_damage(const SwarmOptions& options) {
  const WorkloadOptions& work = options.workload;
  return options.cluster.brokers >= 3 && work.min_in_sync >= 2 &&
         (work.risky.partitions == 0 || (work.risky.min_in_sync >= 2 && !work.risky.unclean)) &&
         !has(options, Operation::kMinInSync) &&
         std::ranges::count(options.faults, Fault::kWipeBroker) == 0;
}

SwarmOptions draw_beyond_the_atlas(uint64_t seed) {
  SwarmOptions out = draw(seed);
  const auto random = seeded_random(seed)->fork("beyond the atlas");
  out.calm_phase = Duration(0);
  out.majority_first = false;  // nothing has to get done
  out.rollback = Rollback::kNone;
  out.cluster.tier.enabled = false;
  out.cluster.directories = 1;
  out.cluster.broker.registry.listener.reset();
  out.has_mirror = false;
  WorkloadOptions& work = out.workload;
  work.beyond_the_atlas = true;
  work.topics = 0;
  work.producers = 0;
  work.churn = false;
  work.groups.groups = 0;
  work.operators.operations.clear();
  work.moves = {};
  work.trims.partitions = 0;
  out.transactions.writers = 0;
  out.shares.members = 0;
  out.streams_members = 0;
  work.risky = {};
  work.risky.partitions = 2 + static_cast<int>(random->below(3));
  work.risky.min_in_sync = 1 + static_cast<int>(random->below(2));
  work.risky.unclean = random->chance(50);
  for (int fault = kAtlasFaultCount; fault < kFaultCount; ++fault) {
    if (random->chance(40)) out.faults.push_back(static_cast<Fault>(fault));
  }
  out.faults.push_back(
      static_cast<Fault>(kAtlasFaultCount + random->below(kFaultCount - kAtlasFaultCount)));
  const auto voters = seeded_random(seed)->fork("a damaged voter");
  if (out.cluster.controllers >= 3 && voters->chance(50)) {
    const auto controllers = static_cast<uint64_t>(out.cluster.controllers);
    out.damaged_voter = static_cast<int>(1 + voters->below(controllers));
  }
  return out;
}

std::string to_string(const SwarmOptions& options) {
  std::string operations;
  for (const Operation operation : options.workload.operators.operations) {
    absl::StrAppend(&operations, " ", to_string(operation));
  }
  std::string faults;
  for (const Fault fault : fault_kinds(options)) absl::StrAppend(&faults, " ", to_string(fault));
  if (!options.gray_faults.empty()) faults += "; gray faults";
  if (!options.cluster.demotes) faults += "; no demotions";
  const NetworkOptions& network = options.cluster.network;
  return absl::StrCat(
      "controllers ", options.cluster.controllers, ", brokers ", options.cluster.brokers,
      options.cluster.secure ? ", secure" : "", options.cluster.relay ? ", relay" : "",
      options.cluster.broker.registry.listener ? ", schemas" : "",
      options.has_mirror ? ", mirror" : "", ", fetchers ", options.cluster.broker.replica_fetchers,
      ", sync ", options.cluster.sync_latency.count(), " us, latency to ",
      network.max_latency.count(), " us, slow ", network.slow_percent, " %, breaks ",
      network.breaks_per_million_frames, " per million, replica lag ",
      in_ms(options.cluster.broker.replica_lag_max), " ms, flush lag ",
      in_ms(options.cluster.broker.flush_lag_max), " ms, snapshot after ",
      options.cluster.snapshot_after_bytes, " bytes; topics ", options.workload.topics, " x ",
      options.workload.partitions, ", producers ", options.workload.producers, ", min ISR ",
      options.workload.min_in_sync, ", batch every ", in_ms(options.workload.pause_between_batches),
      " ms, churn ", options.workload.churn,
      options.workload.churn_undeletes ? " with undeletes" : "", ", risky ",
      options.workload.risky.partitions, options.workload.risky.unclean ? " unclean" : " clean",
      options.workload.risky.trim_every > Duration(0) ? " trimmed" : "",
      options.workload.risky.compacted ? " compacted" : "",
      options.workload.risky.transactional ? " transactional" : "", ", trims ",
      options.workload.trims.partitions, " kept for ", in_ms(options.workload.trims.retention),
      " ms, transactional writers ", options.transactions.writers, " (",
      options.transactions.version_2_percent, " % in version 2), share consumers ",
      options.shares.members, ", streams members ", options.streams_members, ", clocks drift ",
      options.cluster.clock_drift_ppm, " ppm, groups ", options.workload.groups.groups, " of ",
      options.workload.groups.members, options.workload.groups.cooperative ? " cooperative" : "",
      options.workload.groups.statics ? " static" : "",
      options.workload.groups.restless ? " restless" : "", " members, ",
      options.workload.groups.consumer_percent,
      "% of the last with the consumer protocol, sessions ",
      in_ms(options.workload.groups.session_timeout), " ms, operators every ",
      in_ms(options.workload.operators.every), " ms:", operations, ", moves every ",
      in_ms(options.workload.moves.every), " ms",
      options.workload.moves.decommissions ? " with decommissions" : "",
      options.cluster.directories > 1
          ? absl::StrCat("; ", options.cluster.directories, " directories, moves every ",
                         in_ms(options.workload.directory_moves_every), " ms")
          : "",
      describe_tiering(options.cluster), "; a fault every ", in_ms(options.between_faults),
      " ms, up to ", in_ms(options.fault_length_max), " ms, for ", in_ms(options.safety_phase),
      " ms, then every ", in_ms(options.calm_between_faults), " ms for ", in_ms(options.calm_phase),
      " ms:", faults, options.majority_first ? "; a majority is healed first" : "",
      options.rollback != Rollback::kNone ? "; the controllers are rolled back" : "",
      options.damaged_voter > 0
          ? absl::StrCat("; the disk of controller ", options.damaged_voter, " is damaged too")
          : "");
}

}  // namespace barnabas::simulation
