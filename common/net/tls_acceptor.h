// Runs the TLS handshakes of accepted connections on its own thread, so that a flood of them
// never blocks a network loop. A transport may have several acceptors, which share nothing.
//
//   hello --first record is complete--> queued --a slot is free--> active --> handed over
//      \________________________________\_________________________\--> closing
//
// Only active connections have OpenSSL state, and their number is limited. The newest queued
// connection goes first, so a client gets past any number of older, stalled ones. The timeout
// starts at the accept, and again at the activation.
//
// A burst waits for as long as handshakes complete. If none does for LoginQueue::kGrace, the oldest
// active one makes room. Once as many have stalled as there are slots, the acceptor is flooded: an
// active one makes room after a second, and the timeout applies to queued ones too.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/net/admission.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"
#include "common/timer.h"
#include "common/tls/session.h"

namespace barnabas {

struct AcceptedSocket {
  Fd socket;
  Admission::Ticket ticket;                     // after `socket`, so that it is released first
  std::unique_ptr<tls::Session> tls = nullptr;  // after its handshake
};

// The response to a peer that does not use TLS: a fatal unexpected_message alert.
void refuse_plaintext(int socket, const tls::Context& context);

class TlsAcceptor {
 public:
  using Done = absl::AnyInvocable<void(AcceptedSocket)>;

  TlsAcceptor(const std::string& thread_name, size_t max_active, Duration timeout);
  ~TlsAcceptor();

  // Thread-safe. `done` runs on the acceptor's thread, and only if the handshake succeeds.
  void accept(AcceptedSocket accepted, std::shared_ptr<const tls::Context> context, Done done);

 private:
  struct Pending;

  void ready(Pending& pending, uint32_t events);
  void read_hello(Pending& pending, bool hung_up);
  void step(Pending& pending);
  void close_gently(Pending& pending);
  void discard_input(Pending& pending);
  void watch_queued(Pending& pending, int timeouts_left);
  // Closes an active connection, unless the bytes that have arrived end its handshake.
  void expire(Pending& pending, bool makes_room);
  bool is_flooded() const;
  static void count_displaced(const Pending& pending);
  void time_out(Pending& pending);
  // Destroys `pending`.
  void remove(Pending& pending);
  void release_slot(Pending& pending);
  void schedule_activation(Instant when);
  void activate();

  const size_t max_active_;
  const Duration timeout_;
  LoopThread thread_;
  EventLoop& loop_ = thread_.loop();
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Pending>> pending_;
  std::set<uint64_t> queued_;
  std::set<std::pair<Instant, uint64_t>> active_;  // by the time of activation
  size_t stalls_ = 0;     // handshakes that were closed for others, less the completed ones since
  Instant last_stall_{};  // `stalls_` is forgotten a timeout later
  Instant last_completion_{};
  Timer activation_timer_{loop_};
};

}  // namespace barnabas
