// Implements Partition. The shell takes the lock, calls the collaborator that owns the state,
// unlocks, and then runs the effects (outcome.h). See partition.h for the contract.
//
//   produce()   validate (no lock) | lock: check, append, step | unlock: flush, wake, respond
//   flushed()                      | lock: complete, step      | unlock: respond, wake, notify
//
// A collaborator uses only those listed before it, and never the shell or the lock:
//
//   Replica          the log, the replication core, topic settings, fencing
//   FlushProgress    unflushed bytes and flush rounds
//   RecoveryPoint    the checkpointed recovery point
//   ProducerTracker  the state of producers and transactions, and its snapshots
//   FetchWaiters     fetch requests that wait for records
//   LeaderAppender   Produce, markers, and the requests that wait for acks=all
//   LogStartMover    retention and DeleteRecords
//   FollowerSync     replication from the leader
//   Activity         whether the replica needs its ticks
//
// produce_validation.h, replica_reads.h, tiered_reads.h and compaction_job.h keep no state between
// calls.

#pragma once

#include <absl/functional/function_ref.h>

#include <memory>
#include <optional>
#include <string>

#include "broker/partition/replica/activity.h"
#include "broker/partition/replica/fetch_waiters.h"
#include "broker/partition/replica/flush_progress.h"
#include "broker/partition/replica/log_start_mover.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/partition.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/recovery_point.h"
#include "broker/partition/replica/replica.h"
#include "broker/partition/shell/follower_sync.h"
#include "broker/partition/shell/leader_appender.h"
#include "broker/partition/shell/tiered_reads.h"
#include "broker/replication/follower.h"
#include "common/mutex.h"
#include "storage/disk/disk.h"

namespace barnabas::partition {

using replication::Follower;

class PartitionShell final : public Partition, public Follower {
 public:
  // As Partition::open(); `lineage`: the one that the checkpointed high watermark belongs to.
  static absl::StatusOr<std::shared_ptr<PartitionShell>> open(
      PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
      std::unique_ptr<storage::Log> log, Offset high_watermark, std::optional<Lineage> lineage,
      metadata::TopicSettings settings);

  // ---- Partition ----
  void update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
              const std::map<BrokerId, BrokerEpoch>& epochs) override;
  void update_settings(const metadata::TopicSettings& settings) override;
  void tick() override;
  // As tick(). False: the replica is quiet, and PartitionEnvironment::active is told when that
  // ends.
  bool tick_active();
  bool quiet() const;
  // Removes one more deleted file whose delay has passed, as tick() does. False if none is due.
  bool remove_deleted();
  void proposal_answered(const InSyncProposal& proposal,
                         std::optional<kafka::ErrorCode> error) override;
  std::optional<ProduceAnswer> produce(const Buffer& records, int16_t acks, Instant deadline,
                                       Executor& loop, ProduceDone done) override;
  std::optional<ProduceAnswer> produce_within(WorkAllowance& allowance, const Buffer& records,
                                              kafka::RecordCheck* check,
                                              const TransactionGuard* guard, int16_t acks,
                                              Instant deadline, Executor& loop,
                                              ProduceDone done) override;
  void was_refused(const Buffer& records, kafka::ErrorCode error) override;
  void note_refused(const RefusedBatch& batch) override;
  TransactionGuard guard_transaction(ProducerId producer, ProducerEpoch epoch) override;
  std::optional<ProduceAnswer> produce_transactional(const Buffer& records,
                                                     const TransactionGuard& guard, int16_t acks,
                                                     Instant deadline, Executor& loop,
                                                     ProduceDone done) override;
  std::optional<ProduceAnswer> append_marker(const MarkerArgs& args, Instant deadline,
                                             Executor& loop, ProduceDone done) override;
  kafka::ErrorCode check_guard(const TransactionGuard& guard) override;
  kafka::ErrorCode check_marker(const MarkerArgs& args) override;
  ActiveProducers describe_producers() override;
  void count_fetch(const FetchAnswer& answer) override;
  FetchAnswer fetch(const FetchArgs& args) override;
  bool watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) override;
  bool await_acknowledged(Offset end, Instant deadline, Executor& loop, CommitDone done) override;
  ListOffsetsAnswer list_offsets(const ListOffsetsArgs& args) override;
  std::optional<DeleteRecordsAnswer> delete_records(Offset to, Instant deadline, Executor& loop,
                                                    DeleteRecordsDone done) override;
  EpochEndAnswer epoch_end(LeaderEpoch asked, LeaderEpoch current) override;
  absl::StatusOr<Buffer> read_log(Offset from, size_t max_bytes, Offset below) override;
  DurableReportAnswer report(const ReplicaIdentity& from, const DurableReport& report) override;
  TierWork tier_work() override;
  absl::StatusOr<TierFacts> tier_facts(LeaderEpoch epoch, Offset from, Offset to) override;
  absl::Status inherit_producers(Offset below, std::string_view snapshot) override;
  void wake_consumers() override;
  std::optional<CopyPosition> copy_position() override;
  absl::Status append_copied(LeaderEpoch epoch, Offset at, std::string_view batches) override;
  void follow_start(LeaderEpoch epoch, Offset start) override;
  void with_log(absl::FunctionRef<void(storage::Log&)> use) override;
  void change_log(absl::FunctionRef<absl::Status(storage::Log&)> use) override;
  void patch_log(bool transactional, absl::FunctionRef<absl::Status(storage::Log&)> use) override;
  uint64_t restore_derived_files(Offset segment, bool whole_log) override;
  absl::Status close() override {
    return close([](const storage::Log&) {});
  }
  // `closed` sees the log's final state, under the lock, if closing has worked.
  absl::Status close(absl::FunctionRef<void(const storage::Log&)> closed);
  void abandon() override;
  const metadata::TopicPartition& id() const override { return context_.id; }
  const std::string& topic() const override { return context_.topic; }
  PartitionView view() const override;
  std::optional<int64_t> timestamp_near(Offset offset) override;

  // ---- storage::FlushClient ----
  std::optional<storage::FlushWork> begin_flush(size_t journal_room) override;
  void flushed(const storage::FlushTicket& ticket, const absl::Status& status) override;

  // ---- Follower ----
  void set_flush_listener(std::weak_ptr<FollowerListener> news) override;
  std::optional<FetchPosition> fetch_position(BrokerId leader) override;
  AfterFetch fetched(BrokerId leader, const FetchPosition& asked, const FetchedData& data) override;
  std::optional<DurableReport> report_due(BrokerId leader) override;
  void report_answered(BrokerId leader, const DurableReport& sent,
                       const DurableReportAnswer& answer) override;

  // ---- Log start (one thread: the broker's metadata loop) ----
  // Finds the old segments that the topic's retention no longer keeps. Only leaders decide;
  // followers adopt their leader's log start offset.
  void look_at_retention();
  // The new log start offset, if it can advance. The caller checkpoints it, and then calls
  // move_log_start().
  std::optional<Offset> start_due();
  void move_log_start(Offset to);

  // ---- Compaction (a background thread that serves no requests) ----
  bool is_compacted() const;
  // Compacts the log if its topic is compacted and a pass is due. `stopped` is polled per batch.
  // Adds an estimate of its reads and writes to `io_bytes`.
  void compact(storage::Disk& disk, size_t keys_bytes_max, absl::FunctionRef<bool()> stopped,
               uint64_t& io_bytes);

  // ---- For checkpoints ----
  // The values to checkpoint now. `valid` is false if the replica has no log.
  CheckpointView checkpoint();
  // Sets the recovery point that was loaded at startup. It holds until it is lowered.
  void set_recovery_point(Offset recovery_point);

  // ---- For the broker ----
  // Not OK if a write or an fsync has failed, which affects the whole data directory.
  absl::Status disk_failure() const;
  // True if the replica is out of service because its data on disk is corrupt.
  bool damaged() const;
  // The last committed partition state that this replica has applied.
  metadata::PartitionImage committed() const;
  BrokerId leader() const;

  PartitionShell(PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
                 std::unique_ptr<storage::Log> log, Offset high_watermark,
                 std::optional<Lineage> lineage, metadata::TopicSettings settings);

 private:
  // Holds the lock for its scope. Then it unlocks and carries out the outcome.
  class BARNABAS_THREAD_ANNOTATION(scoped_lockable) Step {
   public:
    explicit Step(PartitionShell& shell) ACQUIRE(shell.mutex_) : shell_(shell) {
      shell.mutex_.lock();
    }
    ~Step() RELEASE() {
      shell_.mutex_.unlock();
      shell_.carry_out(std::move(outcome));
    }
    Step(const Step&) = delete;

    Outcome outcome;

   private:
    PartitionShell& shell_;
  };

  // After each step, under the lock: applies the effects to the log, parked requests and waiters.
  void settle(Outcome& outcome) REQUIRES(mutex_);
  bool has_upkeep_work() const REQUIRES(mutex_);
  // After unlocking.
  void carry_out(Outcome outcome) EXCLUDES(mutex_);
  void remove(const storage::DeletedFile& file) EXCLUDES(mutex_);
  void set_deadline_timer(Executor& loop, Instant at);
  void deadline_passed(Executor& loop, Instant at) EXCLUDES(mutex_);
  void delete_deadline_passed() EXCLUDES(mutex_);

  // Before `state` makes this replica lead. True: the log now starts at the tiered end.
  bool restart_at_tier(const metadata::PartitionImage& state, Outcome& outcome) REQUIRES(mutex_);
  // Before `state` makes this replica lead: drops the records that a reversed mirror's source
  // lacks.
  void cut_for_reversal(const metadata::PartitionImage& state, Outcome& outcome) REQUIRES(mutex_);
  // After a promotion: does the part of LeaderAppender::end_copy() that waits for no write.
  void end_copy(Outcome& outcome) REQUIRES(mutex_);
  std::optional<TieredReads> tiered_reads() const EXCLUDES(mutex_);

  // Lets the producer state catch up with damaged batches that have been repaired.
  void read_repaired(Outcome& outcome) REQUIRES(mutex_);
  // No replica has a transactional data batch below this offset.
  Offset all_compacted_to() const REQUIRES(mutex_);

  // produce() without the traffic counters.
  std::optional<ProduceAnswer> take(WorkAllowance& allowance, const Buffer& records,
                                    kafka::RecordCheck* check, const TransactionGuard* guard,
                                    int16_t acks, Instant deadline, Executor& loop,
                                    ProduceDone done) EXCLUDES(mutex_);
  void count_failure(const ProduceAnswer& answer);
  // fetch() without the traffic counters. `cold`: as in Log::read.
  FetchAnswer look_up(const FetchArgs& args, storage::ColdBytes* cold) EXCLUDES(mutex_);

  const PartitionContext context_;
  Traffic traffic_;

  mutable Mutex mutex_;
  Replica replica_ GUARDED_BY(mutex_);
  FlushProgress flush_ GUARDED_BY(mutex_);
  RecoveryPoint recovery_point_ GUARDED_BY(mutex_);
  ProducerTracker producers_ GUARDED_BY(mutex_);
  FetchWaiters waiters_ GUARDED_BY(mutex_);
  LeaderAppender appender_ GUARDED_BY(mutex_);
  LogStartMover log_start_ GUARDED_BY(mutex_);
  FollowerSync follower_ GUARDED_BY(mutex_);
  Activity activity_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::partition
