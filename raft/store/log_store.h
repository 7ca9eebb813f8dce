// The Raft log on disk: entries as v2 batches (entry_codec.h) in a storage::Log. One sync is in
// flight at a time, and the entries that it covers are a round. Later appends form the next round.
//
// The log bypasses the journal (S24): it has only one file to sync. Each entry records the last
// round known to be synced (S6). The caller saves the newest, round(), in the vote file.
//
// Single-threaded, on `loop`. kResourceExhausted: the disk is full, and nothing of the failed call
// was kept. After any other error the disk's contents are unknown, and the node must stop (P13).

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/executor.h"
#include "raft/core/log_view.h"
#include "raft/store/entry_codec.h"
#include "raft/store/log_scan.h"
#include "storage/disk/disk.h"
#include "storage/log/log.h"

namespace barnabas::raft {

class LogStore final : public EntrySource {
 public:
  // Truncates the log to the end that scan_log() found, and waits for the disk. kDataLoss: the disk
  // returned different data than during the scan; the log may have been truncated anyway.
  static absl::StatusOr<std::unique_ptr<LogStore>> open(storage::Disk& disk, Executor& loop,
                                                        const std::string& directory, LogScan scan,
                                                        int64_t segment_bytes);
  ~LogStore();

  // The log that open() found. All of it is durable.
  const LogShape& shape() const { return shape_; }
  // The configuration entries that open() found.
  const std::vector<ConfigurationAt>& configurations() const { return configurations_; }

  LogIndex last_index() const { return LogIndex{log_->end().value() - 1}; }
  const SyncedRound& round() const { return round_; }
  uint64_t size_bytes() const { return log_->size_bytes(); }

  // `entries` must continue the log. `previous_term` is the term of the entry before them.
  absl::Status append(absl::Span<const Entry> entries, Term previous_term);

  // The caller must first lower the vote file's last round to end at or below keep + 1. Waits for
  // the disk if durable entries are removed (rare: a deposed leader's tail), so that a crash cannot
  // mix the old entries with their replacements.
  absl::Status truncate_above(LogIndex keep);
  absl::Status restart_behind(const EntryId& base);  // waits for the disk
  // Deletes whole segments below `index` and waits for each (rare: after a snapshot). Returns the
  // index of the first remaining entry.
  absl::StatusOr<LogIndex> drop_below(LogIndex index);

  // True if the log has changed since the last sync began.
  bool dirty() const { return dirty_; }
  bool syncing() const { return syncing_; }
  // One round: everything appended so far. `done` comes on the loop, with the last entry covered.
  using Synced = absl::AnyInvocable<void(absl::Status, EntryId last)>;
  void sync(EntryId last, Synced done);

  absl::StatusOr<std::vector<Entry>> read(LogIndex from, LogIndex below,
                                          size_t max_bytes) const override;

  absl::Status close() { return log_->close(); }

 private:
  LogStore(storage::Disk& disk, Executor& loop, std::unique_ptr<storage::Log> log, LogShape shape);
  absl::Status flush_and_wait();
  void reset_round(LogIndex end);
  SyncedRound take_round(LogIndex end);

  storage::Disk& disk_;
  Executor& loop_;
  std::unique_ptr<storage::Log> log_;
  LogShape shape_;
  std::vector<ConfigurationAt> configurations_;
  SyncedRound round_;  // the last one that is known to be synced
  // Entries that no completed round covers, in order.
  std::deque<std::pair<EntryId, uint32_t>> unsynced_;
  bool dirty_ = false;
  bool syncing_ = false;
  Offset reported_end_;  // a sync() has reported everything below this as durable
  // Lets completions detect that the store has been destroyed.
  std::shared_ptr<LogStore*> self_ = std::make_shared<LogStore*>(this);
};

}  // namespace barnabas::raft
