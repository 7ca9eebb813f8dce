// Converts between plain structs and wire frames (proto/raft.proto). Callers see no protobuf.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "raft/core/message.h"
#include "raft/formation/acquaintances.h"
#include "raft/formation/formation_message.h"

namespace barnabas::raft {

// Sent to all peers by a node that has neither applied state nor a snapshot that its log continues
// from. Any member's snapshot will do, because only committed entries are applied.
struct StateWanted {
  LogIndex at_least;  // where that log begins
};
struct StateFound {
  SnapshotOffer snapshot;
};

// Snapshot bytes are fetched by position, outside the core.
struct SnapshotChunkRequest {
  EntryId last;
  uint64_t position = 0;
};
struct SnapshotChunk {
  EntryId last;
  uint64_t position = 0;
  Buffer bytes;
  bool gone = false;
};

using TransferBody = std::variant<SnapshotChunkRequest, SnapshotChunk, StateWanted, StateFound>;

// The header of every frame.
struct FrameHead {
  std::string cluster_id;  // empty before formation
  VoterId from;
  VoterId to;
  Term term;
  uint64_t boot = 0;
  uint64_t request_id = 0;
  uint64_t session = 0;
};

// Bytes for the receiver's state machine (Node::send_note).
struct Note {
  std::string bytes;
};

// monostate: a message type unknown to this version.
using FrameBody =
    std::variant<std::monostate, Body, TransferBody, FormationBody, Recollection, Note>;

struct Frame {
  FrameHead head;
  FrameBody body;
  std::vector<Acquaintance> acquaintances;
};

std::string encode(const FrameHead& head, const Body& body,
                   const std::vector<Acquaintance>& acquaintances = {});
std::string encode(const FrameHead& head, const TransferBody& body);
std::string encode(const FrameHead& head, const FormationBody& body);
std::string encode(const FrameHead& head, const Recollection& remembered);
std::string encode(const FrameHead& head, const Note& note);

// INVALID_ARGUMENT for bytes that are not a frame, and for impossible values: negative indexes,
// non-contiguous entries, directory ids of the wrong length.
absl::StatusOr<Frame> decode(std::string_view bytes);

// The payload size of a message, which decides its channel.
size_t payload_bytes(const Body& body);

}  // namespace barnabas::raft
