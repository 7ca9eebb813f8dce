// The connections beyond the limits, which are kept for other brokers (S109). A listener cannot
// tell a broker from a client when it accepts, so each such connection begins as a candidate.
//
//   add() --> silent --> speaking --confirm()--> broker
//                \___________\--> closing, to make room for a newer candidate
//
// A new candidate replaces an old one, so clients cannot keep the reserve occupied. Silent ones go
// first while they are at least half of all, which leaves a broker time for its handshake and
// login.
//
// Not thread-safe.

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "common/clock.h"

namespace barnabas {

class ConnectionReserve {
 public:
  // Named limits: the time for a candidate's first byte, and then for its proof.
  static constexpr Duration kMaxSilence = std::chrono::seconds(2);
  static constexpr Duration kMaxProofTime = std::chrono::seconds(15);

  // Holds `size` brokers, half as many candidates, and as many again that are closing.
  explicit ConnectionReserve(size_t size) : max_brokers_(size), max_candidates_(size / 2) {}

  // Returns the candidate's id, or 0 if there is no room. `socket` must stay open until confirm()
  // succeeds or remove() is called. It may be shut down, and its owner must then close it.
  uint64_t add(int socket);
  // False if the candidate is closing, or the reserve is full of brokers.
  bool confirm(uint64_t id);
  void remove(uint64_t id);
  // True if add() may soon fail, unless the owners of closing candidates get a turn.
  bool is_crowded() const { return closing_.size() > max_candidates_ / 2; }

 private:
  void close_one();

  const size_t max_brokers_;
  const size_t max_candidates_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, int> silent_, speaking_;  // sockets, oldest first
  std::set<uint64_t> closing_, brokers_;
};

}  // namespace barnabas
