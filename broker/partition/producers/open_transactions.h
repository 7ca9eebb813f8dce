// The transactions that hold back the last stable offset of one partition: the open ones, and those
// whose marker is not committed yet. A transaction is named by its first offset.
//
// Plain data: no lock, no clock.

#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/invariant.h"
#include "kafka/records/marker.h"

namespace barnabas::partition {

class OpenTransactions {
 public:
  // Named limit. Beyond it the newest entries are merged, which holds back the last stable offset a
  // little longer.
  static constexpr size_t kMaxEnded = 4096;

  struct Open {
    WallTime since;
    kafka::TransactionStamp verified{};  // known only to the leader that had it verified
  };
  struct Ended {
    Offset first;
    Offset marker;
  };

  void begin(Offset first, WallTime now) { open_.try_emplace(first, Open{now}); }
  // Markers come in log order.
  void end(Offset first, Offset marker);
  void forget(Offset first) { open_.erase(first); }
  void forget_committed(Offset committed);

  bool empty() const { return open_.empty() && ended_.empty(); }
  size_t open_count() const { return open_.size(); }
  Open& at(Offset first) { return open_.at(first); }
  const Open& at(Offset first) const { return open_.at(first); }
  std::optional<Offset> first_open() const;
  const std::vector<Ended>& ended() const { return ended_; }
  // Below the result, every transaction has a marker below `committed`.
  Offset last_stable(Offset committed) const;
  const char* broken_invariant() const { return invariants_.broken(); }

 private:
  std::vector<Ended>::const_iterator first_uncommitted(Offset committed) const;

  std::map<Offset, Open> open_;
  // Ascending in both offsets. A transaction nested in a later one has no effect and is dropped.
  std::vector<Ended> ended_;
  Invariants invariants_;
};

}  // namespace barnabas::partition
