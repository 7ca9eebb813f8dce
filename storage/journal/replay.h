// Reads the journal files of the previous run at startup (S22, S23). For each log, it collects the
// batches that were acknowledged from the journal, which recovery then appends to the segments.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/journal/entry.h"
#include "storage/journal/round.h"

namespace barnabas::storage {

// One log's journaled batches, in offset order, with gaps where the log was synced directly.
class JournaledTail {
 public:
  struct Piece {
    Offset first;
    BatchLink before;
    Buffer batches;
  };
  // A later entry replaces all earlier batches from its first offset on.
  void add(const JournalEntry& entry);
  void add(const JournaledTail& later);
  const std::vector<Piece>& pieces() const { return pieces_; }

 private:
  std::vector<Piece> pieces_;
};

using JournaledTails = std::map<LogName, JournaledTail>;

std::string journal_path(const std::string& directory, const JournalUse& use);
// In the order in which they were written.
absl::StatusOr<std::vector<JournalUse>> journal_files(Disk& disk, const std::string& directory);

// kDataLoss: a round before the last one is damaged, so it is unknown which records are missing.
// kFailedPrecondition: another version wrote one of the files.
// With `damaged_files`, such a round is skipped and its file is added there. Replay checks each
// batch against its predecessor, so the later rounds are still safe to use.
absl::StatusOr<JournaledTails> read_journals(Disk& disk, const std::string& directory,
                                             std::set<std::string>* damaged_files = nullptr);
// Call once all journaled batches are durable in the logs. Durable before it returns.
absl::Status remove_journals(Disk& disk, const std::string& directory);

// Saves the journaled batches of a log that cannot be opened yet to a separate file. Durable before
// it returns.
absl::Status keep_tail(Disk& disk, const std::string& path, const LogName& log,
                       const JournaledTail& tail);
absl::StatusOr<JournaledTail> read_kept_tail(Disk& disk, const std::string& path);

}  // namespace barnabas::storage
