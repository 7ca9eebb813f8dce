// The Disk of the daemons: plain files of the operating system.
//
// Writes and reads go through the page cache. Syncs run in order on one thread per disk: either the
// loop that the owner names (the FlushScheduler's, so that a round costs no thread hand-off), or
// this object's own thread. sync_and_wait() runs on the caller's thread, concurrently with them.
// On a slow disk the files and directories of one set are synced in parallel (overlap.h).
//
// P13: after one failed sync every later one fails with the same status, because the kernel has
// marked the pages that it could not write as clean and would report success for them.

#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "storage/disk/disk.h"
#include "storage/disk/write_ring.h"

namespace barnabas::storage {

class PosixDisk final : public Disk {
 public:
  PosixDisk();                              // syncs on a thread of its own
  explicit PosixDisk(Executor* sync_loop);  // syncs on that loop; inline if called from it
  ~PosixDisk() override;                    // waits for a sync that is under way
  // A write-only SyncSet requested on `loop` goes through `ring`. Call before the loop runs.
  void use(const Executor& loop, WriteRing& ring) { rings_.emplace_back(&loop, &ring); }

  absl::StatusOr<FilePtr> open(const std::string& path, OpenMode mode) override;
  bool is_name_cached(const std::string& path) override;
  absl::Status make_directories(const std::string& path) override;
  absl::Status rename(const std::string& from, const std::string& to) override;
  absl::Status unlink(const std::string& path) override;
  absl::Status remove_directory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> list(const std::string& directory) override;
  bool exists(const std::string& path) override;
  absl::StatusOr<WallTime> modified(const std::string& path) override;
  absl::StatusOr<Space> space(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<Lock>> lock(const std::string& path) override;
  void sync(SyncSet set, Executor& loop, SyncDone done) override;
  absl::Status sync_and_wait(const SyncSet& set) override;
  SyncActivity take_sync_activity() override;
  void overlap(size_t count, absl::FunctionRef<void(size_t)> call) override;
  absl::StatusOr<size_t> read_uncached(const std::string& path, uint64_t at,
                                       absl::Span<char> into) override;

 private:
  class Syncs;
  class SyncThread;

  void sync_on_sync_thread(SyncSet set, Executor& loop, SyncDone done);
  void write(WriteRing& ring, SyncSet set, Executor& loop, SyncDone done);

  Executor* const sync_loop_;
  const std::shared_ptr<Syncs> syncs_;
  std::unique_ptr<SyncThread> sync_thread_;
  std::vector<std::pair<const Executor*, WriteRing*>> rings_;
  struct RecentOpen {
    std::atomic<size_t> hash;  // of the path
    std::atomic<Instant> at;
  };
  std::array<RecentOpen, 4096> recent_opens_;
};

}  // namespace barnabas::storage
