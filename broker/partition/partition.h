// One replica of one partition on this broker: the log, the replication state and everybody who
// waits for them, behind one mutex with short critical sections.
//
//              committed metadata                     committed metadata
//   [offline] ------------------> [following(leader, epoch)] <------> [leading(epoch)]
//       ^                                 |                               |
//       +------- failed disk, broken invariant (fenced, S13) -------------+
//
// The decisions are PartitionCore's (pure, partition_core.h); this class locks, steps it, does the
// log's writes, unlocks, and then runs the effects: answers go by post() to the loop of whoever
// asked, waiters are woken, the flush scheduler and the proposer are told. Nothing blocks and
// nothing is posted synchronously under the lock.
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
#include "broker/partition/refused_sequences.h"
#include "broker/partition/traffic.h"
#include "common/buffer.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "metadata/config_keys.h"
#include "metadata/image.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/log/log.h"
#include "storage/log/txn_index.h"

namespace barnabas::partition {

// Who leads, for answers that carry a hint (KIP-951). {-1, -1}: not known.
struct LeaderHint {
  BrokerId leader = kNoBroker;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

struct RecordError {
  int32_t batch_index = 0;
  std::string message;
};

struct ProduceAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;  // with the limit, its value and what was seen
  Offset base_offset = kNoOffset;
  int64_t log_append_time_ms = -1;
  Offset log_start = kNoOffset;
  std::vector<RecordError> record_errors;
  LeaderHint leader;  // with NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH
};
// How much work batches may cause: the bytes of their records, uncompressed, and several times that
// if they must be compressed anew.
struct WorkAllowance {
  size_t limit = SIZE_MAX;
  size_t used = 0;
  bool is_exceeded = false;  // by the last batch

  size_t left() const { return used < limit ? limit - used : 0; }
};
using ProduceDone = absl::AnyInvocable<void(ProduceAnswer)>;

struct FetchArgs {
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;        // what the asker believes; -1: says nothing
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;  // epoch before `offset`; -1: says nothing
  size_t max_bytes = 0;
  bool at_least_one = false;  // the first non-empty partition gives one whole batch in any case
  // Not -1: no records are wanted, only how many bytes there are from here on.
  Offset count_from = kNoOffset;
  bool read_committed = false;
  std::optional<ReplicaIdentity> replica;  // nullopt: a consumer
  Instant asked = Instant::max();          // by a replica, when; max: just now
  Offset log_start = kNoOffset;            // of a replica: where its own log starts
  bool on_disk = false;                    // of a replica: it has synced all below `offset` (S16)
  // A consumer that knows that followers serve too (KIP-392), and the other replicas in its rack.
  bool any_replica = false;
  absl::InlinedVector<BrokerId, 3> nearby;
  // A repair also wants the batches that compaction has emptied: they hold producers' sequences.
  bool with_emptied = false;
  // If set, fetch() does not wait for records that are not in memory. It names them here instead,
  // and its response is void.
  storage::ColdBytes* cold = nullptr;
};

struct FetchAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start = kNoOffset;
  std::optional<storage::EpochEnd> diverging;  // the asker must truncate first
  LeaderHint leader;
  BrokerId preferred = kNoBroker;   // the consumer is to ask that replica instead; no records
  Offset readable_end = kNoOffset;  // of what the asker may see
  uint64_t counted_bytes = 0;
  bool in_older_segment = false;  // than readable_end: waiting cannot make the read longer
  // The asking replica is not in the ISR. Each of its requests counts, also without new records.
  bool out_of_sync = false;
  Buffer records;  // owns its bytes
  // For read_committed: the aborted transactions that have batches in `records`.
  std::vector<storage::AbortedTransaction> aborted;
};

// Somebody who waits for records. wake() may come from any thread, under no lock, and more than
// once; it must only post.
class Waiter {
 public:
  virtual ~Waiter() = default;
  virtual void wake() = 0;
};

enum class ListOffsetsKind { kLatest, kEarliest, kMaxTimestamp, kEarliestLocal, kTimestamp };
struct ListOffsetsArgs {
  ListOffsetsKind kind = ListOffsetsKind::kLatest;
  int64_t timestamp_ms = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  bool read_committed = false;
  bool replica = false;      // a follower, or a debugging client: sees up to the log end
  bool any_replica = false;  // a debugging client: a follower may answer
};
struct ListOffsetsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset offset = kNoOffset;
  int64_t timestamp_ms = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

struct DeleteRecordsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset low_watermark = kNoOffset;  // the lowest log start of the in-sync replicas
};
using DeleteRecordsDone = absl::AnyInvocable<void(DeleteRecordsAnswer)>;

struct EpochEndAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  storage::EpochEnd end;
};

// Hands proposals to the controller; may batch those that come together. Thread-safe; must not
// call back from inside.
class Proposer {
 public:
  virtual ~Proposer() = default;
  virtual void propose(InSyncProposal proposal) = 0;
  // This replica serves no more until its broker starts anew: it is damaged, or fenced by a broken
  // invariant (S13). Whoever else is in sync must lead.
  virtual void out_of_service(const metadata::TopicPartition& /*id*/, const std::string& /*why*/) {}
  // It could not be made for want of space; now it is there.
  virtual void in_service_after_all(const metadata::TopicPartition& /*id*/) {}
};

struct PartitionView {  // for tools and metrics
  bool leading = false;
  LeaderEpoch leader_epoch;
  Offset log_start, high_watermark, durable_end, log_end;
  uint64_t size_bytes = 0;
  std::string trouble;  // why the replica is offline or fenced; empty: it is not
  TrafficView traffic;
  Offset last_stable_offset;
  size_t open_transactions = 0;
  // Of the open transaction that begins first, counted from when this process learned of it.
  std::chrono::milliseconds oldest_transaction_age{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the log
  Lineage lineage{0};                       // of the high watermark
  // As `log_end` and `last_epoch`, for the records before the first gap.
  Offset intact_end{0};
  LeaderEpoch intact_epoch = kNoLeaderEpoch;
};

// The recovery points that are written down (DataDirectory). Below its recovery point a log is
// promised never to be written anew, so one that must be cut there lowers the point first.
class RecoveryPoints {
 public:
  // Durable before it returns; waits for the disk. Thread-safe; called under a partition's lock.
  virtual absl::Status lower(const std::string& topic, PartitionIndex index, Offset to) = 0;

 protected:
  ~RecoveryPoints() = default;
};

// Where log starts are written down before they move: of the files that a move removes, a crash
// may bring back any.
class LogStarts {
 public:
  // A partition has a log start due. From any thread, possibly under the partition's lock: must
  // only post.
  virtual void wanted(const metadata::TopicPartition& id) = 0;

 protected:
  ~LogStarts() = default;
};

// Locates and repairs damage (broker/scrub).
class DamageListener {
 public:
  // A read has met damage; Log::take_suspects() says where. Called from any thread under the
  // partition's lock, so it must only post.
  virtual void read_failed(const metadata::TopicPartition& id) = 0;

 protected:
  ~DamageListener() = default;
};

// What a partition needs from its broker.
class Partition;

// Told when a quiet replica needs its ticks again (activity.h). From any thread, under no lock.
class ActiveReplicas {
 public:
  virtual ~ActiveReplicas() = default;
  virtual void add_active(std::shared_ptr<Partition> replica) = 0;
};

struct Surroundings {
  BrokerId self;
  const Clock& clock;
  storage::FlushScheduler& flusher;
  Proposer& proposer;
  Duration replica_lag_max{std::chrono::seconds(30)};  // replica.lag.time.max.ms
  Duration flush_lag_max{std::chrono::seconds(10)};    // S20: a stuck flush leaves the ISR sooner
  size_t unflushed_bytes_max = size_t{256} << 20;      // S20: then produce is refused
  int32_t producers_max = 100'000;                     // producer ids remembered
  Duration producer_expiry{std::chrono::hours(24)};    // producer.id.expiration.ms
  RecoveryPoints* recovery_points = nullptr;           // nullptr: none are written down
  LogStarts* log_starts = nullptr;                     // nullptr: they move at once
  storage::LogOptions log_options{};                   // what topics do not decide
  DamageListener* damage = nullptr;                    // nullptr: damage takes the replica offline
  ActiveReplicas* active = nullptr;                    // nullptr: every replica is ticked
  // Named limit: a replica that has grown by this much saves its index and its producers at the
  // next checkpoint. A restart after a crash reads about this much of it.
  uint64_t rescan_bytes = uint64_t{16} << 20;
  // True once the data directory records the level for transactions. nullptr: it does.
  const std::atomic<bool>* transactions_enabled = nullptr;
  // The same for metadata::Level::kVerifiedData.
  const std::atomic<bool>* verified_data = nullptr;
  // Bytes above log.dirs.free.min.bytes. Followers subtract what they append. nullptr: no limit.
  std::atomic<int64_t>* disk_room = nullptr;
  // For the copies of truncated records (S31). nullptr: none are kept.
  storage::Disk* disk = nullptr;
  std::atomic<bool>* tail_kept = nullptr;  // set after each copy
};

class Partition : public storage::FlushClient, public std::enable_shared_from_this<Partition> {
 public:
  // Takes a recovered log. `high_watermark`: from the checkpoint, a lower bound.
  // Rebuilds the producer state from snapshot and log.
  static absl::StatusOr<std::shared_ptr<Partition>> open(
      Surroundings surroundings, metadata::TopicPartition id, std::string topic,
      std::unique_ptr<storage::Log> log, Offset high_watermark, metadata::TopicSettings settings);
  ~Partition() override = default;

  // ---- Metadata (one thread: the broker's metadata loop) ----
  // The committed state. Idempotent; never goes back (S8). `epochs`: of every registered broker.
  virtual void update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                      const std::map<BrokerId, BrokerEpoch>& epochs) = 0;
  virtual void update_settings(const metadata::TopicSettings& settings) = 0;
  // For a lag check, log roll, expiry of producers: about once a second is enough.
  virtual void tick() = 0;
  // kNone: done, or already as proposed. An error that proves nothing was committed frees the
  // proposal; nullopt: unknown outcome, it stays in flight until a newer epoch is seen (S14).
  virtual void proposal_answered(const InSyncProposal& proposal,
                                 std::optional<kafka::ErrorCode> error) = 0;

  // ---- Clients ----
  // Validates, appends, and for acks=-1 parks until the high watermark passes (S21). `records` is
  // what the request carries for this partition; it is not used after the return. acks 0 and 1 and
  // every error: answered by the returned value; nullopt: `done` will be posted to `loop`.
  virtual std::optional<ProduceAnswer> produce(const Buffer& records, int16_t acks,
                                               Instant deadline, Executor& loop,
                                               ProduceDone done) = 0;
  // `records` was refused with `error` before it came here, for a reason that passes: what its
  // producer has sent behind it must not be taken first.
  virtual void was_refused(const Buffer& /*records*/, kafka::ErrorCode /*error*/) {}
  // The same for a batch that was refused before this replica was open.
  virtual void note_refused(const RefusedBatch& /*batch*/) {}
  virtual FetchAnswer fetch(const FetchArgs& args) = 0;
  // This is what a client was answered in the end: who waits for more reads several times.
  virtual void count_fetch(const FetchAnswer& /*answer*/) {}
  // Wakes `waiter` when more may be readable than args.offset shows now (for consumers below the
  // high watermark, for replicas below the log end), or the role changes. True: there is news
  // already, the waiter was not kept. Forgotten when the weak pointer is dead or after one wake.
  virtual bool watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) = 0;
  virtual ListOffsetsAnswer list_offsets(const ListOffsetsArgs& args) = 0;
  // Drops what lies below `to` (-1: the high watermark). Answered by the returned value, or by
  // `done` on `loop` once all in-sync replicas start there or the deadline has passed.
  virtual std::optional<DeleteRecordsAnswer> delete_records(Offset to, Instant deadline,
                                                            Executor& loop,
                                                            DeleteRecordsDone done) = 0;
  virtual EpochEndAnswer epoch_end(LeaderEpoch asked, LeaderEpoch current) = 0;

  // ---- Transactions (see producers/transaction_types.h) ----
  virtual TransactionGuard guard_transaction(ProducerId /*producer*/, ProducerEpoch /*epoch*/) {
    return {.error = kafka::ErrorCode::kNotLeaderOrFollower};
  }
  // As produce(), which refuses transactional batches. The batch has the guard's producer and
  // epoch. INVALID_PRODUCER_EPOCH: the producer is fenced. CONCURRENT_TRANSACTIONS: the guard is
  // out of date, and a retry needs a new one. Neither has appended anything.
  virtual std::optional<ProduceAnswer> produce_transactional(const Buffer& records,
                                                             const TransactionGuard& /*guard*/,
                                                             int16_t acks, Instant deadline,
                                                             Executor& loop, ProduceDone done) {
    return produce(records, acks, deadline, loop, std::move(done));
  }
  // As produce(), or produce_transactional() with a guard. If the batch exceeds the allowance,
  // nothing has happened, and nullopt is returned without a call of `done`.
  virtual std::optional<ProduceAnswer> produce_within(WorkAllowance& /*allowance*/,
                                                      const Buffer& records,
                                                      const TransactionGuard* guard, int16_t acks,
                                                      Instant deadline, Executor& loop,
                                                      ProduceDone done) {
    if (guard == nullptr) return produce(records, acks, deadline, loop, std::move(done));
    return produce_transactional(records, *guard, acks, deadline, loop, std::move(done));
  }
  // Appends a marker and waits for it like produce() with acks=-1. A stale marker gets
  // INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED, and is not appended.
  virtual std::optional<ProduceAnswer> append_marker(const MarkerArgs& args, Instant deadline,
                                                     Executor& loop, ProduceDone done) {
    return produce(Buffer::own(kafka::marker_batch(args.marker, 0)), -1, deadline, loop,
                   std::move(done));
  }
  // The error that the two above would give now for the guard or the marker. For a coordinator,
  // which changes its state before it appends, and is the only writer of its partition.
  virtual kafka::ErrorCode check_guard(const TransactionGuard& guard) { return guard.error; }
  virtual kafka::ErrorCode check_marker(const MarkerArgs& /*args*/) {
    return kafka::ErrorCode::kNone;
  }
  // Followers respond too.
  virtual ActiveProducers describe_producers() { return {}; }

  // ---- Coordinators ----
  // Whole batches from the one that holds `from`, below `below`, at least one; committed or not,
  // whatever the role. A coordinator loads up to the log end, and waits for the high watermark
  // before it serves from that (S26).
  virtual absl::StatusOr<Buffer> read_log(Offset from, size_t max_bytes, Offset below) = 0;

  // ---- Replication ----
  virtual DurableReportAnswer report(const ReplicaIdentity& from, const DurableReport& report) = 0;

  // ---- Scrubbing and repair ----
  // Both run `use` under the partition's lock, unless the replica is out of service.
  virtual void with_log(absl::FunctionRef<void(storage::Log&)> /*use*/) {}
  // Also flushes the log afterwards. An error other than a full disk takes the replica offline.
  virtual void change_log(absl::FunctionRef<absl::Status(storage::Log&)> /*use*/) {}
  // As change_log(), for a `use` that installs batches of another replica. `transactional`: some of
  // them belong to transactions.
  virtual void patch_log(bool /*transactional*/,
                         absl::FunctionRef<absl::Status(storage::Log&)> use) {
    change_log(use);
  }
  // Checks the segment's `.txnindex` and, with `whole_log`, the snapshots and the epoch checkpoint.
  // Replaces the damaged ones, and returns their number.
  virtual uint64_t restore_derived_files(Offset /*segment*/, bool /*whole_log*/) { return 0; }

  // ---- Stop ----
  // Flushes, writes producer snapshot and indexes; for a clean stop. Waits.
  virtual absl::Status close() = 0;
  // Parked requests are answered NOT_LEADER_OR_FOLLOWER, the log is let go (topic deleted).
  virtual void abandon() = 0;

  virtual const metadata::TopicPartition& id() const = 0;
  virtual const std::string& topic() const = 0;
  virtual PartitionView view() const = 0;
  // When the record at `offset`, or one before it in its batch, was made, by its own word in
  // milliseconds since 1970: how old is what a consumer reads next? nullopt: it is not here. Reads
  // the batch.
  virtual std::optional<int64_t> timestamp_near(Offset offset) {
    static_cast<void>(offset);
    return std::nullopt;
  }
};

}  // namespace barnabas::partition
