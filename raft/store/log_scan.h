// Scans the files of a Raft log, before recovery changes them, to find its valid end (S6, P18).
//
// The log is valid up to the first batch with a wrong checksum, a gap or a wrong previous term.
// Every entry names a round that was durable when the entry was written. The readable entries
// before and after the break therefore distinguish a torn tail from damage to synced entries.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "raft/core/log_view.h"
#include "raft/store/entry_codec.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

struct LogScan {
  // If there are no entries, the file names give the log's position, and base.term is unknown.
  bool empty = true;
  EntryId base;     // the entry before the first
  LogIndex end{1};  // one past the last valid entry
  std::vector<TermStart> terms;
  std::vector<ConfigurationAt> configurations;  // of the entries that are there
  LogIndex proven_end{1};                       // all entries below were durable at some point
  bool bytes_behind_end = false;                // a torn tail, possibly acknowledged
  std::string broken;                           // the defect at `end`; empty: none
};

// `claimed`: the last synced round according to the vote file. kDataLoss: entries that were durable
// are gone, and the node must not vote.
absl::StatusOr<LogScan> scan_log(storage::Disk& disk, const std::string& directory,
                                 const SyncedRound& claimed);

}  // namespace barnabas::raft
