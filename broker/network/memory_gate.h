// Charges what one connection holds to its user's share of the memory budget. Below
// kUnchargedBytes, a connection touches nothing that other threads share.

#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/api/request.h"
#include "common/limits/memory_budget.h"

namespace barnabas::network {

class MemoryGate {
 public:
  static constexpr size_t kUnchargedBytes = size_t{32} << 10;
  // What a handler holds for each entry of a request: an estimate.
  static constexpr size_t kEntryBytes = 512;

  // `budget` may be null. `recheck` runs on the connection's loop while something that no event
  // reports may change. `evict` is called as MemoryCharge calls it.
  MemoryGate(const MemoryBudget* budget, const api::ConnectionFacts& facts, Task recheck,
             std::function<void()> evict)
      : budget_(budget), facts_(facts), recheck_(std::move(recheck)), evict_(std::move(evict)) {}
  MemoryGate(const MemoryGate&) = delete;
  MemoryGate& operator=(const MemoryGate&) = delete;
  ~MemoryGate() { stop(); }

  // Returns whether the connection must not be read. One that holds nothing is always read, or a
  // parked request could wait for one that is never taken.
  bool update(size_t held_bytes, size_t unsent_bytes, bool has_requests);
  // False: the node or the user has no memory for a request of this size.
  bool admits(const api::Request& request);
  // Makes the frame carry a charge for as long as anybody holds it, also after the connection has
  // closed. It is null for a small frame, and 0 until the caller sets it.
  MemoryCharge* attach_charge(Buffer& frame);
  const MemoryCharge& charge();
  void stop();

 private:
  const MemoryBudget* const budget_;
  const api::ConnectionFacts& facts_;
  Task recheck_;
  const std::function<void()> evict_;
  MemoryCharge charge_;
  std::optional<std::string> principal_;  // that charge_ is for
  size_t last_unsent_ = 0;
  TimerId timer_ = 0;
};

}  // namespace barnabas::network
