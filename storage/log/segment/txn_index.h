// `.txnindex` files: the aborted transactions whose markers lie in one segment, in marker order.
//
//   version i16 (0), producer id i64, first offset i64, last offset i64, last stable offset i64

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"

namespace barnabas::storage {

inline constexpr size_t kTxnIndexEntrySize = 34;

struct AbortedTransaction {
  ProducerId producer;
  Offset first;  // of its first batch
  Offset last;   // of its marker
  // No transaction that ends after this one begins below this offset.
  Offset last_stable;
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

std::string txn_index_entry(const AbortedTransaction& aborted);
// kDataLoss: an entry is cut off, has an unknown version, or is out of order.
absl::StatusOr<std::vector<AbortedTransaction>> parse_txn_index(std::string_view bytes);

// Finds the aborted transaction that a batch belongs to.
class AbortedLookup {
 public:
  AbortedLookup() = default;
  explicit AbortedLookup(std::vector<AbortedTransaction> aborted);

  bool empty() const { return aborted_.empty(); }
  const std::vector<AbortedTransaction>& all() const { return aborted_; }
  // nullptr: the producer's batch at `offset` is not aborted.
  const AbortedTransaction* find(ProducerId producer, Offset offset) const;

 private:
  std::vector<AbortedTransaction> aborted_;  // by producer, then by offset
};

}  // namespace barnabas::storage
