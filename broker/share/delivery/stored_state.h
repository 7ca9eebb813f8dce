// The durable part of a share partition's state. Acquisition locks are not part of it.
//
// The state of an offset only moves forward, and merge() keeps the later of two states. So changes
// may be repeated or arrive in any order, and a delayed write cannot undo an acknowledgement.
// Only truncate() goes back, when a new leader has fenced all earlier writes.

#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/share/delivery/offset_ranges.h"

namespace barnabas::share {

// Larger offsets are refused, so that arithmetic on them cannot overflow.
inline constexpr int64_t kMaxOffset = INT64_MAX / 2;

enum class Cause : int8_t { kRejected = 0, kExhausted = 1 };

// The order of the members is the order of progress.
struct Progress {
  enum class Stage : int8_t {
    kAvailable,
    kArchiving,  // is to be written to the dead letter topic
    kComplete,   // accepted or archived. The other members are zero, so that ranges merge
  };
  Stage stage = Stage::kAvailable;
  int16_t delivery_count = 0;
  // With kAvailable: the wall time at which the backoff ends. Without a delivery, it is the time of
  // a mark (delivery_delay.h).
  int64_t retry_at_ms = 0;
  Cause cause = Cause::kRejected;  // with kArchiving

  friend auto operator<=>(const Progress&, const Progress&) = default;
};

struct StateBatch {
  int64_t first = 0;
  int64_t end = 0;
  Progress progress{};

  friend bool operator==(const StateBatch&, const StateBatch&) = default;
};

class StoredState {
 public:
  explicit StoredState(int64_t start = 0) : ranges_(start) {}

  // All offsets below it are complete.
  int64_t start() const { return ranges_.start(); }
  // An upper bound of batches().size().
  size_t size() const { return ranges_.size() - 1; }
  // In order. Offsets that were never delivered are left out.
  std::vector<StateBatch> batches() const;

  void merge(int64_t start, std::span<const StateBatch> batches);
  // Forgets the offsets from `end` on, whose records the log has lost. False: none had a state.
  bool truncate(int64_t end);

 private:
  OffsetRanges<Progress> ranges_;
};

}  // namespace barnabas::share
