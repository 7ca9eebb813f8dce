// Syncs of one open file: one at a time, and none after one that failed.
//
// The kernel reports a failed writeback only once per open file. Of two concurrent syncs, one would
// get the error, and the other would succeed although data is lost (P13).

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include "common/mutex.h"

namespace barnabas::storage {

class FileSync {
 public:
  // Runs `sync`, or returns the earlier failure if there was one. Thread-safe.
  absl::Status run(absl::FunctionRef<absl::Status()> sync) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (failure_.ok()) failure_ = sync();
    return failure_;
  }

 private:
  Mutex mutex_;
  absl::Status failure_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::storage
