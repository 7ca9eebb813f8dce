// The offset of the last record of each key, for one pass of compaction.
//
// A key is stored as its SipHash-128, so it takes 24 bytes whatever its length. Two keys with one
// hash would lose a record. Each table therefore draws a secret hash key, so that no client can
// choose such a pair. By chance, a billion keys hold one with a probability below 10^-20.
//
// No result depends on the secret, so the simulator stays deterministic.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "common/ids.h"

namespace barnabas::storage {

class LatestOffsets {
 public:
  // `bytes_max`: this table's share of log.cleaner.dedupe.buffer.size. It is allocated as needed.
  explicit LatestOffsets(size_t bytes_max);
  ~LatestOffsets();

  // Also works when full(), to complete a batch. Very many further keys exceed `bytes_max`.
  void add(std::string_view key, Offset offset);
  bool full() const { return keys_ >= slots_max_ * 7 / 8; }
  // Is there a later record with the key of the one at `offset`?
  bool replaced(std::string_view key, Offset offset);
  size_t memory_bytes() const { return slots_.size() * sizeof(Slot); }

 private:
  class Hasher;
  struct Hash {
    uint64_t low = 0;
    uint64_t high = 0;
    bool operator==(const Hash&) const = default;
  };
  struct Slot {
    Hash hash;
    Offset offset;
    bool is_free() const { return hash.low == 0 && hash.high == 0; }
  };

  // The slot that has `hash`, or else the free one for it.
  Slot& find(const Hash& hash);
  void grow();

  const std::unique_ptr<Hasher> hasher_;
  const size_t slots_max_;
  std::vector<Slot> slots_;  // with linear probing; at least one is free
  size_t keys_ = 0;
  size_t grow_at_ = 0;  // keys
};

}  // namespace barnabas::storage
