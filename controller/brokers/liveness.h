// Tracks which brokers are alive, from their heartbeats and link events. Decides when to fence an
// incarnation; the caller commits the fence.
//
//   alive --link closed by the peer--> doubtful --refused--> fence now
//     |                                    |  '--accepted--> probed again; alive until the deadline
//     '----- silent for the session timeout'------------------------> fence
//
// When a broker times out, detached brokers that refused a probe or are close to their deadline are
// fenced with it (see decide_fences). No broker is fenced while another one's heartbeat is overdue.
// The fence waits until that heartbeat arrives or both can be fenced together, but at most one
// session timeout. Otherwise leadership could move to a broker that is dead but has not timed out
// yet.
//
// Refusals by several brokers within a short window suggest a network fault (a firewall rule, a
// closed port range) rather than several crashes. So from the second refusal on, only the deadline
// counts (S12). A new active controller has seen no heartbeats: it gives every broker a full
// session timeout, and probes those that do not attach promptly. While two of them are missing, a
// refusal does not fence either.
//
// Pure: no timer, no link; time and events are passed in.

#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "common/invariant.h"
#include "common/transport.h"
#include "controller/decide/rules/incarnation.h"
#include "metadata/settings/controller_settings.h"

namespace barnabas::controller {

class Liveness {
 public:
  struct Options {
    Duration session_timeout = metadata::ControllerSettings().session_timeout;
    Duration attach_grace = std::chrono::milliseconds(200);
    Duration refusal_window = std::chrono::milliseconds(500);
    // Delay before the next probe if the port still accepts after the link has closed: a dying
    // process closes its links and its port in turn. Doubles from the first value to the second.
    Duration probe_soon = std::chrono::milliseconds(1);
    Duration probe_again = std::chrono::milliseconds(50);
    // A broker is overdue after this much silence, which exceeds the heartbeat interval.
    Duration overdue = std::chrono::milliseconds(500);
  };
  explicit Liveness(Options options) : options_(options) {}

  // This controller has become active. `counted` are the brokers that may be in an ISR.
  void reset(const std::vector<Incarnation>& counted, Instant now);
  // A new incarnation has replaced the previous one, and must attach within the session timeout.
  void registered(Incarnation who, Instant now);
  // The incarnation has opened a link. A newer incarnation replaces an older one.
  void attached(Incarnation who, Instant now);
  void heard(Incarnation who, Instant now);
  // The peer closed the incarnation's last link.
  void closed(Incarnation who, Instant now);
  // The broker has announced its shutdown, so its refusal does not suggest a network fault.
  void stopping(Incarnation who);
  // The broker has been fenced, and needs no deadline.
  void fenced(Incarnation who);
  // Takes the result of a probe that due() asked for. Returns true to fence the broker now.
  bool probed(Incarnation who, Probe result, Instant now);
  // This process was paused for `time`. Extends every deadline by that much.
  void stalled(Duration time);

  struct Due {
    std::vector<Incarnation> probe;
    std::vector<Incarnation> fence;  // each is listed once, until it is heard from again
  };
  Due due(Instant now);
  // When to call due() next.
  std::optional<Instant> next() const;

  // nullopt if this incarnation has not been heard from since this controller became active.
  std::optional<Instant> last_heard(Incarnation who) const;
  bool is_attached(Incarnation who) const;
  // Whether silence would get this incarnation fenced.
  bool has_deadline(Incarnation who) const;

 private:
  struct Entry {
    BrokerEpoch epoch;
    bool attached = false;
    bool stopping = false;
    Instant since;  // when this controller began to track the incarnation
    std::optional<Instant> heard;
    std::optional<Instant> deadline;  // nullopt: already fenced
    std::optional<Instant> probe_at;
    Instant closed_at;
  };

  bool is_about_to_be_fenced(BrokerId broker, const Entry& entry, Instant now) const;
  // The earliest deadline among the brokers that are overdue and not about to be fenced.
  std::optional<Instant> earliest_overdue_deadline(Instant now) const;
  // A failure is only reported: a needless fence is safe, and the next due() makes up a late one.
  void check_invariants(const Due& due, Instant now);
  Entry* find(Incarnation who);
  const Entry* find(Incarnation who) const;

  const Options options_;
  std::map<BrokerId, Entry> entries_;
  std::map<BrokerId, Instant> refused_;
  std::optional<Instant> postponed_;  // fences wait until then, or until any broker is heard from
  Invariants invariants_;
};

}  // namespace barnabas::controller
