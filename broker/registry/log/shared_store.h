// The store of one broker. One loop changes it, and any thread may read it.

#pragma once

#include <mutex>
#include <shared_mutex>
#include <utility>

#include "broker/registry/state/store.h"

namespace barnabas::registry {

class SharedStore {
 public:
  // Any thread. `use` must be short, because a change waits for it.
  template <class Use>
  auto read(Use use) const {
    const std::shared_lock lock(mutex_);
    return use(store_);
  }

  // ---- On the loop that changes it ----
  const Store& here() const { return store_; }
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) {
    const std::unique_lock lock(mutex_);
    return store_.replay(key, value);
  }
  void end_copy(int64_t timestamp_ms) {
    const std::unique_lock lock(mutex_);
    store_.end_copy(timestamp_ms);
  }
  // Returns the previous state.
  Store replace(Store store) {
    const std::unique_lock lock(mutex_);
    return std::exchange(store_, std::move(store));
  }

 private:
  mutable std::shared_mutex mutex_;
  Store store_;
};

}  // namespace barnabas::registry
