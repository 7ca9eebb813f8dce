// One data directory of a node: its identity, whether the last stop was clean, and the
// checkpoints beside the partitions. Kafka's file names (docs/reference/formats.md):
//   .lock  meta.properties  .kafka_cleanshutdown  recovery-point-offset-checkpoint
//   log-start-offset-checkpoint  replication-offset-checkpoint  broker-epoch  controllers  reserve
//   topic-checkpoint
//
// Checkpoints and identity are replaced as whole files, durably: every call that writes waits for
// the disk, and an unreadable file counts as damaged, not absent. A broker's files have copies with
// a checksum (state_files.h). Not thread-safe, unless stated.
//
// A directory that belongs to another cluster or node is refused, with both ids in the message.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/random.h"
#include "common/transport.h"
#include "common/uuid.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

struct DirectoryIdentity {
  std::string cluster_id;  // empty until the node has joined a cluster
  int32_t node_id = -1;
  Uuid directory_id;
  int32_t metadata_version = 1;  // the highest finalized level that was recorded here
};

// The `version` of a meta.properties that holds `metadata.version`. The first release accepts only
// version 1, so it refuses such a directory.
inline constexpr int32_t kIdentityWithLevel = 2;
// A broker's directory has at least this `metadata.version`. open() raises an older one that has
// served, so the broker must know first that its cluster has migrated (metadata/baseline.h).
inline constexpr int32_t kBaselineLevel = 10;

// "topic partition" -> offset, as checkpoint files hold it.
using OffsetCheckpoint = std::map<std::pair<std::string, int32_t>, Offset>;

// The topic data that a broker needs to open damaged replicas before it has the metadata.
struct StoredTopic {
  Uuid id;
  std::set<int32_t> sole_replicas;  // partitions that have no replica on another broker
  friend bool operator==(const StoredTopic&, const StoredTopic&) = default;
};
using TopicCheckpoint = std::map<std::string, StoredTopic>;
inline constexpr char kTopicCheckpointName[] = "topic-checkpoint";

// Whether `found`, from a partition.metadata, is a damaged form of `id`. Topic ids are random, so
// the ids of two topics have hardly any byte in common.
bool is_damaged_id(const Uuid& found, const Uuid& id);

class DataDirectory {
 public:
  // Locks the directory, and reads or creates its identity (a new directory id from `random`).
  // Reads the clean-shutdown marker and removes it durably, before anything can be appended (S18).
  static absl::StatusOr<std::unique_ptr<DataDirectory>> open(Disk& disk, std::string path,
                                                             int32_t node_id, Random& random);
  virtual ~DataDirectory() = default;

  virtual const std::string& path() const = 0;
  virtual const DirectoryIdentity& identity() const = 0;
  // Durable before it returns. Refuses to change an id that is set already.
  virtual absl::Status join_cluster(const std::string& cluster_id) = 0;
  // Durable before it returns. Afterwards a release without this level refuses the directory.
  virtual absl::Status record_metadata_version(int32_t level) = 0;

  // Whether the last stop was clean, and the broker epoch of that run (S10).
  virtual bool was_clean() const = 0;
  virtual BrokerEpoch last_broker_epoch() const = 0;  // kNoBrokerEpoch: never served
  // Durable before it returns; a broker calls it before it serves (S10).
  virtual absl::Status set_broker_epoch(BrokerEpoch epoch) = 0;
  // The controllers' endpoints, as they last reported them; empty if they never did. Stored because
  // all the controllers that the configuration names may have been replaced since.
  virtual std::vector<Endpoint> controllers() const = 0;
  virtual absl::Status set_controllers(const std::vector<Endpoint>& controllers) = 0;
  // The last step of a clean stop; durable before it returns. Before set_broker_epoch(), it writes
  // no marker if the previous run stopped uncleanly, because any data that run lost is still
  // missing (S10).
  virtual absl::Status mark_clean() = 0;

  virtual OffsetCheckpoint recovery_points() const = 0;
  virtual OffsetCheckpoint log_starts() const = 0;
  virtual OffsetCheckpoint high_watermarks() const = 0;
  virtual absl::Status write_recovery_points(const OffsetCheckpoint& points) = 0;
  virtual absl::Status write_log_starts(const OffsetCheckpoint& starts) = 0;
  virtual absl::Status write_high_watermarks(const OffsetCheckpoint& marks) = 0;

  // As of open().
  virtual const TopicCheckpoint& topics() const = 0;
  // Call after retiring the directories of deleted topics, and before creating those of new ones.
  virtual absl::Status write_topics(const TopicCheckpoint& topics) = 0;

  // ---- Thread-safe ----
  // Other files that are replaced as a whole, and protected like the checkpoints.
  virtual absl::StatusOr<std::string> read_state(const std::string& name) = 0;
  virtual absl::Status write_state(const std::string& name, const std::string& content) = 0;
  // Rewrites the files above that were damaged since open().
  virtual absl::Status restore_files() = 0;
  virtual uint64_t restored_files() const = 0;  // by open() too

  struct PartitionDirectory {
    std::string name;  // "<topic>-<partition>"
    std::string topic;
    int32_t partition = -1;
    Uuid topic_id;  // from partition.metadata
  };
  // Live partition directories (not -delete, -stray). Without a topic id if partition.metadata is
  // missing or torn, which a crash right after make_partition() may do.
  virtual absl::StatusOr<std::vector<PartitionDirectory>> partitions() const = 0;
  // Makes the directory and its partition.metadata; durable with the first flush round that names
  // the returned path and its parent.
  virtual absl::StatusOr<std::string> make_partition(const std::string& topic, int32_t partition,
                                                     const Uuid& topic_id) = 0;
  // Renames to "<name>.<uuid>-delete" (or "-stray", S8). remove_leftovers() removes "-delete"
  // directories and expired strays, a few files at a time, and returns true if more remain
  // (storage/directory/leftovers.h).
  virtual absl::Status retire(const PartitionDirectory& directory, bool stray, Random& random) = 0;
  // Renames to "<name>.<uuid>-kept". Only an operator removes such a directory.
  virtual absl::Status keep(const PartitionDirectory& directory, Random& random) = 0;
  // Renames to "<name>.<uuid><suffix>". The name is cut to fit.
  virtual absl::Status set_aside(const PartitionDirectory& directory, const std::string& suffix,
                                 Random& random) = 0;
  virtual absl::StatusOr<bool> remove_leftovers(std::optional<WallTime> now, Duration stray_keep,
                                                size_t at_most) = 0;
};

}  // namespace barnabas::storage
