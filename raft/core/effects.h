// The core's inputs (events) and outputs (effects), both plain data. The caller, a node or the
// simulator, executes the effects in the order declared here and needs no knowledge of Raft.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "common/clock.h"
#include "raft/core/message.h"

namespace barnabas::raft {

// Raft's persistent state. Must be durable before any message that depends on it is sent.
struct HardState {
  Term term;
  std::optional<VoterId> vote;
  // This node may have lost acknowledged entries, and votes conditionally until caught up (S6).
  bool abstaining = false;
  RememberedVoters remembered = {};
  friend bool operator==(const HardState&, const HardState&) = default;
};

// ---- Events ----

struct TimerFired {};
struct Received {
  Message message;
};
// The hard state from an earlier Effects::persist is on disk.
struct HardStateDone {
  HardState state;
};
// A log sync has completed. It was issued in term `issued_in`, when the log ended with `last`. The
// index alone is not enough: the suffix may have been replaced since, even by entries with the same
// ids that are not on disk (P20).
struct AppendDone {
  EntryId last;
  Term issued_in;
};
// The state machine has applied the entries from Effects::apply up to `index`.
struct Applied {
  LogIndex index;
};
struct Propose {
  Buffer payload;
};
// Membership changes. A new voter first catches up as a learner, which may take a long time.
struct VoterAdded {
  VoterId voter;
  Endpoint endpoint;
};
struct VoterRemoved {
  VoterId voter;
};
// Transfers leadership. nullopt: to the voter with the most up-to-date log.
struct TransferAsked {
  std::optional<VoterId> to;
};
struct ReadAsked {
  uint64_t id = 0;
};
// A link from or to this peer's process has closed or opened.
struct LinkClosed {
  VoterId peer;
};
struct LinkOpened {
  VoterId peer;
};
// A durable snapshot of this node's own state may be offered to others.
struct SnapshotTaken {
  SnapshotOffer snapshot;
};
// Entries covered by a durable snapshot were deleted. `base` is the last deleted entry.
struct Compacted {
  EntryId base;
};
// A peer has requested the bytes of an offered snapshot, starting at `position`.
struct SnapshotRead {
  VoterId by;
  EntryId last;
  uint64_t position = 0;
};
// An offered snapshot has been fetched and verified, and is durable but not yet installed.
struct SnapshotArrived {
  SnapshotOffer snapshot;
};
// The snapshot has replaced the applied state, and the log restarts after it.
struct SnapshotInstalled {
  SnapshotOffer snapshot;
};

using Event =
    std::variant<TimerFired, Received, HardStateDone, AppendDone, Applied, Propose, VoterAdded,
                 VoterRemoved, TransferAsked, ReadAsked, LinkClosed, LinkOpened, SnapshotTaken,
                 Compacted, SnapshotRead, SnapshotArrived, SnapshotInstalled>;

// ---- Effects ----

enum class Role { kFollower, kPreCandidate, kCandidate, kLeader };
const char* to_string(Role role);

struct RoleChange {
  Role role = Role::kFollower;
  Term term;
  std::optional<VoterId> leader;
};

struct ReadOutcome {
  uint64_t id = 0;
  bool confirmed = false;  // false: this node is not the leader and must not serve the read
};

struct SnapshotFetch {
  VoterId from;
  SnapshotOffer snapshot;
};

struct Effects {
  // Durable first, then HardStateDone.
  std::optional<HardState> persist;

  // Removes the entries above this index. Must be durable no later than subsequent appends (S17).
  std::optional<LogIndex> truncate_above;
  std::vector<Entry> append;  // then AppendDone, after a sync
  bool sync_again = false;    // an AppendDone was stale: sync again and send another

  std::vector<Message> send_now;
  // Sent only once the latest `persist`, from this or an earlier step, is durable.
  std::vector<Message> send_after_sync;

  std::vector<Entry> apply;                          // committed, in order; then Applied
  std::optional<absl::StatusOr<LogIndex>> proposed;  // the result of Propose
  std::vector<ReadOutcome> reads;                    // after `apply`
  // The result of a membership change: the index of its entry once appended, or why it failed.
  std::optional<absl::StatusOr<LogIndex>> changed;
  // Why a leadership transfer failed. A successful one shows up in `role`.
  std::optional<absl::Status> transfer_refused;
  bool configured = false;  // the voters, or other peers that must be reachable, have changed

  std::optional<SnapshotFetch> fetch;
  std::optional<SnapshotOffer> install;  // then SnapshotInstalled

  std::optional<RoleChange> role;
  const char* step_down_reason = nullptr;  // set if the leader steps down on its own (S20)
  bool ready = false;                      // leader: an entry of its own term has been applied (S2)

  // Entries that must exist could not be read. The node must stop.
  absl::Status fatal;

  Instant next_timer;  // TimerFired is due then, not before
};

}  // namespace barnabas::raft
