// The journal of one disk: small appends of many logs in one write and one sync, instead of a sync
// of each log's own file. What it holds is brought to the logs' files later, at leisure; after a
// crash by the next start (replay.h).
//
//   file A   | round 0 | round 1 | ... | full, or old: its logs are synced, a few with each round
//   file B   | round 0 | ...             which goes on meanwhile
//
// Overwriting costs a sync least. So both files are made whole before they are used, and one whose
// logs have all been synced is used again under another name, which stands in each round: so what
// is left of an earlier use is never taken for a continuation (S22).
//
// It belongs to whoever holds the flush scheduler's round. Where it has no file the logs are synced
// as if there were none.

#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/random.h"
#include "storage/disk/disk.h"
#include "storage/journal/entry.h"
#include "storage/journal/round.h"

namespace barnabas::storage {

class FlushClient;

struct JournalOptions {
  std::string directory;
  // Of each of two files: whole blocks, and 256 KiB if it is less.
  uint64_t file_bytes = uint64_t{16} << 20;
  // A file that is not full is brought to the logs after this time, so that little is left to be
  // done after a crash, and recovery points move on.
  Duration age{std::chrono::seconds(30)};
};

class Journal {
 public:
  // Named limit: from so many logs on a file counts as full. What is not synced keeps its file
  // open.
  static constexpr size_t kLogs = 1024;

  // Leaves alone what an earlier one has left there.
  static absl::StatusOr<std::unique_ptr<Journal>> open(Disk& disk, Random& random,
                                                       JournalOptions options);

  // A file that it could use, if any: to be made where that may take its time, and then given to
  // it.
  struct NewFile {
    std::string path;
    uint64_t bytes = 0;
  };
  std::optional<NewFile> wanted(Instant now);
  // Thread-safe. Writes it whole, and waits for the medium.
  static absl::StatusOr<FilePtr> make(Disk& disk, const NewFile& wanted);
  void add(const NewFile& wanted, absl::StatusOr<FilePtr> made, Instant now);

  // So many bytes of batches the next round may hold. 0: none at present.
  size_t room(Instant now);
  // A round, which counts once this is on disk. `logs`: whose entries these are.
  BlockWrite write(absl::Span<const JournalEntry> entries,
                   const std::vector<std::shared_ptr<FlushClient>>& logs);
  // Adds what has a new name to a round of syncs; then synced().
  void add_names(SyncSet& set);
  void synced();

  // Of the logs in the file that is to be used again, those that are to be synced with this round.
  std::vector<std::shared_ptr<FlushClient>> due(Instant now) const;
  bool is_done() const { return !old_.has_value() || old_->logs.empty(); }
  // All that this log had when it was asked last is on disk in its own files.
  void settled(const FlushClient* log);
  // Once all are, its file is free. Between two rounds: where it cannot be renamed there is no file
  // any more, also for what has been collected. room() does it, too.
  void reuse();

  // To be looked at again after this time, though nobody writes.
  Duration next_look() const { return is_done() ? options_.age : options_.age / 60; }
  // Is there anything that a start would read?
  bool holds_rounds() const { return old_.has_value() || (current_ && current_->rounds > 0); }

 private:
  struct File {
    JournalUse use;
    FilePtr file;
    Instant begun;
    JournalEnd before;
    uint64_t position = 0;
    uint32_t rounds = 0;
    std::vector<std::shared_ptr<FlushClient>> logs{};  // that have something in it, as they came
  };

  Journal(Disk& disk, Random& random, JournalOptions options, uint64_t next_number);
  std::string path(const JournalUse& use) const;
  void set_old(Instant since);
  void begin_file(Instant now);
  void add_spare(const std::string& name, FilePtr file);
  void recycle();
  void give_up(const absl::Status& why);

  Disk& disk_;
  const JournalOptions options_;
  const size_t round_bytes_;                            // the most that one round holds
  absl::flat_hash_set<const FlushClient*> in_current_;  // the same as its logs
  const std::unique_ptr<Random> random_;
  uint64_t next_number_;
  JournalEnd end_;  // of the file that was written last, and is not any more
  std::optional<File> current_;
  std::optional<File> old_;
  Instant old_since_;
  size_t old_logs_ = 0;  // that it had then
  // Free, under a new name; that is on disk before the file is written to.
  struct Spare {
    JournalUse use;
    FilePtr file;
    enum { kNamed, kInFlight, kReady } name = kNamed;
  };
  std::vector<Spare> spares_;
  bool making_ = false;
  Instant not_before_;  // there was no space for another file
  bool given_up_ = false;
};

}  // namespace barnabas::storage
