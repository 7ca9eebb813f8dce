// The leader's replication state for one follower: nextIndex, matchIndex and flow control.
//
//   probe -------- accepted --------> replicate
//     ^  \                             |    |
//     |   \--- entries are gone -->  snapshot  <--- entries are gone
//     \---- installed / refused -------/
//
// probe: the point where the logs match is unknown; one message at a time. replicate: messages are
// pipelined up to the in-flight limits. snapshot: no entries are sent until the follower reports
// that it has installed the snapshot. `match` comes only from the follower's acknowledgements: up
// to that index its log is durable and identical to the leader's.

#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "common/clock.h"
#include "raft/core/message.h"

namespace barnabas::raft {

struct InflightLimits {
  size_t messages = 64;
  size_t bytes = size_t{8} << 20;
};

class Progress {
 public:
  enum class State { kProbe, kReplicate, kSnapshot };

  // A new leader knows nothing but its own log's end.
  Progress(LogIndex own_last, Instant now) : next_(own_last.next()), contact_(now) {}

  State state() const { return state_; }
  LogIndex match() const { return match_; }
  LogIndex next() const { return next_; }
  uint64_t boot() const { return boot_; }

  // The time of the last response that showed progress, for check-quorum. A follower that responds
  // but cannot get entries onto its disk does not count toward a working quorum (P2).
  Instant contact() const { return contact_; }
  void made_progress(Instant now) { contact_ = now; }

  // The follower's process has restarted, so its earlier responses no longer count.
  void restarted(uint64_t boot);
  void set_boot(uint64_t boot) { boot_ = boot; }

  // May another append be sent?
  bool may_send(const InflightLimits& limits) const;
  void sent(LogIndex last, size_t bytes);

  // The follower's log is durable and identical up to `match`. True if match() advanced.
  bool accepted(LogIndex match);
  // The follower rejected an append with prevLogIndex `refused`. `retry_behind` is the best guess
  // of where the logs match. False: the response is stale, and nothing changed.
  bool refused(LogIndex refused, LogIndex retry_behind);
  // Allows another probe, since the last one may have been lost without notice.
  void resume() { waiting_ = false; }

  void offer_snapshot();
  // The follower requested this snapshot from `position`. False: a repeated request, not progress.
  bool asked_for(const EntryId& snapshot, uint64_t position);
  // The follower needs only entries above this index. It has the rest or is fetching a snapshot.
  LogIndex needs_entries_above() const { return std::max(match_, fetches_.index); }

  LogIndex told_commit;          // the commit index last sent to the follower
  uint64_t confirmed_round = 0;  // the latest heartbeat round that it answered

 private:
  void probe_behind(LogIndex index);

  State state_ = State::kProbe;
  LogIndex match_;
  LogIndex next_;
  uint64_t boot_ = 0;
  Instant contact_;
  bool waiting_ = false;  // probe: one message is out
  EntryId fetches_;       // identifies the snapshot that the follower last requested
  uint64_t fetched_ = 0;  // the highest position requested in that snapshot
  struct Sent {
    LogIndex last;
    size_t bytes;
  };
  std::deque<Sent> inflight_;
  size_t inflight_bytes_ = 0;
};

}  // namespace barnabas::raft
