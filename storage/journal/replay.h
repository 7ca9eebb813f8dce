// What a start makes of the journals that the last run has left (S22, S23): for each log the
// batches that were acknowledged from there, to be put behind what its own files hold.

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

// Of one log. In order of offsets, with gaps where it was synced by itself.
class JournaledTail {
 public:
  struct Piece {
    Offset first;
    BatchLink before;
    Buffer batches;
  };
  // What was written later replaces what was there from the same offset on.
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

// kDataLoss: a round before the last one does not hold together, so that nobody knows what is
// missing. kFailedPrecondition: there is one that another version has written.
// With `damaged_files`, such a round is skipped and its file is added there. Replay checks each
// batch against its predecessor, so the later rounds are still safe to use.
absl::StatusOr<JournaledTails> read_journals(Disk& disk, const std::string& directory,
                                             std::set<std::string>* damaged_files = nullptr);
// Once all that they hold is on disk in the logs. Durable before it returns.
absl::Status remove_journals(Disk& disk, const std::string& directory);

// What there is of a log that cannot be opened now, in a file of its own until it can. Durable
// before it returns.
absl::Status keep_tail(Disk& disk, const std::string& path, const LogName& log,
                       const JournaledTail& tail);
absl::StatusOr<JournaledTail> read_kept_tail(Disk& disk, const std::string& path);

}  // namespace barnabas::storage
