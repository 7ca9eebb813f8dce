// Fetch sessions (KIP-227): the broker remembers the partitions that a client fetches, so that
// requests and responses list only the changed ones. By (session id, session epoch):
//
//   (0, 0)   full fetch; opens a session if there is a slot, else the response has session id 0
//   (id, n)  incremental; n counts the requests of this session: 1, 2, ... INT32_MAX, 1
//   (id, 0)  closes it and opens a new one          (id, -1)  closes it
//   (0, -1)  no session
//
// The cost of a fetch depends on the number of active partitions, not on the total. A partition
// with nothing to return is `quiet` and skipped until its watcher is woken. Twice a second the
// session rechecks a few quiet partitions, and all whose fetching replica is outside the ISR.
//
// A follower's fetcher keeps only its newest session. When all slots are taken, a new session
// evicts an idle one, or one of the user with the most sessions; a follower may also evict any
// consumer's. A consumer's session counts toward its user's memory. One request at a time holds a
// session, from begin() to finish(). A concurrent request is out of order and is rejected.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/clock.h"
#include "common/limits/memory_budget.h"
#include "common/mutex.h"
#include "common/random.h"
#include "kafka/errors.h"

namespace barnabas::api {

// Collects the partitions of a session that have changed. Watchers report from any thread.
class SessionWakeups final : public std::enable_shared_from_this<SessionWakeups> {
 public:
  std::shared_ptr<partition::Waiter> watcher(const metadata::TopicPartition& id);
  // Returns the partitions that were woken since the last call.
  std::vector<metadata::TopicPartition> take() EXCLUDES(mutex_);
  // Sets the waiter to wake on the next change. Returns true if a change is already pending.
  bool call(std::weak_ptr<partition::Waiter> waiter) EXCLUDES(mutex_);

 private:
  class Watcher;
  void woken(const metadata::TopicPartition& id) EXCLUDES(mutex_);

  Mutex mutex_;
  std::vector<metadata::TopicPartition> woken_ GUARDED_BY(mutex_);
  std::weak_ptr<partition::Waiter> waiter_ GUARDED_BY(mutex_);
};

// One partition of a session: the fetch parameters, and the offsets last sent to the client.
struct SessionPartition {
  metadata::TopicPartition id;
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  Offset local_start = kNoOffset;  // the follower's log start offset
  int32_t max_bytes = 0;
  Uuid directory;
  bool on_disk = false;  // the follower has fsynced all records below `offset`

  Offset told_high_watermark = kNoOffset;
  Offset told_last_stable = kNoOffset;
  Offset told_log_start = kNoOffset;

  std::shared_ptr<partition::Waiter> watcher;
  bool watched = false;  // the watcher is registered with the partition and not yet woken
  bool quiet = false;    // watched, and there is nothing to send
};

class FetchSession {
 public:
  static constexpr Duration kRecheckEvery = std::chrono::milliseconds(500);

  FetchSession(int32_t id, size_t quiet_rechecks) : id_(id), quiet_rechecks_(quiet_rechecks) {}
  int32_t id() const { return id_; }

  // Only for the request that holds the session.
  std::vector<SessionPartition>& partitions() { return partitions_; }
  bool has(const metadata::TopicPartition& id) const { return places_.contains(id); }
  void set(const SessionPartition& asked);  // adds it, or updates its fetch parameters
  void forget(const metadata::TopicPartition& id);
  // The position at which a response starts. It advances with each call, so no partition starves.
  size_t next_start() { return start_++; }

  // The indexes in partitions() that are not quiet, ascending.
  std::vector<size_t> awake(Instant now);
  void set_quiet(size_t place, bool quiet);
  // The next recheck includes this partition.
  void recheck(const metadata::TopicPartition& id) { to_recheck_.insert(id); }
  // The indexes of the partitions that were woken since the last call.
  std::vector<size_t> woken();
  SessionWakeups& news() { return *news_; }

 private:
  friend class FetchSessions;
  using List = std::list<FetchSession*>;  // least recently used first

  const int32_t id_;
  const size_t quiet_rechecks_;
  std::vector<SessionPartition> partitions_;
  absl::flat_hash_map<metadata::TopicPartition, size_t> places_;
  std::set<size_t> awake_;
  Instant recheck_at_;
  size_t next_recheck_ = 0;
  std::set<metadata::TopicPartition> to_recheck_;
  const std::shared_ptr<SessionWakeups> news_ = std::make_shared<SessionWakeups>();
  size_t start_ = 0;
  MemoryCharge charge_;
  std::string user_;  // never changes

  // Under FetchSessions' mutex.
  int32_t next_epoch_ = 1;
  bool busy_ = true;
  Uuid directory_;       // the follower's log directory
  uint8_t fetcher_ = 0;  // among those of that directory
  BrokerId owner_ = kNoBroker;
  Instant used_{};
  List::iterator in_cache_;  // in FetchSessions' `held_` or `unheld_`, as `busy_` says
  List* of_user_ = nullptr;  // null for a follower
  List::iterator in_user_;
  bool is_erased_ = false;
};

class FetchSessions {
 public:
  // Estimated memory for each partition of a session.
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
                                     const std::string& user = "", const Uuid& directory = {},
                                     uint8_t fetcher = 0);
  // For the caller that holds `session`. False: there is no memory for so many partitions.
  bool reserve(FetchSession& session, size_t partitions, Instant now);
  struct Held {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::shared_ptr<FetchSession> session;
  };
  // Validates `epoch` and returns the session, which the caller holds until finish().
  Held begin(int32_t id, int32_t epoch, std::optional<BrokerId> replica, Instant now);
  void finish(const std::shared_ptr<FetchSession>& session, Instant now);
  void close(int32_t id);

  size_t size();
  // How many sessions the searches for a slot or for memory have visited.
  uint64_t visited();

 private:
  using List = FetchSession::List;

  void mark_used(FetchSession& session, bool busy, Instant now) REQUIRES(mutex_);
  void erase(FetchSession& session) REQUIRES(mutex_);
  // False: no session is idle.
  bool evict_idle(Instant now) REQUIRES(mutex_);
  bool make_slot(bool for_replica, const std::string& user, Instant now) REQUIRES(mutex_);

  const std::shared_ptr<const MemoryBudget> memory_;
  const size_t slots_;
  const Duration idle_;
  const size_t quiet_rechecks_;
  Mutex mutex_;
  std::unique_ptr<Random> random_ GUARDED_BY(mutex_);
  absl::flat_hash_map<int32_t, std::shared_ptr<FetchSession>> sessions_ GUARDED_BY(mutex_);
  // Indexes of `sessions_`, so that no request searches it.
  List held_ GUARDED_BY(mutex_);
  List unheld_ GUARDED_BY(mutex_);
  std::map<std::string, List> by_user_ GUARDED_BY(mutex_);  // of consumers
  std::set<std::pair<size_t, std::string>> users_by_count_ GUARDED_BY(mutex_);
  std::map<std::tuple<BrokerId, Uuid, uint8_t>, FetchSession*> by_fetcher_ GUARDED_BY(mutex_);
  uint64_t visited_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::api
