// Group commit, one scheduler per disk: each flush round makes all appends since the last round
// durable. A log that becomes dirty during a round joins the next one, so rounds grow under load
// without any linger time.
//
//   idle --dirty()--> collecting --begin_flush() of each dirty client--> syncing
//     ^---- nothing dirty -----------------------------------------------/ flushed() of each
//
// Small appends share one write and one sync of the journal, if there is one (journal/journal.h).
// Other appends are synced in their own files. Each round also syncs a few logs whose older records
// are durable only in the journal.
//
// A round is bounded by kSyncsPerRound, and by its room in the journal. Further clients wait in a
// backlog. Each later round adds as many syncs for them and leaves them half of its room, so a
// burst over many logs delays a busy log by one round only.
//
// A completion carries (log incarnation, truncation generation, end) as they were when the round
// began (S17): the client drops it if the generation has moved.

#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "common/executor.h"
#include "common/ids.h"
#include "common/metrics/histogram.h"
#include "storage/disk/disk.h"
#include "storage/journal/entry.h"

namespace barnabas::storage {

class Journal;

inline constexpr size_t kSyncsPerRound = 512;  // files and directories
// Named limit: larger flushes bypass the journal, so their data is written only once.
inline constexpr size_t kMaxJournaledBytes = size_t{32} << 10;

struct FlushTicket {
  uint64_t incarnation = 0;       // of the log object and its directory
  uint64_t generation = 0;        // bumped by every truncation
  Offset end;                     // everything below becomes durable with this round
  bool journaled = false;         // in the journal, not in the log's own files
  std::optional<BatchLink> last;  // the batch that ends at `end`, if known
};

struct FlushWork {
  SyncSet set;
  FlushTicket ticket;
  uint64_t bytes = 0;  // bytes that become durable; for metrics only
  // With ticket.journaled, this entry is written instead of syncing `set`. Otherwise it has no
  // batches, and only cancels the log's journaled batches from its offset on.
  std::optional<JournalEntry> journal;
  // The log's file, if much of it is durable only in the journal: start writeback, without waiting.
  FilePtr write_back;
  // A range that is already on disk and can be evicted from the page cache.
  struct Pages {
    FilePtr file;  // nullptr: none
    uint64_t from = 0;
    uint64_t to = 0;
  } unread;
};

struct FlushStatistics {
  Histogram sync;  // microseconds that a round's sync took
  Histogram clients{kAmountBounds};
  Histogram bytes{kSizeBounds};
  Count failures;
};

// Usually a partition. One call arrives at a time, on the scheduler's loop or one that it serves;
// the client takes its own lock. A client belongs to one scheduler for all its life.
class FlushClient {
 public:
  virtual ~FlushClient() = default;
  // nullopt: nothing to flush. `journal_room`: the bytes that the client may put into the journal.
  virtual std::optional<FlushWork> begin_flush(size_t journal_room) = 0;
  virtual void flushed(const FlushTicket& ticket, const absl::Status& status) = 0;

 private:
  friend class FlushScheduler;
  std::atomic<bool> queued_ = false;  // waits for the next round
};

class FlushScheduler {
 public:
  // `loop` should be the disk's own thread, where PosixDisk syncs inline.
  FlushScheduler(Disk& disk, Executor& loop);
  // Destroy after its loops have stopped, or on the only loop. No client is called afterwards.
  ~FlushScheduler();
  FlushScheduler(const FlushScheduler&) = delete;
  FlushScheduler& operator=(const FlushScheduler&) = delete;

  // Registers loops that can write without blocking (storage/disk/write_ring.h). A round requested
  // on such a loop begins there, and stays there if it only writes the journal. Call before any
  // client is dirty.
  void serve(std::vector<Executor*> loops);
  // Call once, early. `maker` creates the journal's files, which is slow. Thread-safe.
  void use(std::unique_ptr<Journal> journal, Executor& maker);

  // Thread-safe; costs one atomic operation if the client is already dirty. Never calls the client
  // synchronously. The scheduler keeps the client alive while it is dirty or in a round.
  void dirty(const std::shared_ptr<FlushClient>& client);

  // How long the oldest appended but unflushed bytes have been waiting (S20); zero when clean.
  // Thread-safe, and returns even while the loop hangs in fsync.
  Duration oldest_wait(Instant now) const;
  // The first sync error, if any. Every later round fails at once with this status.
  absl::Status failed() const;
  // Thread-safe.
  const FlushStatistics& statistics() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace barnabas::storage
