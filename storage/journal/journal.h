// The journal of one disk: makes small appends to many logs durable with one write and one sync,
// instead of one sync per log. The logs' own files are synced later, a few at a time. After a
// crash, recovery replays the journal into them (replay.h).
//
//   file A   | round 0 | round 1 | ... | full, or old: its logs are synced, a few with each round
//   file B   | round 0 | ...             takes the new rounds meanwhile
//
// A sync is cheapest when it only overwrites, so both files are filled with zeros before use. Once
// all its logs are synced, a file is reused under a new name. Each round contains that name, so
// rounds left from an earlier use are never mistaken for a continuation (S22).
//
// Those rounds may hold records that their logs have deleted since. Under load, new rounds
// overwrite them. Otherwise the file is filled with zeros again, so no record stays beyond
// kJournalAges.
//
// Only the thread that runs the flush scheduler's current round may use the journal. While the
// journal has no usable file, the logs are synced directly.

#pragma once

#include <absl/container/flat_hash_map.h>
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
#include "common/invariant.h"
#include "common/random.h"
#include "storage/disk/disk.h"
#include "storage/journal/entry.h"
#include "storage/journal/round.h"

namespace barnabas::storage {

class FlushClient;

struct JournalOptions {
  std::string directory;
  // Size of each of the two files. Rounded down to whole blocks; at least 256 KiB.
  uint64_t file_bytes = uint64_t{16} << 20;
  // After this time a file's logs are synced even if it is not full, so that recovery points
  // advance and little is left to replay after a crash.
  Duration age{std::chrono::seconds(30)};
  // Named limit: a file counts as full with this many logs, as each unsynced log holds a file open.
  size_t max_logs = 4096;
};

// Named limit, in multiples of JournalOptions::age: how long a record can stay in the journal.
inline constexpr int kJournalAges = 4;

class Journal {
 public:
  // Preserves existing journal files.
  static absl::StatusOr<std::unique_ptr<Journal>> open(Disk& disk, Random& random,
                                                       JournalOptions options);

  // wanted() returns a file that the journal needs created or cleared, if any. The caller does that
  // with make(), on a thread that may block, and passes the result to add().
  struct NewFile {
    std::string path;
    uint64_t bytes = 0;  // to fill with zeros
  };
  std::optional<NewFile> wanted(Instant now);
  // Fills the file with zeros and waits for the disk. Thread-safe.
  static absl::StatusOr<FilePtr> make(Disk& disk, const NewFile& wanted);
  void add(const NewFile& wanted, absl::StatusOr<FilePtr> made, Instant now);

  // The bytes of batches that the next round may hold. 0: the journal has no room at present.
  size_t room(Instant now);
  // Encodes a round, which is durable once the result is written. `logs` own the entries.
  BlockWrite write(absl::Span<const JournalEntry> entries,
                   const std::vector<std::shared_ptr<FlushClient>>& logs);
  // Adds the directory to `set` if a file has an unsynced name. Call synced() after the sync.
  void add_names(SyncSet& set);
  void synced();
  // Whether a file cannot be cleared until that sync, which then needs a round even without
  // appends.
  bool waits_for_name() const;

  // The logs of the old file that this round must sync, so that the file can be reused in time.
  std::vector<std::shared_ptr<FlushClient>> due(Instant now, size_t at_most = SIZE_MAX) const;
  bool is_done() const { return !old_.has_value() || old_->logs.empty(); }
  // Reports that everything `log` had at its last begin_flush() is durable in its own files.
  void log_synced(const FlushClient* log);
  // Frees the old file once all its logs are synced. Call only between rounds: a failed rename
  // disables the journal, even for entries that were already collected. room() also calls this.
  void reuse();

  // The delay after which the scheduler must check the journal again, even without appends.
  // nullopt: no file holds a record.
  std::optional<Duration> next_check() const;

  // Call after each step. Returns the first invariant that did not hold, or nullptr. The round must
  // then fail: a record that the journal acknowledged might not be found again (S22).
  const char* check_invariants();

 private:
  // Rounds of a file's earlier uses. Only zeros follow `end`, and no round is older than `since`.
  struct Leftovers {
    uint64_t end = 0;
    Instant since{};
  };
  struct File {
    JournalUse use;
    FilePtr file;
    Instant begun;
    JournalEnd before;
    Leftovers leftovers;
    uint64_t position = 0;
    uint32_t rounds = 0;
    std::vector<std::shared_ptr<FlushClient>> logs{};  // with entries in this file
  };

  Journal(Disk& disk, Random& random, JournalOptions options, uint64_t next_number);
  std::string path(const JournalUse& use) const;
  void set_old(Instant since);
  void begin_file(Instant now);
  bool has_room_for_a_round() const;
  void add_spare(const std::string& name, FilePtr file, Leftovers leftovers);
  void recycle();
  void disable(const absl::Status& why);

  Disk& disk_;
  const JournalOptions options_;
  const size_t round_bytes_;                                // the most that one round holds
  absl::flat_hash_set<const FlushClient*> in_current_;      // current_->logs as a set
  absl::flat_hash_map<const FlushClient*, size_t> in_old_;  // positions in old_->logs
  const std::unique_ptr<Random> random_;
  uint64_t next_number_;
  JournalEnd end_;  // of the most recently finished file
  std::optional<File> current_;
  std::optional<File> old_;
  Instant old_since_;
  size_t old_logs_ = 0;  // size of old_->logs at old_since_
  // A free file under a new name. The name must be durable before the file is written to.
  struct Spare {
    JournalUse use;
    FilePtr file;
    Leftovers leftovers;
    enum { kNamed, kInFlight, kReady } name = kNamed;
  };
  std::vector<Spare> spares_;
  Invariants invariants_;
  bool making_ = false;
  Instant not_before_;  // when to retry creating a file after the disk was full
  bool is_disabled_ = false;
};

}  // namespace barnabas::storage
