// Implements Partition, and the calls of replication and upkeep, on the parts in locked_replica.h.
// produce_validation.h and replica_reads.h keep no state between calls.

#pragma once

#include <absl/functional/function_ref.h>

#include <memory>
#include <optional>
#include <string>

#include "broker/partition/replica/partition.h"
#include "broker/partition/shell/compaction_job.h"
#include "broker/partition/shell/locked_replica.h"
#include "broker/replication/follower.h"
#include "storage/disk/disk.h"

namespace barnabas::partition {

using replication::Follower;

class PartitionShell final : public Partition, public Follower {
 public:
  // Takes a recovered log, and rebuilds the producer state. `high_watermark` is the checkpoint's,
  // and a lower bound. `lineage` is the one that it belongs to.
  static absl::StatusOr<std::shared_ptr<PartitionShell>> open(
      PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
      std::unique_ptr<storage::Log> log, Offset high_watermark, std::optional<Lineage> lineage,
      metadata::TopicSettings settings);

  // See PartitionCore::set_demoted().
  void set_demoted(std::vector<BrokerId> replicas);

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
  std::string why_read_only() const override;
  std::optional<ProduceResult> produce_within(WorkAllowance& allowance, const Buffer& records,
                                              kafka::RecordCheck* check,
                                              const TransactionGuard* guard, int16_t acks,
                                              Instant deadline, Executor& loop,
                                              ProduceDone done) override;
  void was_refused(const Buffer& records, kafka::ErrorCode error) override;
  void note_refused(const RefusedBatch& batch) override;
  TransactionGuard guard_transaction(ProducerId producer, ProducerEpoch epoch) override;
  std::optional<ProduceResult> append_marker(const MarkerArgs& args, Instant deadline,
                                             Executor& loop, ProduceDone done) override;
  kafka::ErrorCode check_guard(const TransactionGuard& guard) override;
  kafka::ErrorCode check_marker(const MarkerArgs& args);
  ActiveProducers describe_producers() override;
  void count_fetch(const FetchResult& answer) override;
  FetchResult fetch(const FetchArgs& args) override;
  bool watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) override;
  bool await_acknowledged(Offset end, Instant deadline, Executor& loop, CommitDone done) override;
  ListOffsetsResult list_offsets(const ListOffsetsArgs& args) override;
  std::optional<DeleteRecordsResult> delete_records(Offset to, Instant deadline, Executor& loop,
                                                    DeleteRecordsDone done) override;
  EpochEndResult epoch_end(LeaderEpoch asked, LeaderEpoch current) override;
  absl::StatusOr<Buffer> read_log(Offset from, size_t max_bytes, Offset below) override;
  DurableReportAnswer report(const ReplicaIdentity& from, const DurableReport& report) override;
  LockedReplica& locked() override { return parts_; }
  absl::Status close() override {
    return close([](const storage::Log&) {});
  }
  // `closed` sees the log's final state, under the lock, if closing has worked.
  absl::Status close(absl::FunctionRef<void(const storage::Log&)> closed);
  void abandon() override;
  const metadata::TopicPartition& id() const override { return parts_.context.id; }
  const std::string& topic() const override { return parts_.context.topic; }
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
  void check_retention();
  // The new log start offset, if it can advance. The caller checkpoints it, and then calls
  // move_log_start().
  std::optional<Offset> start_due();
  void move_log_start(Offset to);

  // ---- Compaction (background threads, one pass at a time) ----
  bool is_compacted() const;
  // Returns nullptr unless the topic is compacted and a pass is due.
  std::unique_ptr<CompactionJob> plan_compaction(storage::Disk& disk, size_t keys_bytes_max);
  // Reads and writes about `bytes`. False: the pass has ended.
  bool continue_compaction(CompactionJob& job, uint64_t bytes);

  // ---- For checkpoints ----
  // The values to checkpoint now. `valid` is false if the replica has no log.
  CheckpointView checkpoint();
  // Sets the recovery point that was loaded at startup. It holds until it is lowered.
  void set_recovery_point(Offset recovery_point);

  // ---- For the broker ----
  // As LogDamage::reject_epochs_from().
  void reject_epochs_from(LeaderEpoch epoch);
  // As Log::void_journal().
  void void_journal();
  // Not OK if a write or an fsync has failed, which affects the whole data directory.
  absl::Status disk_failure() const;
  // True if the replica is out of service because its data on disk is corrupt.
  bool damaged() const;
  // True if an error of its files has fenced the replica. Not after a broken invariant, or a
  // refused truncation of committed records (S13): that evidence must stay.
  bool may_open_again() const;
  // Then: as Log::close_files(). The result's recovery point covers every committed record.
  absl::StatusOr<CheckpointView> close_files();
  // The last committed partition state that this replica has applied.
  metadata::PartitionImage committed() const;
  BrokerId leader() const;

  PartitionShell(PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
                 std::unique_ptr<storage::Log> log, Offset high_watermark,
                 std::optional<Lineage> lineage, metadata::TopicSettings settings);

 private:
  void remove(const storage::DeletedFile& file) EXCLUDES(parts_.mutex);
  void delete_deadline_passed() EXCLUDES(parts_.mutex);
  std::shared_ptr<const RemoteReader> remote_reader() const EXCLUDES(parts_.mutex);
  // No replica has a transactional data batch below this offset.
  Offset all_compacted_to() const REQUIRES(parts_.mutex);

  // produce_within() without the traffic counters.
  std::optional<ProduceResult> validate_and_append(WorkAllowance& allowance, const Buffer& records,
                                                   kafka::RecordCheck* check,
                                                   const TransactionGuard* guard, int16_t acks,
                                                   Instant deadline, Executor& loop,
                                                   ProduceDone done) EXCLUDES(parts_.mutex);
  // The locked part of fetch(). `cold` and `unlocked`: as in Log::read.
  FetchResult look_up(const FetchArgs& args, storage::ColdBytes* cold, storage::FileRead& unlocked)
      EXCLUDES(parts_.mutex);

  LockedReplica parts_;
};

}  // namespace barnabas::partition
