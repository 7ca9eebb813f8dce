// Fetch sessions (KIP-227): the server remembers what a client fetches, so that a fetch names only
// what changed, and an answer only what has news.
//
//   (0, 0)   full fetch; a session is opened if there is a slot, else the answer says session 0
//   (id, n)  incremental; n counts the requests of this session: 1, 2, ... INT32_MAX, 1
//   (id, 0)  closes and opens anew          (id, -1)  closes
//   (0, -1)  no session
//
// What a fetch costs follows the partitions in which something happens, not those that there are:
// one that was looked at and had nothing is `quiet` until its watcher says otherwise. Twice a
// second the session rechecks a few of those, and all whose fetching replica is outside the ISR.
//
// A replica has one session, the one that it opened last. Slots are limited. When all are taken,
// one that was idle for a while gives way, or one of the user who has the most, and to a replica
// any consumer's. A consumer's session also counts toward its user's memory. A session is used by
// one request at a time, which holds it from begin() to finish(); a second request meanwhile is out
// of order by definition and refused.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "common/clock.h"
#include "common/limits/memory_budget.h"
#include "common/mutex.h"
#include "common/random.h"
#include "kafka/errors.h"

namespace barnabas::api {

// Who of a session's partitions has news, while nobody looks. Watchers wake it from any thread.
class SessionNews final : public std::enable_shared_from_this<SessionNews> {
 public:
  std::shared_ptr<partition::Waiter> watcher(const metadata::TopicPartition& id);
  // Those that were woken since the last call.
  std::vector<metadata::TopicPartition> take() EXCLUDES(mutex_);
  // Whom to wake when there is more. True if there is already.
  bool call(std::weak_ptr<partition::Waiter> waiter) EXCLUDES(mutex_);

 private:
  class Watcher;
  void woken(const metadata::TopicPartition& id) EXCLUDES(mutex_);

  Mutex mutex_;
  std::vector<metadata::TopicPartition> woken_ GUARDED_BY(mutex_);
  std::weak_ptr<partition::Waiter> waiter_ GUARDED_BY(mutex_);
};

// What is asked of one partition, and what was told of it last.
struct SessionPartition {
  metadata::TopicPartition id;
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  Offset log_start = kNoOffset;  // the asking replica's own
  int32_t max_bytes = 0;
  Uuid directory;
  bool on_disk = false;  // of the asking replica: all below `offset`

  Offset told_high_watermark = kNoOffset;
  Offset told_last_stable = kNoOffset;
  Offset told_log_start = kNoOffset;

  std::shared_ptr<partition::Waiter> watcher;
  bool watched = false;  // the partition knows the watcher, and has not woken it
  bool quiet = false;    // watched, and there is nothing to tell
};

class FetchSession {
 public:
  static constexpr Duration kRecheckEvery = std::chrono::milliseconds(500);

  FetchSession(int32_t id, size_t quiet_rechecks) : id_(id), quiet_rechecks_(quiet_rechecks) {}
  int32_t id() const { return id_; }

  // Only for the request that holds the session.
  std::vector<SessionPartition>& partitions() { return partitions_; }
  bool has(const metadata::TopicPartition& id) const { return places_.contains(id); }
  void set(const SessionPartition& asked);  // adds, or changes what is asked
  void forget(const metadata::TopicPartition& id);
  // Where among the partitions an answer begins, one further each time, so that none starves behind
  // others.
  size_t next_start() { return start_++; }

  // Places in partitions() that are to be looked at, ascending.
  std::vector<size_t> awake(Instant now);
  void set_quiet(size_t place, bool quiet);
  // The next recheck includes this partition.
  void recheck(const metadata::TopicPartition& id) { to_recheck_.insert(id); }
  // Of those that were woken since the last call.
  std::vector<size_t> woken();
  SessionNews& news() { return *news_; }

 private:
  friend class FetchSessions;

  const int32_t id_;
  const size_t quiet_rechecks_;
  std::vector<SessionPartition> partitions_;
  absl::flat_hash_map<metadata::TopicPartition, size_t> places_;
  std::set<size_t> awake_;
  Instant recheck_at_;
  size_t next_recheck_ = 0;
  std::set<metadata::TopicPartition> to_recheck_;
  const std::shared_ptr<SessionNews> news_ = std::make_shared<SessionNews>();
  size_t start_ = 0;
  MemoryCharge charge_;
  std::string user_;  // never changes

  // Under FetchSessions' mutex.
  int32_t next_epoch_ = 1;
  bool busy_ = true;
  bool is_replica_ = false;
  BrokerId owner_ = kNoBroker;
  Instant used_{};
};

class FetchSessions {
 public:
  // What a session holds for each partition: an estimate.
  static constexpr size_t kPartitionBytes = 384;

  FetchSessions(size_t slots, Duration idle, size_t quiet_rechecks, Random& random,
                std::shared_ptr<const MemoryBudget> memory = nullptr)
      : memory_(std::move(memory)),
        slots_(slots),
        idle_(idle),
        quiet_rechecks_(quiet_rechecks),
        random_(random.fork("fetch sessions")) {}

  // A new session, held by the caller, or nullptr: no slot.
  std::shared_ptr<FetchSession> open(std::optional<BrokerId> replica, Instant now,
                                     const std::string& user = "");
  // For the caller that holds `session`. False: there is no memory for so many partitions.
  bool reserve(FetchSession& session, size_t partitions, Instant now);
  struct Held {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::shared_ptr<FetchSession> session;
  };
  // The session for its request number `epoch`, held by the caller.
  Held begin(int32_t id, int32_t epoch, std::optional<BrokerId> replica, Instant now);
  void finish(const std::shared_ptr<FetchSession>& session, Instant now);
  void close(int32_t id);

  size_t size();

 private:
  bool make_slot(bool for_replica, const std::string& user, Instant now) REQUIRES(mutex_);

  const std::shared_ptr<const MemoryBudget> memory_;
  const size_t slots_;
  const Duration idle_;
  const size_t quiet_rechecks_;
  Mutex mutex_;
  std::unique_ptr<Random> random_ GUARDED_BY(mutex_);
  absl::flat_hash_map<int32_t, std::shared_ptr<FetchSession>> sessions_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::api
