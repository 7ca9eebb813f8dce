// Decides which connections that have not logged in are read, which wait, and which are closed.
//
//   add() --> waiting --a slot is free--> active --remove()--> logged in, or ended
//                                            \--> closed for a newer one
//
// A burst of logins waits its turn. While connections wait, the oldest active one is closed if too
// many wait, or if it has had its slot for kGrace in which no login succeeded, or for kMaxGrace.
// So slow clients, or slow password checks, close no connection while the burst makes progress.
//
// Waiting would let stalled connections delay each client. So once failures outnumber logins by the
// number of slots, the queue is flooded: no connection waits, and each new one replaces the oldest.
// A client then keeps its slot until that many newer connections have arrived.
//
// A pure state machine. Not thread-safe.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <cstdint>
#include <map>

#include "common/clock.h"

namespace barnabas {

// A link that a LoginQueue can hold back. That time does not count towards the login's deadline.
class QueuedLogin {
 public:
  // When the link got its slot, or the current time while it waits for one.
  virtual Instant read_since() const = 0;

 protected:
  ~QueuedLogin() = default;
};

class LoginQueue {
 public:
  static constexpr Duration kGrace = std::chrono::seconds(3);
  static constexpr Duration kMaxGrace = std::chrono::seconds(10);

  enum class Event : uint8_t { kActive, kClosed };
  // Called inside any method of the queue, add() included. It must not call the queue.
  using Notify = absl::AnyInvocable<void(Event)>;

  LoginQueue(size_t max_active, size_t max_waiting);

  // Returns the connection's id, which is not 0.
  uint64_t add(Instant now, Notify notify);
  // Ignores a connection that the queue has closed.
  void remove(uint64_t id, bool logged_in, Instant now);
  // Call it kGrace after a connection became active, and regularly from then on.
  void advance(Instant now);
  // The queue must not be empty. Call add() or advance() next, to fill the slot.
  void close_oldest(Instant now);

  size_t size() const { return active_.size() + waiting_.size(); }
  size_t waiting() const { return waiting_.size(); }
  uint64_t closed() const { return closed_; }
  uint64_t waits() const { return waits_; }

 private:
  struct Login {
    Notify notify;
    Instant activated{};
  };

  bool is_flooded(Instant now) const;
  void count_failure(Instant now);

  const size_t max_active_;
  const size_t max_waiting_;
  std::map<uint64_t, Login> active_, waiting_;  // oldest first
  uint64_t last_id_ = 0;
  size_t failures_ = 0;  // that held up others, less the logins since; forgotten after kGrace
  Instant last_failure_{};
  Instant last_login_{};
  uint64_t closed_ = 0;
  uint64_t waits_ = 0;
};

}  // namespace barnabas
