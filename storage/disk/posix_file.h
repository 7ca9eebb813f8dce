// One open file of the operating system: pread, pwritev, ftruncate.
//
// OpenMode::kWriteThrough uses O_DSYNC, and O_DIRECT if the file system supports it. Such a write
// costs half as much as a write plus fdatasync (docs/reference/performance.md).

#pragma once

#include <atomic>
#include <string>
#include <utility>

#include "storage/disk/disk.h"
#include "storage/disk/file_sync.h"

namespace barnabas::storage {

class PosixFile final : public File {
 public:
  // Takes over `descriptor`, a file of `size` bytes. `path` is for messages.
  PosixFile(int descriptor, uint64_t size, std::string path, bool through = false)
      : descriptor_(descriptor), through_(through), size_(size), path_(std::move(path)) {}
  ~PosixFile() override;
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const override;
  size_t read_cached(uint64_t at, absl::Span<char> into) const override;
  void load(uint64_t at, size_t size) const override;
  absl::Status write(uint64_t at, absl::Span<const std::string_view> pieces) override;
  absl::Status truncate(uint64_t size) override;
  uint64_t size() const override { return size_.load(std::memory_order_acquire); }

  int descriptor() const { return descriptor_; }
  void begin_write_back() const override;
  void evict_from_page_cache(uint64_t from, uint64_t to) const override;
  absl::Status sync_data() const;

 private:
  absl::Status write_through(uint64_t at, std::string_view blocks);

  const int descriptor_;
  const bool through_;
  std::atomic<uint64_t> size_;
  const std::string path_;
  mutable FileSync sync_;
};

}  // namespace barnabas::storage
