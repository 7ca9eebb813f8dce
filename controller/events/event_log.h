// The newest committed Raft entries, which ListEvents turns into events on request. Committing
// costs one copy of the entry. Every controller keeps this log, and a page token is a position in
// the Raft log, so a reader can continue at the next active controller.
//
// Single-threaded, on the controller's loop.

#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/executor.h"
#include "common/timer.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

class EventLog {
 public:
  static constexpr size_t kMaxBytes = size_t{16} << 20;
  static constexpr int32_t kMaxPageSize = 1000;
  static constexpr Duration kMaxWait = std::chrono::seconds(10);
  static constexpr size_t kMaxWaiters = 256;

  explicit EventLog(Executor& loop, size_t max_bytes = kMaxBytes)
      : loop_(loop), max_bytes_(max_bytes) {}

  // The committed image was replaced; the next entry follows `base`.
  void restart(LogIndex base, Term term);
  // An empty `payload` is an entry of the Raft layer.
  void add(LogIndex index, Term term, std::string_view payload, const metadata::Delta& delta);

  bool has_room_to_wait() const { return waiters_.size() < kMaxWaiters; }
  // Runs `then` once there are entries after the request's token, or its wait is over.
  void when_ready(const proto::ListEventsRequest& request, Task then);

  // `image` is the committed one.
  Failure list(const metadata::Image& image, const proto::ListEventsRequest& request,
               proto::ListEventsAnswer& page) const;

 private:
  struct Entry {
    WallTime time;
    std::string payload;
    Term new_term;  // 0: the term of the previous entry
    std::vector<Uuid> removed_topics;
  };
  struct Waiter {
    Timer timer;
    bool due = false;
    Task then;
  };
  class PageWriter;

  int64_t end() const { return first_ + static_cast<int64_t>(entries_.size()); }
  void evict_oldest();
  void wake_after(uint64_t id, Duration delay);

  Executor& loop_;
  const size_t max_bytes_;
  int64_t first_ = 1;
  Term term_{0};
  std::deque<Entry> entries_;
  size_t bytes_ = 0;
  std::map<Uuid, std::string> removed_names_;  // names of the topics deleted in `entries_`
  std::map<uint64_t, Waiter> waiters_;
  uint64_t last_waiter_ = 0;
};

}  // namespace barnabas::controller
