// Runs one share partition on its leader, for one leader epoch: loads the state, writes its
// changes, fires its timers and writes its dead letters.
//
//   [loading] --read, kTakeover--> [active] --stop(), evict_if_idle()--> [stopped]
//       ^                             |
//       +------ a write is fenced ----+
//
// A deposed leader must not deliver a record that was accepted at its successor. So a leader serves
// a fetch only if the coordinator has confirmed a write that was sent at most kLease before the
// fetch arrived, and a new leader waits longer than kLease after its read.
//
// Public functions are thread-safe. Requests call them from their connection's loop. The rest
// happens on the loop of `links`.

#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/share/delivery/dead_letter_cursor.h"
#include "broker/share/delivery/share_partition.h"
#include "broker/share/delivery/state_writer.h"
#include "broker/share/delivery/timed_out_acks.h"
#include "broker/share/service/dead_letter_writer.h"
#include "broker/share/service/key_scan.h"
#include "broker/share/service/links.h"
#include "common/backoff.h"
#include "common/limits/memory_budget.h"
#include "common/mutex.h"

namespace barnabas::share {

struct DeliveryFacts {
  DeliveryCounters counters;
  int64_t partitions = 0;
  int64_t loading = 0;
  int64_t acquired = 0;
  int64_t waiting = 0;
  int64_t failed_writes = 0;
  int64_t sessions = 0;
  int64_t over_limit = 0;
  int64_t look_ahead = 0;
  std::map<std::string, int64_t> held;  // by group: the partitions that one key holds back
};

class PartitionRunner : public std::enable_shared_from_this<PartitionRunner> {
 public:
  static constexpr Duration kLease = std::chrono::milliseconds(250);
  static constexpr Duration kTakeover = std::chrono::milliseconds(300);
  static constexpr Duration kMaxIdle = std::chrono::minutes(1);
  static constexpr size_t kMaxReadBytes = size_t{8} << 20;
  static constexpr size_t kMaxBatchesPerRead = 4096;
  static constexpr int64_t kMaxDeadLettersPerWrite = 1000;
  // The records that a look-ahead may hold when the memory budget refuses more.
  static constexpr int64_t kMinLookAhead = 100;
  static constexpr Duration kHeldKeyInterval = std::chrono::seconds(2);
  // While a look-ahead holds records back: the pause between two checks for removed records, and
  // between the reads of one check. Only a compacted log is read, kMaxScanBytes at a time.
  static constexpr Duration kLogCheckInterval = std::chrono::seconds(2);
  static constexpr Duration kLogCheckReadInterval = std::chrono::milliseconds(100);
  // A log that has not shrunk is read again so rarely: for removed records that were locked.
  static constexpr Duration kUnchangedLogInterval = std::chrono::minutes(1);

  PartitionRunner(Key key, LeaderEpoch epoch, std::shared_ptr<partition::Partition> replica,
                  std::shared_ptr<Links> links, std::unique_ptr<Random> random);

  void start();
  void settings_changed();
  // Fails the open acknowledgements and wakes the waiters.
  void stop();
  // Stops, and returns true, if the runner is unused and has nothing left to do.
  bool evict_if_idle();

  bool stopped() const { return stopped_.load(std::memory_order_acquire); }
  LeaderEpoch epoch() const { return epoch_; }
  partition::Partition& replica() const { return *replica_; }
  void add_facts(DeliveryFacts& facts) const;

  // ---- Fetches ----

  struct Plan {
    kafka::ErrorCode load_error = kafka::ErrorCode::kNone;  // may clear while the fetch waits
    std::optional<partition::FetchArgs> read{};             // nullopt: nothing to deliver now
    bool looks_ahead = false;  // the read is for look_ahead(), not for acquire()
    uint64_t version = 0;      // for watch()
  };
  // `attached`: when the member's session began to use this runner. A later write must have been
  // confirmed, so that the member gets no records from a state that an operator has reset.
  Plan plan(const Acquisition& acquisition, Instant attached);
  // Acquires records from the result of a plan's read, and adds their batches to `records`. False:
  // the runner is not active, or must renew its lease first. `received`: when the fetch arrived.
  bool acquire(Acquisition& acquisition, Instant received, Offset from,
               const partition::FetchResult& read, BufferChain& records);
  // Starts a scan for the keys in the result of a plan's read. Its end wakes the waiters. The first
  // `user` is charged for the look-ahead.
  void look_ahead(Offset from, const partition::FetchResult& read, const std::string& user);
  void log_start_moved(Offset log_start);
  // Wakes `waiter` once, when plan() may change. True: it may have already; the waiter is not kept.
  bool watch(uint64_t version, const std::weak_ptr<partition::Waiter>& waiter);

  // ---- Acknowledgements ----

  using AckDone = absl::AnyInvocable<void(kafka::ErrorCode)>;
  // nullopt: `done` will be posted to `loop`, once the change is durable or the state is dropped.
  std::optional<kafka::ErrorCode> acknowledge(MemberId member, std::span<const Ack> acks,
                                              Executor& loop, AckDone done);
  // Grows when the state is dropped, and with it the changes that were not durable.
  uint64_t generation() const;
  // acknowledge() applied `acks`, in `generation` or later, but the member was told to try again.
  // Its retry will wait for the write, although the member no longer holds the locks.
  void ack_timed_out(MemberId member, std::span<const Ack> acks, uint64_t generation);
  void release(MemberId member, bool back_off);
  bool holds_locks(MemberId member) const;

 private:
  static constexpr Duration kFirstRetry = std::chrono::milliseconds(20);
  static constexpr Duration kMaxRetry = std::chrono::seconds(1);
  // A dead letter waits this long for its record from the object store before that is a failure.
  static constexpr Duration kMaxReadWait = std::chrono::seconds(5);
  // While the coordinator is unavailable, clients that time out leave open acknowledgements behind.
  static constexpr size_t kMaxOpenAcks = 10'000;

  struct OpenAck {
    StateWriter::WriteId write = 0;
    Executor* loop = nullptr;
    AckDone done;
  };
  // Exists while the runner is active.
  struct Active {
    SharePartition partition;
    StateWriter writer;
    int32_t state_epoch = 0;
    uint64_t seen_version = 0;   // of `partition`
    bool fetch_is_held = false;  // until a write is confirmed
    std::deque<OpenAck> acks{};
    TimedOutAcks timed_out{};
    // Dead letters.
    bool writing = false;
    DeadLetterCursor cursor{};
    Instant retry_at = Instant::min();
    Backoff backoff{kFirstRetry, kMaxRetry};
    std::optional<Instant> read_wait_began{};
    std::string error{};
    int64_t error_offset = -1;
    // The look-ahead.
    bool scanning = false;
    std::optional<MemoryCharge> charge{};
    Instant memory_retry_at = Instant::min();
    kafka::HeldKey held{};
    Instant held_check_at = Instant::min();
    Instant log_check_at = Instant::min();  // max: a check is running
    int64_t log_check_from = 0;
    int64_t removed_bytes = 0;  // from the log, when it was last read
    Instant reread_at = Instant::min();
    bool was_compacted = false;  // the topic, at any check
  };

  // ---- partition_runner.cc ----
  Now now() const;
  // Wraps a member function for a later call, which is skipped if the state is dropped meanwhile.
  template <class Function>
  auto while_current(Function function) REQUIRES(mutex_);
  void refresh_settings();
  void load();
  kafka::ErrorCode list_boundaries(std::vector<EpochBoundary>& into) const;
  void read_returned(Result result, Instant sent);
  void find_start(int32_t state_epoch);
  void retry_load(kafka::ErrorCode error) REQUIRES(mutex_);
  void activate(const StoredState& stored, int32_t state_epoch, Instant confirmed_at);
  void drop_state() REQUIRES(mutex_);
  void step();
  Instant next_event() const REQUIRES(mutex_);
  // Call after each change of the active state: queues writes, wakes waiters and schedules step().
  void after_change() REQUIRES(mutex_);
  void wake_all() REQUIRES(mutex_);
  void write_returned(StateWriter::WriteId id, kafka::ErrorCode error);
  void dead_letters_returned(DeadLetterOutcome outcome);
  void start_scan(ScanJob job) REQUIRES(mutex_);
  void scan_returned(const KeyScan& scan);
  void update_charge() REQUIRES(mutex_);
  // Instant::max(): no check is needed.
  Instant next_held_check() const REQUIRES(mutex_);
  Instant next_log_check() const REQUIRES(mutex_);
  // Completes the records of the look-ahead that retention, DeleteRecords or compaction removed.
  void check_log();
  // nullopt: the check has ended.
  void continue_log_check(std::optional<int64_t> from) REQUIRES(mutex_);

  // ---- partition_runner_requests.cc ----
  bool confirmed(Instant since) REQUIRES(mutex_);
  bool has_lease(Instant received) REQUIRES(mutex_);
  std::optional<SharePartition::Read> next_scan() REQUIRES(mutex_);
  partition::FetchArgs fetch_args(SharePartition::Read read, size_t max_bytes) const
      REQUIRES(mutex_);
  // Scans batches of the look-ahead again, unless a scan is running. Either's end wakes the
  // waiters.
  void rescan(int64_t from, const Buffer& bytes, const std::vector<LogBatch>& batches)
      REQUIRES(mutex_);
  void log_check_returned(Offset from, const partition::FetchResult& read);

  const Key key_;
  const LeaderEpoch epoch_;
  const std::shared_ptr<partition::Partition> replica_;
  const std::shared_ptr<Links> links_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  std::atomic<bool> stopped_{false};
  std::atomic<bool> delays_{false};  // the group has share.delivery.delay.ms

  mutable Mutex mutex_;
  metadata::ShareGroupSettings settings_ GUARDED_BY(mutex_);
  std::unique_ptr<Active> active_ GUARDED_BY(mutex_);
  uint64_t generation_ GUARDED_BY(mutex_) = 0;
  kafka::ErrorCode load_error_ GUARDED_BY(mutex_) = kafka::ErrorCode::kNone;
  Backoff load_backoff_ GUARDED_BY(mutex_){kFirstRetry, kMaxRetry};
  uint64_t version_ GUARDED_BY(mutex_) = 0;
  std::vector<std::weak_ptr<partition::Waiter>> waiters_ GUARDED_BY(mutex_);
  Instant used_at_ GUARDED_BY(mutex_);
  bool step_posted_ GUARDED_BY(mutex_) = false;
  // Not a Timer: a session on another loop may drop the last reference while it is pending.
  TimerId timer_ GUARDED_BY(mutex_) = 0;
  Instant timer_at_ GUARDED_BY(mutex_) = Instant::max();
  // Of the last read, to size the next one.
  size_t bytes_per_offset_ GUARDED_BY(mutex_) = 256;
  size_t bytes_per_batch_ GUARDED_BY(mutex_) = 16'384;
  DeliveryCounters dropped_counters_ GUARDED_BY(mutex_);
  int64_t failed_writes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::share
