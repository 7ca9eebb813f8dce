// The footers and blocks that have been read from the store, within a limit of bytes.
//
// A piece that a reader still needs is not evicted for a while. Other reads then wait for room, so
// that many readers do not evict each other's blocks unread.
//
// Plain data: no lock, no clock.

#pragma once

#include <absl/status/statusor.h>

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/clock.h"

namespace barnabas::tier {

class PieceCache {
 public:
  using Key = std::pair<std::string, int>;  // an object's key, and a block or kFooter
  using Piece = absl::StatusOr<std::shared_ptr<const void>>;
  static constexpr int kFooter = -1;

  // How long a piece is safe from eviction: until its first use, and after each use.
  static constexpr Duration kUnusedFor = std::chrono::seconds(10);
  static constexpr Duration kUsedFor = std::chrono::seconds(1);
  static constexpr Duration kRetryAfter = std::chrono::milliseconds(500);
  static constexpr Duration kIdleFor = std::chrono::seconds(60);

  explicit PieceCache(size_t max_bytes) : max_bytes_(max_bytes) {}

  // nullopt: it must be loaded. kUnavailable: it is being loaded. An error of the last load is
  // returned at least once, and until kRetryAfter has passed.
  std::optional<Piece> use(const Key& key, Instant now);
  // As use(), but counts as none. nullptr: not loaded.
  std::shared_ptr<const void> peek(const Key& key) const;
  bool contains(const Key& key) const { return entries_.contains(key); }
  // False: there is no room now. A read-ahead leaves half of the cache to other reads.
  bool begin_load(const Key& key, size_t bytes, bool ahead, Instant now);
  void end_load(const Key& key, Piece piece, Instant now);
  // Its reader is done with it.
  void release(const Key& key);
  void drop_idle(Instant now);
  size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    size_t bytes = 0;
    std::optional<Piece> piece{};  // nullopt: loading
    Instant safe_until = Instant::max();
    Instant used_at{};  // or loaded; a failure is not used again
    bool was_used = false;
    std::list<Key>::iterator place{};
  };
  using Entries = std::map<Key, Entry>;

  Entries::iterator erase(Entries::iterator entry);

  const size_t max_bytes_;
  Entries entries_;
  std::list<Key> by_use_;  // least recently used first
  size_t bytes_ = 0;
};

}  // namespace barnabas::tier
