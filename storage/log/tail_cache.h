// Keeps a log's most recent bytes in memory, so that followers and consumers at the tail need no
// system call and no further copy: read() returns a shared reference into the chunk that the append
// copied its bytes into.
//
//   chunk   [ batches appended ...........|  free  ]
//                     ^ a read's slice
//
// A log keeps its two newest chunks, and older ones that are expected to be read: on a leader,
// those with uncommitted records.
//
// Written bytes never change, so another thread may read a slice while the chunk grows. Truncation
// drops the chunks, but existing slices stay valid. TailBudget limits the memory of all logs; when
// it is used up, a log simply has no cache.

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
  // Named limit: all tail caches together. A broker with much memory raises it.
  static constexpr size_t kDefaultBytes = size_t{64} << 20;
  explicit TailBudget(size_t bytes) : all_(bytes), left_(static_cast<int64_t>(bytes)) {}

  size_t all() const { return all_; }
  // Succeeds only if at least `leaving` bytes remain afterwards.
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
  // The usual size of a chunk. A read stops at the end of such a chunk, so while readers lag,
  // chunks are twice as large, which matches a follower's fetch size.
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

  // Concatenated, `pieces` are whole batches with the offsets [base, next).
  void append(Offset base, Offset next, absl::Span<const std::string_view> pieces);
  // Caps the next chunk, unless a single append is larger. Small chunks stay in the CPU's cache.
  void limit_next_chunk(size_t bytes) { next_capacity_ = std::min(next_capacity_, bytes); }
  // Keeps offsets at or above `offset` cached, as far as the limits allow.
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
    Offset next;                 // one past the last offset
    std::vector<Entry> entries;  // ascending; at least kEntrySpacing bytes apart
  };
  static Buffer read_chunk(const Chunk& chunk, Offset from, size_t max_bytes, Offset below,
                           bool at_least_one);
  // False: the memory limits allow no chunk of `least` bytes.
  bool add_chunk(size_t least);
  void drop_unwanted(size_t but_newest);
  void drop_oldest();

  TailBudget& budget_;
  std::vector<Chunk> chunks_;  // oldest first, none empty, each continues the one before
  size_t capacity_ = 0;        // of all chunks together
  size_t next_capacity_ = kSmallestChunkBytes;
  Offset wanted_from_{INT64_MAX};
  bool appended_ = false;
};

}  // namespace barnabas::storage
