// The files beside a log's segments. The next flush round syncs what these classes write.

#pragma once

#include <atomic>
#include <set>
#include <utility>

#include "storage/log/state/log_files.h"

namespace barnabas::storage {

// The leader epochs and their `leader-epoch-checkpoint`, which is written lazily (S25).
class EpochCheckpoint {
 public:
  // `checksums`: as in LogOptions.
  EpochCheckpoint(LogFiles& files, bool checksums) : files_(files), checksums_(checksums) {}
  // The arguments are as in RecoveredLog. `stale`: the file may differ from `cache`.
  void recovered(EpochCache cache, std::string checksum, bool stale, bool owed);
  bool wants_checksums() const;
  const EpochCache& cache() const { return cache_; }

  void begin(LeaderEpoch epoch, Offset start);  // unless a later or equal epoch has begun
  void truncate_start(Offset start);
  // Drops the epochs from `end` on, and writes the file.
  absl::Status truncate_end(Offset end);
  // Call before the first batch of an append is written at `end`.
  void prepare_append(LeaderEpoch epoch, Offset end);
  absl::Status write_if_owed() { return owed_ ? write() : absl::OkStatus(); }
  absl::Status write_if_dirty() { return dirty_ ? write() : absl::OkStatus(); }
  // Also adds the checksum to an older log.
  absl::Status close() { return dirty_ || lacks_checksum() ? write() : absl::OkStatus(); }
  // Brings the file up to date. Adds its path to `damaged` if it fails its checksum.
  absl::Status restore(std::vector<std::string>& damaged);

 private:
  bool lacks_checksum() const { return wants_checksums() && checksum_.empty() && !cache_.empty(); }
  std::string path(std::string_view name) const;
  absl::Status write();
  absl::Status write_checksum(std::string_view checkpoint);

  LogFiles& files_;
  const bool checksums_;
  EpochCache cache_;
  bool dirty_ = false;
  bool owed_ = false;     // the file names truncated epochs: write it before appending
  std::string checksum_;  // name of the `.crc` file; empty: there is none
};

// Producer state, `%020d.snapshot`. The partition defines the content.
class SnapshotFiles {
 public:
  explicit SnapshotFiles(LogFiles& files) : files_(files) {}
  void recovered(std::vector<Offset> ascending) { offsets_ = std::move(ascending); }
  const std::vector<Offset>& offsets() const { return offsets_; }

  absl::Status write(Offset at, std::string_view bytes, Offset committed);
  absl::StatusOr<std::optional<std::pair<Offset, std::string>>> latest(Offset not_after) const;
  absl::Status drop_above(Offset offset);
  absl::Status drop_all();                                  // waits for the disk
  absl::StatusOr<std::vector<std::string>> drop_damaged();  // returns their paths

 private:
  std::string path(Offset at) const;

  LogFiles& files_;
  std::vector<Offset> offsets_;
};

// Aborted transactions, `%020d.txnindex`, by segment. The partition defines the content.
class TxnIndexFiles {
 public:
  explicit TxnIndexFiles(LogFiles& files) : files_(files) {}
  void recovered(const std::vector<Offset>& bases) { bases_.insert(bases.begin(), bases.end()); }
  std::vector<Offset> bases() const { return {bases_.begin(), bases_.end()}; }

  absl::Status write(Offset base, std::string_view bytes);  // no bytes: removes the file
  absl::StatusOr<std::string> read(Offset base, ColdBytes* cold = nullptr) const;
  absl::Status remove(Offset base);

 private:
  LogFiles& files_;
  std::set<Offset> bases_;
};

}  // namespace barnabas::storage
