// The disk interface. Reads and writes go through the page cache. Durability is reported later, by
// the completion of a sync.
//
// A crash may lose any write, creation, rename or unlink since the last completed sync of the file
// (for its bytes and size) or of its directory (for its entries). A failed sync proves nothing, and
// neither does any later sync of the same file, because the kernel has marked the pages clean. So
// after a failed sync the data directory must not be used any more.
// Daemons: PosixDisk. Simulator and tests: MemoryDisk, with a crash model.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/buffer.h"
#include "common/clock.h"
#include "common/executor.h"

namespace barnabas::storage {

// An open file. Positioned reads are thread-safe; writes and truncation need one caller at a time.
class File {
 public:
  virtual ~File() = default;
  // Bytes read: fewer than asked only at the end of the file.
  virtual absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const = 0;
  // Like read(), but does not wait for the disk: also stops at bytes that are not cached or cannot
  // be read.
  virtual size_t read_cached(uint64_t at, absl::Span<char> into) const = 0;
  // Waits until these bytes are in the page cache. Ignores errors, which the next read reports.
  virtual void load(uint64_t at, size_t size) const;
  // Calls `reads` with this file, as one operation. A disk that guards against hangs calls it on
  // another thread, and returns an error if it gives up first. So `reads` must own what it uses.
  using Reads = absl::AnyInvocable<void(const File&)>;
  virtual absl::Status run_reads(Reads reads) const {
    reads(*this);
    return absl::OkStatus();
  }
  // For sending without a copy. Pins between `least` and `most` cached bytes from `at` on, and
  // calls `check` with those very pages. It returns how many of the bytes to keep. The result may
  // be piped (buffer.h). Empty: nothing was kept or pinning is not possible, so use read().
  using PinnedCheck = absl::FunctionRef<size_t(std::string_view)>;
  virtual Buffer pin(uint64_t /*at*/, size_t /*least*/, size_t /*most*/,
                     PinnedCheck /*check*/) const {
    return {};
  }
  // Call before truncate(at) inside the file, if any process may have pinned bytes from `at` on. A
  // truncation would change them on their way to a client. Needs no free space, and may wait for
  // the disk. kResourceExhausted: the file is unchanged, and must not be truncated yet.
  virtual absl::Status detach_pinned(uint64_t /*at*/) { return absl::OkStatus(); }
  // Writes all pieces consecutively. After an error, the bytes from `at` on are undefined.
  virtual absl::Status write(uint64_t at, absl::Span<const std::string_view> pieces) = 0;
  virtual absl::Status truncate(uint64_t size) = 0;
  // A hint: start writing dirty pages to disk now, ahead of a sync.
  virtual void begin_write_back() const {}
  // A hint: these bytes will not be read soon and may be evicted. Dirty pages stay in memory.
  virtual void evict_from_page_cache(uint64_t /*from*/, uint64_t /*to*/) const {}
  // The size at open, updated by writes and truncations through this handle. Changes through
  // another handle are not seen.
  virtual uint64_t size() const = 0;
};
using FilePtr = std::shared_ptr<File>;

class Disk;

// A range that a non-blocking read did not find in the page cache.
struct ColdBytes {
  FilePtr file;
  uint64_t at = 0;
  size_t size = 0;
  // In place of `file`, for a file that the reader does not have open.
  Disk* disk = nullptr;
  std::string path{};

  bool missed() const { return file != nullptr || disk != nullptr; }
  // Loads the range and waits for the disk. Ignores errors, which the next read reports.
  void fetch() const;
};

// Decides whether a read that missed the page cache is worth another attempt without waiting.
class ColdLoads {
 public:
  // Since the read last reached a new file: a timestamp search may cross any number of segments.
  static constexpr size_t kMaxLoads = 4096;

  // Loads `cold` and waits for the disk. False, without loading: kMaxLoads is reached, or these
  // bytes were loaded before, so they are unreadable or were evicted again.
  bool load(const ColdBytes& cold);

 private:
  struct Range {
    std::weak_ptr<File> file;  // does not keep the descriptor open
    uint64_t at;
    size_t size;
  };
  std::vector<Range> loaded_;
  std::set<std::string> opened_;
};

// Avoids waiting for the disk under a lock. `read(cold)` takes the lock, and returns early on a
// page cache miss. The missing bytes are then loaded without the lock, and `read` starts again. If
// loading does not help, `read(nullptr)` waits under the lock, so that the request cannot starve.
template <class Read>
auto read_around_lock(Read read) {
  for (ColdLoads loads;;) {
    ColdBytes cold;
    auto got = read(&cold);
    if (!cold.missed()) return got;
    if (!loads.load(cold)) return read(nullptr);
  }
}

// kCreate: read-write, created if absent. kWriteThrough: the same, but a write bypasses the page
// cache and waits for the disk, so that the following sync has little to do. Such writes must be
// whole blocks of kBlockBytes.
enum class OpenMode { kRead, kReadWrite, kCreate, kWriteThrough };
inline constexpr uint64_t kBlockBytes = 4096;

// A write that bypasses the page cache, and is durable when its SyncSet completes.
struct BlockWrite {
  FilePtr file;  // kWriteThrough
  uint64_t at = 0;
  std::string bytes;  // whole blocks
};

struct SyncSet {
  std::vector<FilePtr> files;
  std::vector<std::string> directories;
  std::optional<BlockWrite> write = std::nullopt;
};

struct Space {
  uint64_t free_bytes = 0;
  uint64_t total_bytes = 0;
};

// A set is synced with one call for each file and directory. These count the calls.
struct SyncActivity {
  uint64_t completed = 0;               // since the start, by sync()
  uint64_t completed_waiting = 0;       // since the start, by sync_and_wait()
  Duration slowest = Duration::zero();  // since the last take_sync_activity()
};

class Lock {  // held until destroyed
 public:
  virtual ~Lock() = default;
};

// Paths are absolute or relative to the process; '/' separates. Status codes: kNotFound,
// kAlreadyExists, kResourceExhausted (no space, no descriptors), kUnavailable (lock held by
// another process, which the message names), kInternal for I/O errors. Never kDataLoss: the callers
// verify checksums. Thread-safe.
class Disk {
 public:
  virtual ~Disk() = default;
  virtual absl::StatusOr<FilePtr> open(const std::string& path, OpenMode mode) = 0;
  // False: open() may wait for the disk to find the file.
  virtual bool is_name_cached(const std::string& path) = 0;
  virtual absl::Status make_directories(const std::string& path) = 0;
  virtual absl::Status rename(const std::string& from, const std::string& to) = 0;
  virtual absl::Status unlink(const std::string& path) = 0;
  virtual absl::Status remove_directory(const std::string& path) = 0;  // recursively
  virtual absl::StatusOr<std::vector<std::string>> list(
      const std::string& directory) = 0;  // sorted
  virtual bool exists(const std::string& path) = 0;
  // When the bytes of a file were changed last, by the machine's clock.
  virtual absl::StatusOr<WallTime> modified(const std::string& path) = 0;
  virtual absl::StatusOr<Space> space(const std::string& path) = 0;
  virtual absl::StatusOr<std::unique_ptr<Lock>> lock(const std::string& path) = 0;

  using SyncDone = absl::AnyInvocable<void(absl::Status)>;
  // Makes the set durable, with at least the changes made before the sync begins. `done` runs on
  // `loop`, never inside this call. Syncs of one disk run in request order, but a set with only a
  // `write` may overtake others. A missing directory counts as synced: the code that removed it
  // syncs its parent.
  virtual void sync(SyncSet set, Executor& loop, SyncDone done) = 0;
  // Blocking form of sync(), for startup and tools. Never call it on a loop that serves requests.
  virtual absl::Status sync_and_wait(const SyncSet& set) = 0;
  // Tells a slow disk from a hung one. Returns even while a sync is in progress.
  virtual SyncActivity take_sync_activity() = 0;
  // Calls `call` for each index below `count` and waits. The calls are independent and wait for
  // syncs; a slow disk runs several at once, on other threads.
  virtual void overlap(size_t count, absl::FunctionRef<void(size_t)> call) = 0;
  // Reads from the device, bypassing the page cache (S18).
  virtual absl::StatusOr<size_t> read_uncached(const std::string& path, uint64_t at,
                                               absl::Span<char> into) = 0;
};

// "/a" for "/a/b", "." for "b": the directory to sync to make the name `path` durable.
std::string parent_directory(const std::string& path);
absl::Status sync_directory(Disk& disk, const std::string& directory);  // waits
absl::Status unlink_if_exists(Disk& disk, const std::string& path);
// Creates or overwrites `path`, without a sync.
absl::StatusOr<FilePtr> write_file(Disk& disk, const std::string& path, std::string_view bytes);
// Writes `bytes` to `path` by way of `path`.tmp, sync, rename, directory sync; waits.
absl::Status replace_file(Disk& disk, const std::string& path, std::string_view bytes);
// With `cold`, a page cache miss returns kUnavailable instead of waiting (read_around_lock()).
absl::StatusOr<std::string> read_file(Disk& disk, const std::string& path,
                                      ColdBytes* cold = nullptr);

}  // namespace barnabas::storage
