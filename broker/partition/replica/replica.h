// The log of one replica, its replication state machine and its topic settings. Replica also
// decides which storage errors take it out of service.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "broker/partition/core/partition_core.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/partition.h"
#include "broker/partition/replica/remote_log.h"
#include "common/invariant.h"
#include "metadata/rules/write_policy.h"

namespace barnabas::partition {

// Immutable, so it may be read without the lock.
struct PartitionContext {
  PartitionEnvironment environment;
  metadata::TopicPartition id;
  std::string topic;
};
// Prints "topic-index".
std::ostream& operator<<(std::ostream& out, const PartitionContext& context);

class Replica {
 public:
  Replica(const PartitionContext& context, std::unique_ptr<storage::Log> log, Offset high_watermark,
          std::optional<Lineage> lineage, metadata::TopicSettings settings);

  const PartitionContext& context() const { return context_; }
  const PartitionEnvironment& environment() const { return context_.environment; }
  const Clock& clock() const { return context_.environment.clock; }
  // The time by which records and producers expire. While the clock may be wrong, nothing is due.
  WallTime expiry_time() const;
  PartitionCore& core() { return core_; }
  const PartitionCore& core() const { return core_; }
  const metadata::TopicSettings& settings() const { return *settings_; }
  // Stays valid after unlocking.
  std::shared_ptr<const metadata::TopicSettings> share_settings() const { return settings_; }
  const metadata::WritePolicy& write_policy() const { return write_policy_; }
  uint32_t settings_version() const { return settings_version_; }

  // ---- Log ----
  // False after drop_log(), when the partition is deleted.
  bool has_log() const { return log_ != nullptr; }
  storage::Log& log() const {
    DCHECK(has_log());
    return *log_;
  }
  void drop_log() { log_.reset(); }
  LogView log_view() const {
    return {log_->local_start(), log_->end(), log_->durable_end(), log_->last_epoch()};
  }
  RemoteLog* remote() const { return remote_.get(); }  // nullptr: the partition has none
  void set_remote(std::unique_ptr<RemoteLog> remote) { remote_ = std::move(remote); }
  // nullptr: the local log has all records.
  std::shared_ptr<const RemoteReader> remote_reader() const {
    return remote_ == nullptr || !has_log() ? nullptr : remote_->reader();
  }
  // As clients see it. log().local_start() is the local start.
  Offset log_start() const;
  // Retention and compaction stay below this offset: records there are committed and, in durable
  // mode, on this disk.
  Offset committed_end() const;
  // Empty, or one file whose delete delay has passed. The caller removes it after unlocking.
  std::vector<storage::DeletedFile> take_deleted();

  // ---- Steps ----
  void update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
              const std::map<BrokerId, BrokerEpoch>& epochs, Traffic& traffic, Outcome& outcome);
  void update_settings(const metadata::TopicSettings& settings, Outcome& outcome);
  // Checks follower lag and rolls an old segment. Returns files as take_deleted() does.
  std::vector<storage::DeletedFile> tick(Instant now, Outcome& outcome);
  // Writes the leader epoch that the core has asked for in `outcome`, if any.
  void begin_epoch(Outcome& outcome);

  // ---- Role ----
  // kNone if a request with this leader epoch may be served. `any_replica`: a follower will do.
  kafka::ErrorCode check_epoch(LeaderEpoch epoch, bool any_replica = false) const;
  LeaderHint hint() const { return {core_.leader(), core_.leader_epoch()}; }
  // Without the traffic counters.
  PartitionView view() const;

  // ---- Failures ----
  bool is_out_of_service() const { return log_ == nullptr || core_.role() == Role::kFenced; }
  // The error for a request to a replica that is out of service.
  kafka::ErrorCode out_of_service_error() const;
  // Closes the log for the trash, a move or a stop, and takes the replica out of service.
  absl::Status close(Outcome& outcome);
  // As Invariants::require(). If it is false, the replica is fenced at the end of the step.
  bool require(bool holds, const char* failure) const {
    return invariants_.require(holds, failure);
  }
  bool has_broken_invariant() const {
    return invariants_.broken() != nullptr ||
           (log_ != nullptr && log_->broken_invariant() != nullptr);
  }
  // Checks the core, and returns the first broken invariant of the core, the log or require().
  const char* check_invariants();
  // Until the broker restarts.
  void fence(const std::string& trouble, Outcome& outcome);
  // For an error of the log's files, which may pass.
  void fence_for_error(const std::string& trouble, Outcome& outcome);
  // Handles a failed log operation. A full disk is transient; any other error fences the replica.
  void log_failed(const absl::Status& status, const char* doing, Outcome& outcome);
  // As log_failed(), but damage is left to the scrubber. Returns the error for the client.
  kafka::ErrorCode read_failed(const absl::Status& status, const char* doing, Outcome& outcome);
  void flush_failed(const absl::Status& status, Outcome& outcome);
  // The disk has space, so the next full disk is logged again.
  void append_succeeded() { full_disk_logged_ = false; }
  const absl::Status& disk_failure() const { return disk_failure_; }
  bool damaged() const { return damaged_; }
  bool is_fenced_for_error() const { return fenced_for_error_; }

 private:
  // Applies the topic's segment settings to the log.
  void set_log_options();

  const PartitionContext& context_;
  std::unique_ptr<storage::Log> log_;
  PartitionCore core_;
  std::shared_ptr<const metadata::TopicSettings> settings_;
  metadata::WritePolicy write_policy_;
  std::unique_ptr<RemoteLog> remote_;
  mutable Invariants invariants_;  // parts that only read the replica check theirs too
  absl::Status disk_failure_;
  uint32_t settings_version_ = 0;
  bool full_disk_logged_ = false;  // a full disk is logged once until it has space
  bool damaged_ = false;
  bool fenced_for_error_ = false;
  bool closed_cleanly_ = false;
};

}  // namespace barnabas::partition
