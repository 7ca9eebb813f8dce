// Descriptors of many segments under one limit, so that an idle partition costs none.
//
// Each segment keeps a Slot. get() opens the slot's file if needed, and may evict another slot by
// the clock algorithm (second chance). Callers get shared ownership, so eviction never closes a
// file that is in use. A log holds on to its unsynced files, because the kernel reports a failed
// writeback only to open descriptors.
//
// Thread-safe; calls for one slot need one caller at a time (the partition's lock).

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "common/mutex.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

class FileCache {
 public:
  static constexpr size_t kDefaultLimit = 4096;  // named limit; a large broker raises it

  class Slot {
   public:
    Slot() = default;
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

   private:
    friend class FileCache;
    FilePtr file;
    // Reused while a log or a reader holds it, so that a file never has two descriptors.
    std::weak_ptr<File> evicted;
    size_t position = 0;  // in the ring, if file != nullptr
    bool touched = false;
  };

  explicit FileCache(size_t limit = kDefaultLimit) : limit_(limit) {}

  // `cold`: as in read_file().
  absl::StatusOr<FilePtr> get(Slot& slot, Disk& disk, OpenMode mode,
                              absl::FunctionRef<std::string()> path, ColdBytes* cold = nullptr)
      EXCLUDES(mutex_);
  // Call before a slot is destroyed, or before its path names another file.
  void forget(Slot& slot) EXCLUDES(mutex_);
  size_t open_files() const EXCLUDES(mutex_);
  size_t limit() const { return limit_; }

 private:
  void remove(Slot& slot) REQUIRES(mutex_);

  const size_t limit_;
  mutable Mutex mutex_;
  std::vector<Slot*> ring_ GUARDED_BY(mutex_);
  size_t hand_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::storage
