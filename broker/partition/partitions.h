// The replicas of a broker, or of one of its log directories, as their users see them, and the
// options with which ReplicaManager runs them.

#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "broker/peer/dialer.h"
#include "broker/replication/follower.h"
#include "common/thread_spread.h"
#include "metadata/image.h"
#include "metadata/settings/broker_settings.h"
#include "storage/directory/data_directory.h"
#include "storage/disk/disk.h"

namespace barnabas::replication {
class LostLeaders;
class RateLimit;
}  // namespace barnabas::replication

namespace barnabas::partition {

class SizeReporter;
class Throttles;

// The sums of storage::CompactionBytes in a log directory. Thread-safe.
struct CompactionTotals {
  std::atomic<uint64_t> read{0}, written{0}, skipped{0};
};

// The results of LogDirStorage's disk checks, which run once a second. Thread-safe.
struct DiskState {
  std::atomic<bool> full{false};  // free space is below log.dirs.free.min.bytes
  std::atomic<uint64_t> free_bytes{0};
  std::atomic<uint64_t> total_bytes{0};
  std::atomic<uint64_t> free_min_bytes{0};
  std::atomic<int64_t> room{INT64_MAX};     // see PartitionEnvironment::disk_room
  std::atomic<int64_t> wait_ms{0};          // the slowest recent sync if the disk is slow, else 0
  std::atomic<int32_t> kept_replicas{0};    // directories set aside after a disaster recovery
  std::atomic<int32_t> kept_tails{0};       // of those, the copies of truncated records (S31)
  std::atomic<bool> tail_kept{false};       // a copy was made since they were counted
  std::atomic<uint64_t> damaged_files{0};   // as barnabas_damaged_files_total
  std::atomic<uint64_t> trash_bytes{0};     // of deleted topics; they go when the disk runs low
  std::atomic<uint64_t> dropped_copies{0};  // the replicas that have gone so
  // Shared with the cleaners.
  const std::shared_ptr<CompactionTotals> compaction = std::make_shared<CompactionTotals>();
};

// The progress of recover(); thread-safe.
struct RecoveryProgress {
  std::atomic<int64_t> found{0};
  std::atomic<int64_t> done{0};
};

struct PartitionsOptions {
  PartitionEnvironment environment;   // for each partition
  std::string inter_broker_listener;  // which listener name of another broker to dial
  // On the metadata loop: how many fetchers this directory should have for each leader.
  std::function<size_t()> fetchers = [] { return size_t{1}; };
  Duration fetch_wait = metadata::BrokerSettings().replica_fetch_wait;
  size_t fetch_bytes = metadata::BrokerSettings().replica_fetch_bytes;  // per partition
  size_t fetch_response_bytes = metadata::BrokerSettings().replica_fetch_response_bytes;
  Duration retention_check = metadata::BrokerSettings().retention_check;
  Duration stray_keep = metadata::BrokerSettings().stray_keep;
  // Named limit: quiet replicas visited per tick, or per recheck of a fetcher, round-robin.
  size_t quiet_rechecks = replication::kQuietRechecks;
  // Runs compaction, which blocks on file I/O; nullptr: nothing is compacted.
  Executor* background = nullptr;
  // As in DiskSeams; nullptr: all cleaners share `background`.
  std::function<Executor&(size_t number)> cleaner_loop = nullptr;
  replication::LostLeaders* lost_leaders = nullptr;  // told of leaders whose connection breaks
  metadata::ConfigMap topic_defaults = {};           // from this broker's config file
  RecoveryProgress* recovery = nullptr;              // counts the recovered partitions
  // Threads that wait for the disk in place of the metadata loop; nullptr: the loop does the work.
  Executor* files = nullptr;   // creates and retires replicas, writes checkpoints and log starts
  Executor* upkeep = nullptr;  // ticks replicas: rolls, retention, removal of deleted files
  // On the metadata loop: the replicas in `delta.partitions` were created after apply() returned.
  std::function<void(const metadata::Delta& delta)> opened = nullptr;
  std::shared_ptr<Conditions> conditions = nullptr;  // gets upkeep_failing
  std::string conditions_subject = {};               // tells the log directories apart
  // Shared by a broker's log directories; nullptr: the directory has its own.
  std::shared_ptr<Throttles> throttles = nullptr;
  std::shared_ptr<SizeReporter> sizes = nullptr;
  std::shared_ptr<ThreadSpread> fetcher_spread = nullptr;  // on the metadata loop
};

// Logs a failed job and raises its upkeep_failing condition; a success clears it. Thread-safe.
void report_upkeep(const PartitionsOptions& options, const char* job, const absl::Status& status);

// The address at which other brokers reach `broker`; nullopt if it has no such listener.
std::optional<Endpoint> endpoint_of(const metadata::BrokerImage& broker,
                                    const std::string& listener);

class Partitions {
 public:
  virtual ~Partitions() = default;

  // Returns nullptr if this broker has no such replica. Thread-safe.
  virtual std::shared_ptr<Partition> find(const metadata::TopicPartition& id) const = 0;
  virtual std::vector<std::shared_ptr<Partition>> all() const = 0;

  // The limit on what this broker sends to throttled replicas. Thread-safe.
  virtual replication::RateLimit* leader_throttle() { return nullptr; }

  // Rewrites the directory's damaged checkpoints and identity files. Returns how many of those this
  // process has restored so far. Thread-safe; may wait for the disk.
  virtual uint64_t restore_files() { return 0; }
};

}  // namespace barnabas::partition
