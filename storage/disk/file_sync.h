// Syncs of one open file: one at a time, and none after one that failed.
//
// The kernel reports a write that failed once for each open file. Of two syncs at the same time one
// is told, and the other one would succeed over lost data (P13).

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include "common/mutex.h"

namespace barnabas::storage {

class FileSync {
 public:
  // `sync` or, after a failure, that failure. Thread-safe.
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
