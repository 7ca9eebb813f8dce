// How long the operations of one client took. They run one after the other.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"

namespace barnabas::simulation {

class WaitLog {
 public:
  void begin(Instant now) { spans_.push_back({now, std::nullopt}); }
  void end(Instant now) { spans_.back().ended = now; }
  // Of the operation in progress; nullopt if there is none.
  std::optional<Duration> waiting(Instant now) const;

  // Of each operation, the part of its wait that lies between the two times. Sorted.
  std::vector<Duration> waits(Instant from, Instant to) const;

  // I69. Why the operations between the two times were not good enough; empty if they were. None
  // may wait for `stall`, and 95% must take at most `usual`.
  std::string complaint(Instant from, Instant to, Duration usual, Duration stall) const;

 private:
  struct Span {
    Instant began;
    std::optional<Instant> ended;
  };

  std::vector<Span> spans_;
};

}  // namespace barnabas::simulation
