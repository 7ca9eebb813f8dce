// Memory for large frames that have begun to arrive, over all accepted connections.
//
// A frame gets room for all of its length or waits, so that nobody holds a part while waiting for
// the rest. Ordinary frames and huge ones have half of the limit each: a few peers that announce
// 100 MiB and fall silent hold up no usual request. A frame that is alone in its half always has
// room. Thread-safe.

#pragma once

#include <array>
#include <cstddef>

#include "common/mutex.h"

namespace barnabas {

class FrameMemory {
 public:
  // Twice what Kafka's producers send at most, unless they are told otherwise.
  static constexpr size_t kOrdinaryBytes = size_t{2} << 20;

  explicit FrameMemory(size_t limit) : half_(limit / 2) {}

  // False: not now.
  bool take(size_t length) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    size_t& taken = taken_like(length);
    if (taken > 0 && taken + length > half_) return false;
    taken += length;
    return true;
  }
  void give_back(size_t length) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    taken_like(length) -= length;
  }

 private:
  size_t& taken_like(size_t length) REQUIRES(mutex_) {
    return taken_[length > kOrdinaryBytes ? 1 : 0];
  }

  const size_t half_;
  Mutex mutex_;
  std::array<size_t, 2> taken_ GUARDED_BY(mutex_) = {};
};

}  // namespace barnabas
