// A value that one thread replaces and many threads read. A reader keeps its immutable version for
// as long as it likes, and the writer does not wait for it.
//
// Each reading thread has a slot with a lock and a reference count of its own, so readers on
// different cores do not write to one cache line. A lock is held only to copy or swap a pointer.

#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "common/mutex.h"

namespace barnabas {

template <class T>
class Published {
 public:
  Published() { set(T()); }

  std::shared_ptr<const T> get() const {
    static std::atomic<size_t> threads{0};
    thread_local const size_t own = threads++ % kSlots;
    Slot& slot = slots_[own];
    const MutexLock lock(slot.mutex);
    return slot.value;
  }

  // All slots change at once: if one thread has read the new value and tells another thread, that
  // one does not read the old value.
  void set(T value) NO_THREAD_SAFETY_ANALYSIS {
    const auto shared = std::make_shared<const T>(std::move(value));
    std::array<std::shared_ptr<const T>, kSlots> values;  // frees the old ones after unlocking
    for (auto& one : values) one = {std::make_shared<Owner>(Owner{shared}), shared.get()};
    for (Slot& slot : slots_) slot.mutex.lock();
    for (size_t i = 0; i < kSlots; ++i) {
      slots_[i].value.swap(values[i]);
      slots_[i].mutex.unlock();
    }
  }

 private:
  static constexpr size_t kSlots = 16;  // further threads share them
  static constexpr size_t kCacheLineBytes = 64;

  struct alignas(kCacheLineBytes) Owner {
    std::shared_ptr<const T> value;
  };
  struct alignas(kCacheLineBytes) Slot {
    Mutex mutex;
    std::shared_ptr<const T> value GUARDED_BY(mutex);
  };

  mutable std::array<Slot, kSlots> slots_;
};

}  // namespace barnabas
