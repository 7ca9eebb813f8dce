// The `.txnindex` files of a SegmentedLog.

#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segmented_log.h"

namespace barnabas::storage {

absl::Status SegmentedLog::write_txn_index(Offset base, std::string_view bytes) {
  RETURN_IF_ERROR(usable());
  if (bytes.empty()) return remove_txn_index(base);
  RETURN_IF_ERROR(write_side_file(offset_path(directory(), base, kTxnIndexSuffix), bytes));
  txn_indexes_.insert(base);
  return absl::OkStatus();
}

absl::StatusOr<std::string> SegmentedLog::read_txn_index(Offset base) const {
  return read_file(disk_, offset_path(directory(), base, kTxnIndexSuffix));
}

absl::Status SegmentedLog::remove_txn_index(Offset base) {
  if (!txn_indexes_.contains(base)) return absl::OkStatus();
  absl::Status removed = disk_.unlink(offset_path(directory(), base, kTxnIndexSuffix));
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  txn_indexes_.erase(base);
  directory_dirty_ = true;
  return absl::OkStatus();
}

}  // namespace barnabas::storage
