// The offsets of a partition at which a consumer gets no record because of transactions: markers,
// and aborted records.

#pragma once

#include <cstdint>
#include <map>

namespace barnabas::client {

class HiddenOffsets {
 public:
  // Adds the offsets [first, next) of one batch. Adding a batch again changes nothing.
  void add(int64_t first, int64_t next) { ranges_[first] = next; }

  bool empty() const { return ranges_.empty(); }
  // The number of offsets in [from, to) that are not hidden.
  int64_t visible(int64_t from, int64_t to) const;
  // The highest offset from which `count` visible offsets precede `end`. May be below the log
  // start.
  int64_t start_of_last(int64_t count, int64_t end) const;

 private:
  std::map<int64_t, int64_t> ranges_;
};

}  // namespace barnabas::client
