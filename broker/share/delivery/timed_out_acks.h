// The acknowledgements that were applied, but not stored in time. Their members have given up the
// locks, so a retry is only recognized by this list. A client may merge its retry with new
// acknowledgements or leave some out, so each offset is matched alone.

#pragma once

#include <cstddef>
#include <deque>
#include <span>
#include <vector>

#include "broker/share/delivery/share_partition.h"

namespace barnabas::share {

class TimedOutAcks {
 public:
  // Beyond this the oldest is forgotten, and its retry gets INVALID_RECORD_STATE.
  static constexpr size_t kMaxRanges = 10'000;

  // Leaves out renewals: a renewed lock may expire before the retry.
  void add(MemberId member, std::span<const Ack> acks);
  void forget(MemberId member);
  // The parts of `acks` that are no retry. `acks` ascend and do not overlap, as does the result.
  std::vector<Ack> without_retries(MemberId member, std::span<const Ack> acks) const;

 private:
  struct Entry {
    MemberId member = 0;
    Ack ack;
  };
  std::deque<Entry> entries_;  // oldest first
};

}  // namespace barnabas::share
