// The bytes that a log appended last, kept in memory, so that followers and consumers at the tail
// are served without a system call and without another copy: what read() returns is a share in the
// chunk that the append copied its bytes into.
//
//   chunk   [ batches appended ...........|  free  ]
//                     ^ a read's slice
//
// A log holds its newest two chunks, and before them those that somebody is known to come for: on a
// leader, what is not committed yet.
//
// Appends write behind what readers can see, and bytes once written never change, so a slice may be
// read on another thread while the chunk grows. Truncation forgets the chunks; slices given out
// stay whole. Memory is bounded over all logs by TailBudget: without room a log simply has no
// cache.

#pragma once

#include <absl/types/span.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "common/buffer.h"
#include "common/ids.h"

namespace barnabas::storage {

class TailBudget {
 public:
  // Named limit: all tail caches of one disk together.
  static constexpr size_t kDefaultBytes = size_t{64} << 20;
  explicit TailBudget(size_t bytes) : all_(bytes), left_(static_cast<int64_t>(bytes)) {}

  size_t all() const { return all_; }
  // Only if `leaving` bytes are left afterwards.
  bool take(size_t bytes, size_t leaving = 0) {
    const int64_t had = left_.fetch_sub(static_cast<int64_t>(bytes));
    if (had >= static_cast<int64_t>(bytes + leaving)) return true;
    give_back(bytes);
    return false;
  }
  void give_back(size_t bytes) { left_.fetch_add(static_cast<int64_t>(bytes)); }

 private:
  const size_t all_;
  std::atomic<int64_t> left_;
};

class TailCache {
 public:
  // The usual size of a chunk. A read ends with such a chunk, so they are twice as
  // large, which is what a follower asks for, while readers are behind.
  static constexpr size_t kChunkBytes = size_t{512} << 10;
  // Chunks grow from this size while they fill quickly, so that the budget serves thousands of logs
  // with little traffic.
  static constexpr size_t kSmallestChunkBytes = size_t{4} << 10;
  // Named limit: all chunks of one log together.
  static constexpr size_t kLogBytes = size_t{16} << 20;

  explicit TailCache(TailBudget& budget) : budget_(budget) {}
  ~TailCache() { clear(); }
  TailCache(const TailCache&) = delete;
  TailCache& operator=(const TailCache&) = delete;

  // `pieces` in a row are whole batches that begin at `base` and end before `next`.
  void append(Offset base, Offset next, absl::Span<const std::string_view> pieces);
  // The next chunk is no larger, unless one append is. Small chunks stay in the CPU's cache.
  void limit_next_chunk(size_t bytes) { next_capacity_ = std::min(next_capacity_, bytes); }
  // What lies at or above `offset` is still to be read, and stays as far as the limits allow.
  void keep_from(Offset offset);
  // As Log::read; nothing if `from` is not in memory.
  std::optional<Buffer> read(Offset from, size_t max_bytes, Offset below, bool at_least_one) const;
  void clear();
  // Gives the memory back if nothing was appended since the last call.
  void drop_if_idle();

 private:
  struct Entry {  // one append
    Offset base;
    uint32_t position;
  };
  struct Chunk {
    std::shared_ptr<char[]> bytes;
    size_t capacity = 0;
    size_t used = 0;
    Offset next;                 // behind the last batch
    std::vector<Entry> entries;  // ascending; at least kEntrySpacing bytes apart
  };
  static Buffer read_chunk(const Chunk& chunk, Offset from, size_t max_bytes, Offset below,
                           bool at_least_one);
  // False: there is no memory for it.
  bool add_chunk(size_t least);
  void drop_unwanted(size_t but_newest);
  void drop_oldest();

  TailBudget& budget_;
  std::vector<Chunk> chunks_;  // oldest first, none empty, each continues the one before
  size_t capacity_ = 0;        // of all of them
  size_t next_capacity_ = kSmallestChunkBytes;
  Offset wanted_from_{INT64_MAX};
  bool appended_ = false;
};

}  // namespace barnabas::storage
