// One voter's disk, as two images: written (visible to the process) and durable (survives a crash).
// Unsynced operations stay in order. A crash keeps a prefix of them, like recovery of a torn tail.

#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "common/random.h"
#include "raft/core/core.h"

namespace barnabas::raft::testing {

struct LogImage {
  EntryId base;
  std::vector<Entry> entries;
  LogIndex last_index() const { return advance(base.index, static_cast<int64_t>(entries.size())); }
  const Entry* at(LogIndex index) const;
  // True for entries in this image, and for those compacted into a snapshot.
  bool holds(const EntryId& id) const;
};

class TestDisk final : public EntrySource {
 public:
  // ---- The log ----
  void truncate_above(LogIndex keep);
  void append(const Entry& entry);
  struct Ticket {
    uint64_t operations = 0;
    EntryId last;
    uint64_t replaced = 0;
  };
  Ticket begin_sync() const;
  void complete_sync(const Ticket& ticket);
  bool dirty() const { return !unsynced_.empty(); }

  // ---- The vote file ----
  void write_hard_state(const HardState& state) { written_hard_ = state; }
  void complete_hard_state(const HardState& state) { durable_hard_ = state; }

  // ---- Snapshots: switched atomically, durable at once ----
  void install(const SnapshotOffer& snapshot);
  void take_snapshot(const SnapshotOffer& snapshot) { snapshot_ = snapshot; }
  void compact(const EntryId& base);
  const std::optional<SnapshotOffer>& snapshot() const { return snapshot_; }

  // Removes synced entries above `keep`, like a torn tail. Only while the node is down.
  void tear(LogIndex keep);

  // A power cut: keeps a random prefix of the unsynced operations.
  void crash(Random& random);

  const LogImage& written() const { return written_; }
  const LogImage& durable() const { return durable_; }
  const HardState& durable_hard_state() const { return durable_hard_; }
  LogShape shape() const;
  std::vector<ConfigurationAt> configurations() const;

  absl::StatusOr<std::vector<Entry>> read(LogIndex from, LogIndex below,
                                          size_t max_bytes) const override;

 private:
  struct Operation {
    std::optional<LogIndex> keep;  // a truncation
    Entry entry;
  };
  static void apply(const Operation& operation, LogImage& image);

  LogImage written_;
  LogImage durable_;
  std::deque<Operation> unsynced_;
  uint64_t completed_ = 0;  // operations that are durable
  uint64_t replaced_ = 0;   // counts installs and crashes, to invalidate earlier tickets
  HardState written_hard_;
  HardState durable_hard_;
  std::optional<SnapshotOffer> snapshot_;
};

}  // namespace barnabas::raft::testing
