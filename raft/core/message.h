// What voters say to each other, as plain values. The core knows nothing of protobuf: wire.h
// converts at the edge.
//
// Every message carries the term of its sender and who exactly is meant: a voter is (node id,
// directory id), so a node that came back with an empty disk is somebody else (P16). `boot` counts
// the starts of the sender's process: answers of an earlier start prove nothing about the present
// one (F12).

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
  kDecision,       // the state machine's (S1)
  kBlank,          // a leader's first; no payload
  kConfiguration,  // who votes from here on; the state machine sees a blank one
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

// Whom a voter has let vote. Durable before it acknowledges the entry that brought the newest, so
// that it knows of that configuration also when the entry is lost with a torn tail (S6).
struct RememberedVoters {
  EntryId newest;  // the entry of the newest; 0: none but the founding one
  // By that one, and by the one before while it may not be committed; of a node that abstains, by
  // every one that its log has had since it was whole.
  Configuration voters;
  friend bool operator==(const RememberedVoters&, const RememberedVoters&) = default;
};

// "Would you vote for me in `campaign`?" Binds nobody and changes nothing durable (I18).
struct PreVoteRequest {
  Term campaign;
  EntryId last;
};
struct PreVoteReply {
  Term campaign;  // the question that this answers
  bool granted = false;
  bool conditional = false;  // see VoteReply
  RememberedVoters remembered = {};
};

struct VoteRequest {  // for the message's term
  EntryId last;
  bool transfer = false;  // the leader itself has asked for it: nobody needs to protect it
};
struct VoteReply {
  bool granted = false;
  // The voter may have lost a promised tail (S6): its vote counts only in a unanimous election, and
  // unanimous means those as well whom it remembers, if it is conditional.
  bool conditional = false;
  RememberedVoters remembered = {};
};

struct AppendRequest {
  EntryId previous;
  LogIndex commit;
  std::vector<Entry> entries;  // contiguous behind `previous`
  // The receiver's start of which the leader knew when it said so: what was acknowledged before
  // that one counts for nothing that is committed later. 0: none, or `commit` is not all.
  uint64_t receiver_boot = 0;
};
struct AppendReply {
  bool accepted = false;
  LogIndex match;    // accepted: identical to the leader's log and on this voter's disk up to here
  LogIndex refused;  // otherwise: the previous.index that did not match ...
  EntryId hint;      // ... and the last entry of this log that could
};

struct Heartbeat {
  LogIndex commit;             // never above what the receiver has acknowledged to this leader
  uint64_t round = 0;          // 0: only news of `commit`, not to be answered
  uint64_t receiver_boot = 0;  // as in AppendRequest
};
struct HeartbeatReply {
  uint64_t round = 0;
  LogIndex match;  // as in AppendReply
};

// The entries you need are gone; here is what they led to. The bytes are fetched by position, apart
// from the core (snapshot_transfer.h).
struct SnapshotOffer {
  EntryId last;  // the last entry that the snapshot covers
  uint64_t size = 0;
  uint32_t checksum = 0;
  ConfigurationAt configuration = {};  // that held there; no voters: the founding one
};

// "You have all that I have. Take over": the receiver campaigns at once.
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
