// Stores how far a log is compacted, in the name of an empty file:
// "compacted-to.<offset>.<CRC-32C of the offset's digits>". A rename cannot be torn.
//
// A mark that is lost or too low only costs a pass. One that is too high would let compaction
// remove a tombstone and keep the records that it deletes. So a mark is durably removed before
// anything below it changes (S98).

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "storage/log/state/log_files.h"

namespace barnabas::storage {

inline constexpr std::string_view kCompactionMarkPrefix = "compacted-to.";

class CompactionMark {
 public:
  explicit CompactionMark(LogFiles& files) : files_(files) {}

  // Of the marks `names`, keeps the highest sound one that is at most `limit`. Returns its offset,
  // or 0. Waits for the disk if it removes another.
  absl::StatusOr<Offset> recover(const std::vector<std::string>& names, Offset limit);
  // Does not sync. On a full disk the mark stays as it is.
  absl::Status store(Offset to);
  // Afterwards no crash can bring back a mark above `offset`. Waits for the disk if there was one.
  absl::Status revoke_above(Offset offset);

 private:
  std::string path_of(Offset to) const;

  LogFiles& files_;
  Offset stored_{0};  // 0: there is no mark
};

}  // namespace barnabas::storage
