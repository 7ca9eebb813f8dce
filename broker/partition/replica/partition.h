// One replica of one partition on this broker: the log, the replication state and the waiting
// requests, behind one mutex with short critical sections.
//
//              committed metadata                     committed metadata
//   [offline] ------------------> [following(leader, epoch)] <------> [leading(epoch)]
//       ^                                 |                               |
//       +------- failed disk, broken invariant (fenced, S13) -------------+
//
// PartitionCore (pure, partition_core.h) makes the decisions. This class locks, steps the core,
// writes the log, unlocks, and then runs the effects: it posts responses to the loops of their
// requests, wakes waiters, and notifies the flush scheduler and the proposer. No callback runs
// under the lock. A few rare steps wait for the disk there, and their comments say so.
//
// All public functions are thread-safe.

#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/partition/core/replication_types.h"
#include "broker/partition/producers/transaction_types.h"
#include "broker/partition/replica/refused_sequences.h"
#include "broker/partition/replica/traffic.h"
#include "broker/partition/replica/upkeep_settings.h"
#include "common/buffer.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/log/log.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::kafka {
class RecordCheck;
}

namespace barnabas::partition {

class PartitionFeature;
class RemoteReader;
struct LockedReplica;

// The current leader, for responses that carry a hint (KIP-951). {-1, -1}: unknown.
struct LeaderHint {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

struct RecordError {
  int32_t batch_index = 0;
  std::string message;
};

struct ProduceResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;  // names the limit, its value and the observed value
  Offset base_offset = kNoOffset;
  int64_t log_append_time_ms = -1;
  Offset log_start = kNoOffset;
  std::vector<RecordError> record_errors;
  LeaderHint leader;  // with NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH
};
// Limits the work that batches may cause. A batch costs the uncompressed size of its records, or
// several times that if it must be recompressed.
struct WorkAllowance {
  size_t limit = SIZE_MAX;
  size_t used = 0;
  bool is_exceeded = false;  // set if the last batch exceeded the limit
  // Whose share of the partition's producer ids a new producer takes. Empty: it takes none.
  std::string_view user = {};

  size_t left() const { return used < limit ? limit - used : 0; }
};
using ProduceDone = absl::AnyInvocable<void(ProduceResult)>;
// Without an error, the high watermark has reached `end`.
using CommitDone = absl::AnyInvocable<void(kafka::ErrorCode, Offset end)>;

struct FetchArgs {
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;        // the sender's current epoch; -1: unknown
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;  // epoch before `offset`; -1: unknown
  size_t max_bytes = 0;
  bool at_least_one = false;  // return at least one batch, even if it exceeds `max_bytes`
  // If not -1, return no records, only the number of bytes from this offset on.
  Offset count_from = kNoOffset;
  bool read_committed = false;
  std::optional<ReplicaIdentity> replica;  // nullopt: a consumer
  Instant asked = Instant::max();          // when a replica's request arrived; max: just now
  Offset local_start = kNoOffset;          // of the fetching replica's log
  bool on_disk = false;                    // the replica has synced all below `offset` (S16)
  // Whether the consumer supports follower fetching (KIP-392), and the other replicas in its rack.
  bool any_replica = false;
  absl::InlinedVector<BrokerId, 3> nearby;
  // A repair also wants the batches that compaction has emptied: they hold producers' sequences.
  bool with_emptied = false;
  // The caller only sends the records, on a link that accepts piped buffers.
  bool zero_copy = false;
  // If set, fetch() does not wait for records or indexes that are not in memory. It stores their
  // location here instead, and the caller must discard the response.
  storage::ColdBytes* cold = nullptr;
};

struct FetchResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;
  std::optional<storage::EpochEnd> diverging;  // the sender must truncate first
  LeaderHint leader;
  BrokerId preferred = kNoBroker;   // the consumer should fetch from this replica; no records
  Offset readable_end = kNoOffset;  // end of the range that the sender may read
  uint64_t counted_bytes = 0;
  bool in_older_segment = false;  // the read ends before `readable_end`, so waiting adds nothing
  // The fetching replica is not in the ISR. Each of its requests counts, even without new records.
  bool out_of_sync = false;
  Buffer records;                // owns its bytes
  Offset piped_end = kNoOffset;  // the offset after `records`, if they are piped
  // For read_committed: the aborted transactions that have batches in `records`.
  std::vector<storage::AbortedTransaction> aborted;
  // The offset is not in the local log. Until `remote` has read its block, the answer is that of a
  // log without new records, and watch() waits for the block.
  std::shared_ptr<const RemoteReader> remote;
};

// A request that waits for records. wake() may be called from any thread, under no lock, and more
// than once; it must only post.
class Waiter {
 public:
  virtual ~Waiter() = default;
  virtual void wake() = 0;
};

enum class ListOffsetsKind {
  kLatest,
  kEarliest,
  kMaxTimestamp,
  kEarliestLocal,
  kLatestTiered,
  kEarliestPendingUpload,
  kTimestamp
};
struct ListOffsetsArgs {
  ListOffsetsKind kind = ListOffsetsKind::kLatest;
  int64_t timestamp_ms = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  bool read_committed = false;
  bool replica = false;      // a follower or debugging client, which sees up to the log end
  bool any_replica = false;  // a debugging client, which a follower may serve
};
struct ListOffsetsResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset offset = kNoOffset;
  int64_t timestamp_ms = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  bool awaits_store = false;  // with a retriable error: objects are being read, so ask again
};

struct DeleteRecordsResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset low_watermark = kNoOffset;  // the lowest log start of the in-sync replicas
};
using DeleteRecordsDone = absl::AnyInvocable<void(DeleteRecordsResult)>;

struct EpochEndResult {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  storage::EpochEnd end;
};

// Sends ISR proposals to the controller, and may batch them. Thread-safe; must not call back into
// the partition synchronously.
class Proposer {
 public:
  virtual ~Proposer() = default;
  virtual void propose(InSyncProposal proposal) = 0;
  // The replica is offline until its broker restarts: it is damaged, or fenced by a broken
  // invariant (S13). Another ISR member must lead.
  virtual void out_of_service(const metadata::TopicPartition& /*id*/, const std::string& /*why*/) {}
  // A replica that was reported out of service, e.g. for lack of space, has now been created.
  virtual void back_in_service(const metadata::TopicPartition& /*id*/) {}
};

struct PartitionView {  // for tools and metrics
  bool leading = false;
  LeaderEpoch leader_epoch;
  Offset log_start;    // as clients see it
  Offset local_start;  // of this replica's files; later if a remote log has the earlier records
  Offset high_watermark, durable_end, log_end;
  uint64_t size_bytes = 0;
  std::string trouble;  // why the replica is offline or fenced; empty: it is not
  TrafficView traffic;
  Offset last_stable_offset;
  size_t open_transactions = 0;
  // The age of the open transaction with the lowest offset, since this process learned of it.
  std::chrono::milliseconds oldest_transaction_age{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // the log's last leader epoch
  Lineage lineage{0};                       // the high watermark's lineage
  // As `log_end` and `last_epoch`, for the records before the first gap.
  Offset intact_end{0};
  LeaderEpoch intact_epoch = kNoLeaderEpoch;
  metadata::Tier tier = {};
};

// The checkpointed recovery points (DataDirectory). A log must never be rewritten below its
// recovery point, so a truncation below that point lowers it first.
class RecoveryPoints {
 public:
  // Durable before it returns; waits for the disk. Thread-safe; called under a partition's lock.
  virtual absl::Status lower(const std::string& topic, PartitionIndex index, Offset to) = 0;

 protected:
  ~RecoveryPoints() = default;
};

// Checkpoints log start offsets before they move, because a crash may bring back any of the files
// that the move deletes.
class LogStarts {
 public:
  // The partition's log start offset can advance. Called from any thread, possibly under the
  // partition lock, so it must only post.
  virtual void wanted(const metadata::TopicPartition& id) = 0;

 protected:
  ~LogStarts() = default;
};

// Locates and repairs damage (broker/scrub).
class DamageListener {
 public:
  // A read has met damage; LogDamage::take_suspects() says where. Called from any thread under the
  // partition's lock, so it must only post.
  virtual void read_failed(const metadata::TopicPartition& id) = 0;

 protected:
  ~DamageListener() = default;
};

class Partition;

// Notified when a quiet replica needs its ticks again (activity.h). Any thread, under no lock.
class ActiveReplicas {
 public:
  virtual ~ActiveReplicas() = default;
  virtual void add_active(std::shared_ptr<Partition> replica) = 0;
};

// The services and limits that a partition gets from its broker.
struct PartitionEnvironment {
  BrokerId self;
  const Clock& clock;
  storage::FlushScheduler& flusher;
  Proposer& proposer;
  Duration replica_lag_max{std::chrono::seconds(30)};  // replica.lag.time.max.ms
  Duration flush_lag_max{std::chrono::seconds(10)};    // S20: a stuck flush leaves the ISR sooner
  size_t unflushed_bytes_max = size_t{256} << 20;      // S20: then produce is refused
  int32_t producers_max = 100'000;                     // producer ids remembered
  std::shared_ptr<const UpkeepSettings> upkeep = std::make_shared<UpkeepSettings>();
  RecoveryPoints* recovery_points = nullptr;  // nullptr: no checkpoints
  LogStarts* log_starts = nullptr;            // nullptr: log starts move at once
  storage::LogOptions log_options{};          // options that topics do not set
  DamageListener* damage = nullptr;           // nullptr: damage takes the replica offline
  ActiveReplicas* active = nullptr;           // nullptr: every replica is ticked
  // Named limit: a replica that has grown by this many bytes saves its index and a producer
  // snapshot at the next checkpoint. Crash recovery reads about this much per replica.
  uint64_t rescan_bytes = uint64_t{16} << 20;
  // Bytes above log.dirs.free.min.bytes. Followers subtract what they append. nullptr: no limit.
  std::atomic<int64_t>* disk_room = nullptr;
  // For the copies of truncated records (S31). nullptr: none are kept.
  storage::Disk* disk = nullptr;
  std::atomic<bool>* tail_kept = nullptr;                // set after each copy
  absl::InlinedVector<PartitionFeature*, 2> features{};  // they outlive the replicas
};

class Partition : public storage::FlushClient, public std::enable_shared_from_this<Partition> {
 public:
  ~Partition() override = default;

  // ---- Metadata (one thread: the broker's metadata loop) ----
  // The committed state. Idempotent; never goes back (S8). `epochs`: of every registered broker.
  virtual void update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                      const std::map<BrokerId, BrokerEpoch>& epochs) = 0;
  virtual void update_settings(const metadata::TopicSettings& settings) = 0;
  // Checks follower lag, rolls segments and expires producers. About once a second is enough.
  virtual void tick() = 0;
  // kNone: committed, now or earlier. An error that proves nothing was committed drops the
  // proposal. nullopt: unknown outcome; it stays in flight until a newer epoch is seen (S14).
  virtual void proposal_answered(const InSyncProposal& proposal,
                                 std::optional<kafka::ErrorCode> error) = 0;

  // ---- Clients ----
  // Validates, appends, and for acks=-1 parks until the high watermark passes (S21). `records` is
  // the request's data for this partition, and is not used after the return. Returns the response,
  // or nullopt if the request was parked: `done` is then posted to `loop`.
  std::optional<ProduceResult> produce(const Buffer& records, int16_t acks, Instant deadline,
                                       Executor& loop, ProduceDone done) {
    WorkAllowance unlimited;
    return produce_within(unlimited, records, nullptr, nullptr, acks, deadline, loop,
                          std::move(done));
  }
  // Why the metadata lets no producer write (metadata/rules/write_policy.h); empty: it does.
  virtual std::string why_read_only() const = 0;
  // `records` was rejected with the transient `error` before it reached the partition. The
  // producer's later batches must not be appended ahead of its retry.
  virtual void was_refused(const Buffer& records, kafka::ErrorCode error) = 0;
  // The same for a batch that was refused before this replica was open.
  virtual void note_refused(const RefusedBatch& batch) = 0;
  virtual FetchResult fetch(const FetchArgs& args) = 0;
  // Counts the final response to a client in the metrics. A long poll calls fetch() repeatedly.
  virtual void count_fetch(const FetchResult& answer) = 0;
  // Wakes `waiter` when records may be readable at args.offset (below the high watermark for
  // consumers, the log end for replicas), or the role changes. Returns true, and does not keep the
  // waiter, if the fetch is ready now. A waiter is dropped after one wake or once it has expired.
  virtual bool watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) = 0;
  // With one replica, Kafka commits an acks=1 record before it responds, and clients rely on that.
  // Here the commit waits for the sync. Returns true if `end` (-1: the end of those records) lies
  // above the high watermark and within them. `done` is then posted to `loop` at the commit, the
  // deadline, or the end of the leadership.
  virtual bool await_acknowledged(Offset end, Instant deadline, Executor& loop,
                                  CommitDone done) = 0;
  virtual ListOffsetsResult list_offsets(const ListOffsetsArgs& args) = 0;
  // Deletes the records below `to` (-1: the high watermark). Returns the response, or posts `done`
  // to `loop` once the whole ISR starts there or the deadline has passed.
  virtual std::optional<DeleteRecordsResult> delete_records(Offset to, Instant deadline,
                                                            Executor& loop,
                                                            DeleteRecordsDone done) = 0;
  virtual EpochEndResult epoch_end(LeaderEpoch asked, LeaderEpoch current) = 0;

  // ---- Transactions (see producers/transaction_types.h) ----
  virtual TransactionGuard guard_transaction(ProducerId producer, ProducerEpoch epoch) = 0;
  // As produce(), which refuses transactional batches. The batch has the guard's producer and
  // epoch. INVALID_PRODUCER_EPOCH: the producer is fenced. CONCURRENT_TRANSACTIONS: the guard is
  // out of date, and a retry needs a new one. Neither has appended anything.
  std::optional<ProduceResult> produce_transactional(const Buffer& records,
                                                     const TransactionGuard& guard, int16_t acks,
                                                     Instant deadline, Executor& loop,
                                                     ProduceDone done) {
    WorkAllowance unlimited;
    return produce_within(unlimited, records, nullptr, &guard, acks, deadline, loop,
                          std::move(done));
  }
  // As produce(), or produce_transactional() with a guard. If the batch exceeds the allowance, or
  // the optional `check` is undecided, nothing has happened: `is_exceeded` is set, and nullopt is
  // returned without a call of `done`.
  virtual std::optional<ProduceResult> produce_within(WorkAllowance& allowance,
                                                      const Buffer& records,
                                                      kafka::RecordCheck* check,
                                                      const TransactionGuard* guard, int16_t acks,
                                                      Instant deadline, Executor& loop,
                                                      ProduceDone done) = 0;
  // Appends a marker and waits for it like produce() with acks=-1. A stale marker gets
  // INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED, and is not appended.
  virtual std::optional<ProduceResult> append_marker(const MarkerArgs& args, Instant deadline,
                                                     Executor& loop, ProduceDone done) = 0;
  // The error that an append with this guard would give now.
  virtual kafka::ErrorCode check_guard(const TransactionGuard& guard) = 0;
  // Followers respond too.
  virtual ActiveProducers describe_producers() = 0;

  // ---- Other parts of the broker ----
  // Reads whole batches, at least one, from the one that holds `from` up to `below`, committed or
  // not and in any role.
  virtual absl::StatusOr<Buffer> read_log(Offset from, size_t max_bytes, Offset below) = 0;
  virtual DurableReportAnswer report(const ReplicaIdentity& from, const DurableReport& report) = 0;
  // Only for a class that gives one feature its narrow interface (shell/locked_replica.h).
  // narrow_interfaces_test.sh lists the callers.
  virtual LockedReplica& locked() = 0;

  // ---- Stop ----
  // Flushes, writes producer snapshot and indexes; for a clean stop. Waits.
  virtual absl::Status close() = 0;
  // Fails parked requests with NOT_LEADER_OR_FOLLOWER and releases the log (topic deleted).
  virtual void abandon() = 0;

  virtual const metadata::TopicPartition& id() const = 0;
  virtual const std::string& topic() const = 0;
  virtual PartitionView view() const = 0;
  // The first timestamp, in milliseconds since 1970, of the batch that holds `offset`: it tells the
  // age of a consumer's next record. Reads the batch. Returns nullopt if this replica does not have
  // it.
  virtual std::optional<int64_t> timestamp_near(Offset offset) = 0;
};

}  // namespace barnabas::partition
