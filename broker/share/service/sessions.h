// The share sessions of a broker. A session belongs to one member of one group. It remembers the
// partitions to fetch, and ends, releasing the member's locks, when the member closes it or when
// the connection that opened it closes. Thread-safe.

#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "broker/share/service/partition_runner.h"
#include "common/mutex.h"

namespace barnabas::share {

inline constexpr int32_t kOpenEpoch = 0;
inline constexpr int32_t kCloseEpoch = -1;
inline constexpr size_t kMaxMemberIdBytes = 255;
inline constexpr size_t kMaxSessionPartitions = 10'000;

struct Session {
  struct Partition {
    // False: the partition stays in the session only while the member holds locks in it.
    bool fetched = false;
    std::shared_ptr<PartitionRunner> runner;  // null while this broker is not the leader
    Instant attached{};                       // when the session began to use `runner`
  };

  Session(std::string group_id, MemberId id) : group(std::move(group_id)), member(id) {}

  const std::string group;
  const MemberId member;
  // Counts fetches, and the end of the session. Only the newest fetch may acquire records.
  std::atomic<uint64_t> fetches{0};

  Mutex mutex;
  std::map<metadata::TopicPartition, Partition> partitions GUARDED_BY(mutex);
  uint64_t settings_version GUARDED_BY(mutex) = 0;  // at which `lock_duration` was read
  std::chrono::milliseconds lock_duration GUARDED_BY(mutex){0};
  Instant error_sent_at GUARDED_BY(mutex) = Instant::min();
};

class Sessions {
 public:
  using ConnectionId = const void*;

  struct Found {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    std::shared_ptr<Session> session{};
  };

  // For kOpenEpoch. A member that starts over on the same connection keeps its locks.
  Found open(std::string_view group, std::string_view member, ConnectionId connection,
             size_t max_sessions);
  // For the other epochs. Checks and advances the session epoch. kCloseEpoch removes the session,
  // and the caller calls end() after the last acknowledgements.
  Found resume(std::string_view group, std::string_view member, int32_t epoch);
  // `back_off`: the member has vanished, perhaps because of a record.
  static void end(Session& session, bool back_off);
  void connection_closed(ConnectionId connection);

  void add_facts(DeliveryFacts& facts) const;

 private:
  using Name = std::pair<std::string, std::string>;  // group, member
  struct Entry {
    std::shared_ptr<Session> session;
    ConnectionId connection = nullptr;
    int32_t next_epoch = 1;
  };
  using Entries = std::map<Name, Entry>;

  std::shared_ptr<Session> remove(Entries::iterator entry) REQUIRES(mutex_);

  mutable Mutex mutex_;
  Entries entries_ GUARDED_BY(mutex_);
  std::map<ConnectionId, std::set<Name>> by_connection_ GUARDED_BY(mutex_);
  MemberId last_member_ GUARDED_BY(mutex_) = 0;
  int64_t refused_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::share
