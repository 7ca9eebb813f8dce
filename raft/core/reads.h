// Read-index: which reads a leader may answer, and when.
//
// A read is confirmed once a majority has answered a heartbeat sent after the read arrived, which
// proves that no other leader committed anything before it. The leader must also have applied its
// commit index as of the read's arrival. Reads that arrive during a round share the next round.

#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "common/ids.h"

namespace barnabas::raft {

class Reads {
 public:
  // Returns true if a new heartbeat round is to go out now.
  bool ask(uint64_t id, LogIndex commit);
  // The round that heartbeats carry. Never 0.
  uint64_t round() const { return round_; }

  // A majority, this leader included, has answered `round`. Returns true if a new heartbeat round
  // is to go out at once, for the reads that came in meanwhile.
  bool confirmed(uint64_t round);
  // The reads that may be answered, once everything up to `applied` has been applied.
  std::vector<uint64_t> take_ready(LogIndex applied);
  // All reads that are waiting, because leadership has ended.
  std::vector<uint64_t> take_all();

 private:
  struct Read {
    uint64_t id;
    LogIndex index;
    uint64_t round;  // the first round that starts after the read arrived
  };
  bool begin_round();

  std::deque<Read> waiting_;    // ascending rounds
  std::deque<Read> confirmed_;  // ascending indexes
  uint64_t round_ = 1;          // the latest that went out
  uint64_t confirmed_round_ = 1;
};

}  // namespace barnabas::raft
