// A voter's files, and their recovery at startup:
//
//   vote            vote_file.h
//   log/            log_store.h
//   snapshots/      snapshot_store.h
//
// Recovery also brings the state machine's own store within the log's bounds (S4).

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>

#include "raft/core/core.h"
#include "raft/node/node.h"
#include "raft/store/log_store.h"
#include "raft/store/snapshot_store.h"
#include "raft/store/vote_file.h"

namespace barnabas::raft {

// Stored as the vote file's last round while a snapshot that ends with `last` replaces the log.
// After a crash in between, the next start discards the old log and completes the installation.
inline SyncedRound install_marker(LogIndex last) { return {last.next(), LogIndex{0}, 0}; }
inline bool is_install_marker(const SyncedRound& round) { return round.begin > round.end; }

struct NodeStorage {
  // Set if the applied state is lost, along with every snapshot that the log continues from. The
  // node neither votes nor acknowledges until a peer has sent a snapshot that reaches this index.
  // The log and vote are intact, so the next recover_storage() finds it and starts normally.
  std::optional<LogIndex> wanted;
  std::string why_wanted;
  std::unique_ptr<VoteFile> votes;
  VoteRecord record;  // as it is on disk
  std::unique_ptr<LogStore> log;
  std::unique_ptr<SnapshotStore> snapshots;
  Recovered recovered;
};

// Blocks on the disk. Lost state is kDataLoss if there are no other voters to fetch it from. On
// return the new start count is durable, and so is the abstaining flag if a possibly acknowledged
// tail was truncated (S6).
absl::StatusOr<NodeStorage> recover_storage(const Options& options, storage::Disk& disk,
                                            Executor& loop, StateMachine& machine);

}  // namespace barnabas::raft
