// Charges one connection's memory to its user's share of the memory budget. Below
// kUnchargedBytes, a connection touches nothing that other threads share.

#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/api/request.h"
#include "common/limits/memory_budget.h"
#include "common/timer.h"

namespace barnabas::network {

class MemoryGate {
 public:
  static constexpr size_t kUnchargedBytes = size_t{32} << 10;
  // The estimated memory that a handler uses for each entry of a request.
  static constexpr size_t kEntryBytes = 512;

  // `budget` may be null. `recheck` runs on the connection's loop to poll unsent bytes and free
  // memory, which change without an event. `evict` is passed on to MemoryCharge.
  MemoryGate(const MemoryBudget* budget, const api::ConnectionFacts& facts, Task recheck,
             std::function<void()> evict)
      : budget_(budget), facts_(facts), recheck_(std::move(recheck)), evict_(std::move(evict)) {}
  MemoryGate(const MemoryGate&) = delete;
  MemoryGate& operator=(const MemoryGate&) = delete;
  ~MemoryGate() { stop(); }

  // Returns whether to mute the connection. A connection that holds no memory is never muted, or a
  // parked request could wait for a request that is never read.
  bool update(size_t held_bytes, size_t unsent_bytes, bool has_requests);
  // False: the node or the user has no memory for a request of this size.
  bool admits(const api::Request& request);
  // Attaches a charge that lasts as long as the frame, even after the connection has closed.
  // Returns null for a small frame. The charge is 0 until the caller sets it.
  MemoryCharge* attach_charge(Buffer& frame);
  const MemoryCharge& charge();
  void stop();

 private:
  const MemoryBudget* const budget_;
  const api::ConnectionFacts& facts_;
  Task recheck_;
  const std::function<void()> evict_;
  MemoryCharge charge_;
  std::optional<std::string> principal_;  // the owner of charge_
  size_t last_unsent_ = 0;
  Timer timer_{*facts_.loop};
};

}  // namespace barnabas::network
