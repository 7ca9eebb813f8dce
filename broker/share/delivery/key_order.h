// share.ordering=key: the look-ahead of a share partition. It holds the keys of the records below
// end() that are not durably complete, and says which of them may be delivered. Pure.
//
// Invariants:
//   - A record is ready only if every earlier record with its key has left, which takes stored().
//   - Keys are compared by hash, so a collision orders two keys as one.
//   - A record with an unknown key is ordered against all others.

#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "kafka/extensions/share_status.h"

namespace barnabas::share {

using KeyHash = uint64_t;
inline constexpr KeyHash kNoKey = 0;
inline constexpr KeyHash kUnknownKey = 1;  // the batch cannot be decoded

// The deliverable records in [from, end). Only unknown keys follow an unknown key.
struct KeyScan {
  struct Record {
    int64_t offset = 0;
    KeyHash key = kNoKey;
    int32_t removed = 0;  // LogBatch::removed of its batch
  };
  int64_t from = 0;
  int64_t end = 0;
  std::vector<Record> records{};
};

class KeyOrder {
 public:
  // An upper bound, with half-empty tree nodes.
  static constexpr size_t kBytesPerRecord = 112;

  int64_t end() const { return end_; }
  int64_t size() const { return static_cast<int64_t>(records_.size()); }
  int64_t ready_count() const { return static_cast<int64_t>(ready_.size()); }
  // Nothing may be added until these records have left.
  bool ends_with_unknown_key() const {
    return !records_.empty() && records_.rbegin()->second.key == kUnknownKey;
  }

  // `acquirable`: a fetch could acquire the record, but for its key.
  void add(int64_t offset, KeyHash key, bool acquirable);
  void extend_to(int64_t end);
  void set_acquirable(int64_t first, int64_t end, bool acquirable);
  // A scan has found the record in a batch with this LogBatch::removed.
  void confirm(int64_t offset, int32_t removed);
  // The offsets are complete, but not durably.
  void completed(int64_t first, int64_t end);
  // Once for each completed(). True: more records may be ready.
  bool stored(int64_t first, int64_t end);

  // The first run of ready offsets from `from` on, as [first, end).
  std::optional<std::pair<int64_t, int64_t>> next_ready(int64_t from) const;
  // The first record in [first, end) that confirm() has not seen with `removed`; `end`: none.
  int64_t first_unconfirmed(int64_t first, int64_t end, int32_t removed) const;
  // The key with the most records. Takes time in proportion to size().
  kafka::HeldKey longest_queue() const;

 private:
  struct Entry {
    KeyHash key = kNoKey;
    bool acquirable = false;
    bool leads = false;   // no earlier record has its key
    int32_t removed = 0;  // from confirm()
  };

  void promote(int64_t offset);

  int64_t end_ = 0;
  absl::btree_map<int64_t, Entry> records_;
  absl::btree_set<std::pair<KeyHash, int64_t>> queues_;  // the records with known keys
  absl::btree_set<int64_t> ready_;                       // those that lead and are acquirable
  // The first offsets of ranges that were completed before their keys were read, and are not
  // durable yet. The next leader might deliver them, so all later records wait.
  absl::btree_set<int64_t> unstored_;
};

}  // namespace barnabas::share
