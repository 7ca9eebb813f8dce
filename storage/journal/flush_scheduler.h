// One per disk: gathers everything appended since the last round and makes it durable in one
// round. A log that becomes dirty while a round is out is part of the next one, so under load the
// rounds grow by themselves and there is no linger.
//
//   idle --dirty()--> collecting --begin_flush() of each dirty client--> syncing
//     ^---- nothing dirty -----------------------------------------------/ flushed() of each
//
// What is small goes into the journal, if there is one: one write and one sync for all of it
// (journal/journal.h). Everything else is synced where it lies, and with each round a few of the
// logs whose old records only the journal has.
//
// A round is bounded by kSyncsPerRound. Clients beyond that wait in a backlog, of which each later
// round takes as much again, so a burst over many logs delays a busy log by one round only.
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

struct FlushTicket {
  uint64_t incarnation = 0;       // of the log object and its directory
  uint64_t generation = 0;        // bumped by every truncation
  Offset end;                     // everything below becomes durable with this round
  bool journaled = false;         // in the journal, not in the log's own files
  std::optional<BatchLink> last;  // the batch below `end`, if known
};

struct FlushWork {
  SyncSet set;
  FlushTicket ticket;
  uint64_t bytes = 0;  // how much becomes durable with it; for metrics only
  // Instead of `set` if the ticket says so. Else, without batches: what the journal has of the log
  // is void.
  std::optional<JournalEntry> journal;
  // The log's file, when much of it is in the journal only: to be written back, without waiting.
  FilePtr write_back;
  // On disk, and not needed in memory.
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
  // nullopt: nothing to do after all. `journal_room`: so many bytes may go into the journal.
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
  // When its loops have stopped, or on the only one. No client is called afterwards.
  ~FlushScheduler();
  FlushScheduler(const FlushScheduler&) = delete;
  FlushScheduler& operator=(const FlushScheduler&) = delete;

  // The disk can write for these loops without making them wait (storage/disk/write_ring.h). A
  // round that one of them asks for begins there, and stays if the journal is all it needs. Before
  // anything is dirty.
  void serve(std::vector<Executor*> loops);
  // Once, soon. `maker`: where its files are made, which takes its time. Thread-safe.
  void use(std::unique_ptr<Journal> journal, Executor& maker);

  // Thread-safe; costs one atomic operation when the client is dirty already. Never calls back
  // from inside. The scheduler keeps the client alive while it is dirty or in a round.
  void dirty(const std::shared_ptr<FlushClient>& client);

  // How long the oldest appended but unflushed bytes have been waiting (S20); zero when clean.
  // Thread-safe: answers also while the loop hangs in fsync.
  Duration oldest_wait(Instant now) const;
  // After a failed sync: the disk is finished, every later round fails at once with this status.
  absl::Status failed() const;
  // Thread-safe.
  const FlushStatistics& statistics() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace barnabas::storage
