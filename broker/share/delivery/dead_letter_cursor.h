// Chooses the dead letters to write next. It passes over the pending ones in offset order, so that
// neither a record that keeps failing nor a stream of new ones starves the others.

#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "broker/share/delivery/share_partition.h"

namespace barnabas::share {

class DeadLetterCursor {
 public:
  // Up to `max` offsets. `partition` must have Archiving ones.
  std::vector<DeadLetters> next(const SharePartition& partition, int64_t max) {
    const int64_t first = partition.dead_letters(at_, 1).front().first;
    if (first < at_ || first >= pass_end_) {
      at_ = std::exchange(next_pass_, 0);
      pass_end_ = partition.dead_letters_end();
    }
    return partition.dead_letters(at_, max);
  }
  void move_to(int64_t offset) { at_ = offset; }
  // The offsets from here to `offset` wait for the next pass, which begins with them.
  void defer_until(int64_t offset) { next_pass_ = std::exchange(at_, offset); }

 private:
  int64_t at_ = 0;
  int64_t pass_end_ = 0;
  int64_t next_pass_ = 0;
};

}  // namespace barnabas::share
