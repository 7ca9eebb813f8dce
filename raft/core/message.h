// Raft messages as plain values. The core does not use protobuf; wire.h converts.
//
// Every message carries the sender's term and the exact receiver. A voter is (node id, directory
// id), so a node that returns with an empty disk is a different voter (P16). `boot` is the sender's
// start count: a response from before a restart proves nothing about the current process (F12).

#pragma once

#include <compare>
#include <cstdint>
#include <variant>
#include <vector>

#include "common/buffer.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "raft/core/configuration.h"

namespace barnabas::raft {

// Names one entry: equal ids mean equal entries and equal logs below them (log matching).
struct EntryId {
  LogIndex index;
  Term term;
  friend auto operator<=>(const EntryId&, const EntryId&) = default;
};

enum class EntryKind {
  kDecision,       // a state machine command (S1)
  kBlank,          // the no-op that starts a leader's term; no payload
  kConfiguration,  // a new set of voters; the state machine sees a blank entry
};

// The payload is shared, never copied, on its way to log and peers.
struct Entry {
  LogIndex index;
  Term term;
  Buffer payload;
  bool configures = false;
  EntryKind kind() const {
    if (configures) return EntryKind::kConfiguration;
    return payload.empty() ? EntryKind::kBlank : EntryKind::kDecision;
  }
  EntryId id() const { return {index, term}; }
};

// The voters of a node's recent configurations. Durable before the node acknowledges the newest
// configuration entry, so that it still knows them if that entry is lost with a torn tail (S6).
struct RememberedVoters {
  EntryId newest;  // the newest configuration entry; 0: only the founding configuration
  // The voters of `newest`, plus the previous voters while `newest` may be uncommitted. An
  // abstaining node adds those of every configuration in its log since it began to abstain.
  Configuration voters;
  friend bool operator==(const RememberedVoters&, const RememberedVoters&) = default;
};

// Asks if the receiver would vote in term `campaign`. Not binding; changes no durable state (I18).
struct PreVoteRequest {
  Term campaign;
  EntryId last;
};
struct PreVoteReply {
  Term campaign;  // copied from the request
  bool granted = false;
  bool conditional = false;  // see VoteReply
  RememberedVoters remembered = {};
};

struct VoteRequest {  // for the message's term
  EntryId last;
  bool transfer = false;  // leadership transfer: voters may grant it despite a live leader
};
struct VoteReply {
  bool granted = false;
  // The voter may have lost acknowledged entries (S6). Its vote counts only in a unanimous
  // election, which must then also include the voters in `remembered`.
  bool conditional = false;
  RememberedVoters remembered = {};
};

struct AppendRequest {
  EntryId previous;
  LogIndex commit;
  std::vector<Entry> entries;  // contiguous after `previous`
  // The receiver's start count as the leader knows it. Later commits ignore acknowledgements from
  // earlier starts. 0: unknown, or `commit` is below the leader's commit index.
  uint64_t receiver_boot = 0;
};
struct AppendReply {
  bool accepted = false;
  LogIndex match;    // accepted: identical to the leader's log and on this voter's disk up to here
  LogIndex refused;  // otherwise: the previous.index that did not match ...
  EntryId hint;      // ... and the follower's last entry that could match
};

struct Heartbeat {
  LogIndex commit;             // never above what the receiver has acknowledged to this leader
  uint64_t round = 0;          // 0: only updates `commit` and gets no response
  uint64_t receiver_boot = 0;  // as in AppendRequest
};
struct HeartbeatReply {
  uint64_t round = 0;
  LogIndex match;  // as in AppendReply
};

// Starts InstallSnapshot: the entries that the follower needs have been compacted. The follower
// fetches the bytes by position, outside the core (snapshot_receiver.h).
struct SnapshotOffer {
  EntryId last;  // the last entry that the snapshot covers
  uint64_t size = 0;
  uint32_t checksum = 0;
  ConfigurationAt configuration = {};  // as of `last`; no voters: the founding one
};

// Leadership transfer: the receiver's log is up to date, and it starts an election at once.
struct TimeoutNow {};

using Body = std::variant<PreVoteRequest, PreVoteReply, VoteRequest, VoteReply, AppendRequest,
                          AppendReply, Heartbeat, HeartbeatReply, SnapshotOffer, TimeoutNow>;

struct Message {
  VoterId from;
  VoterId to;
  Term term;
  uint64_t boot = 0;
  Body body;
};

}  // namespace barnabas::raft
