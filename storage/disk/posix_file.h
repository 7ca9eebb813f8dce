// One open file of the operating system: pread, pwritev, ftruncate.
//
// OpenMode::kWriteThrough uses O_DSYNC, and O_DIRECT if the file system supports it. Such a write
// costs half as much as a write plus fdatasync (docs/reference/performance.md).

#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "common/mutex.h"
#include "storage/disk/disk.h"
#include "storage/disk/file_sync.h"

namespace barnabas::storage {

// Follows the page cache misses of one file, and decides what to evict behind a long cold read. The
// reader then reuses its own pages, and does not take those of producers and other consumers.
// Eviction stops for good when anyone returns to earlier bytes, so that readers who share the
// file read it from the disk at most twice.
class ColdScan {
 public:
  // Shorter scans, and searches of an index, evict nothing.
  static constexpr uint64_t kLeastBytes = uint64_t{16} << 20;
  // Readahead hides shorter stretches. A longer one without a miss was cached before, and is kept.
  static constexpr uint64_t kGapBytes = uint64_t{32} << 20;
  // The largest folio: the kernel evicts only those that a range covers whole.
  static constexpr uint64_t kStepBytes = uint64_t{2} << 20;

  struct Range {
    uint64_t from = 0;
    uint64_t to = 0;
  };

  // Returns the range to evict, which may be empty. Thread-safe.
  Range on_miss(uint64_t at, size_t size) EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  uint64_t start_ GUARDED_BY(mutex_) = UINT64_MAX;  // the first miss of this scan
  Range last_ GUARDED_BY(mutex_);                   // its latest miss
  uint64_t evicted_to_ GUARDED_BY(mutex_) = 0;
  bool shared_ GUARDED_BY(mutex_) = false;
};

class PosixFile final : public File {
 public:
  // Named limit: fewer bytes are cheaper to copy than to pin.
  static constexpr size_t kLeastPinnedBytes = size_t{128} << 10;

  // Takes over `descriptor`, a file of `size` bytes. `path` is for messages.
  PosixFile(int descriptor, uint64_t size, std::string path, bool through = false)
      : descriptor_(descriptor), through_(through), size_(size), path_(std::move(path)) {}
  ~PosixFile() override;
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const override;
  size_t read_cached(uint64_t at, absl::Span<char> into) const override;
  void load(uint64_t at, size_t size) const override;
  Buffer pin(uint64_t at, size_t least, size_t most, PinnedCheck check) const override;
  absl::Status detach_pinned(uint64_t at) override;
  absl::Status write(uint64_t at, absl::Span<const std::string_view> pieces) override;
  absl::Status truncate(uint64_t size) override;
  uint64_t size() const override { return size_.load(std::memory_order_acquire); }

  int descriptor() const { return descriptor_; }
  void begin_write_back() const override;
  void evict_from_page_cache(uint64_t from, uint64_t to) const override;
  absl::Status sync_data() const;

 private:
  absl::Status write_through(uint64_t at, std::string_view blocks);
  bool may_pin() const;
  absl::Status rewrite_block_directly(uint64_t at, bool& is_detached);

  const int descriptor_;
  const bool through_;
  std::atomic<uint64_t> size_;
  const std::string path_;
  mutable FileSync sync_;
  mutable ColdScan scan_;
  enum class Pinning : uint8_t { kUnknown, kPossible, kImpossible };
  mutable std::atomic<Pinning> pinning_ = Pinning::kUnknown;
};

}  // namespace barnabas::storage
