#include "broker/partition/producers/open_transactions.h"

#include <algorithm>

namespace barnabas::partition {

void OpenTransactions::end(Offset first, Offset marker) {
  if (!invariants_.require(first < marker, "a transaction ends before it begins")) return;
  open_.erase(first);
  while (!ended_.empty() && ended_.back().first >= first) ended_.pop_back();
  if (ended_.size() < kMaxEnded) {
    ended_.push_back({first, marker});
  } else {
    ended_.back().marker = marker;
  }
}

void OpenTransactions::forget_committed(Offset committed) {
  if (!ended_.empty()) ended_.erase(ended_.begin(), first_uncommitted(committed));
}

std::optional<Offset> OpenTransactions::first_open() const {
  if (open_.empty()) return std::nullopt;
  return open_.begin()->first;
}

Offset OpenTransactions::last_stable(Offset committed) const {
  const Offset stable = std::min(committed, first_open().value_or(committed));
  const auto waiting = first_uncommitted(committed);
  return waiting == ended_.end() ? stable : std::min(stable, waiting->first);
}

std::vector<OpenTransactions::Ended>::const_iterator OpenTransactions::first_uncommitted(
    Offset committed) const {
  return std::ranges::lower_bound(ended_, committed, {}, &Ended::marker);
}

}  // namespace barnabas::partition
