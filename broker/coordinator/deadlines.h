// A set of deadlines that are nearly always postponed before they expire, such as session timeouts.
//
// A binary heap with lazy updates: postponing a deadline only writes the new time into its slot.
// When the old heap entry reaches the top, take_due() queues it again with the current deadline. So
// a heartbeat costs one store, and the heap changes once per session timeout, however many
// heartbeats arrive. earliest() may therefore return a time at which nothing is due.
//
// Plain data: no clock. Deadlines that are due together are returned by time, then in queue order.

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "common/clock.h"

namespace barnabas::coordinator {

template <class Payload>
class Deadlines {
 public:
  using Handle = uint32_t;

  // Creates a deadline that is not set yet.
  Handle add(Payload payload) {
    Handle handle = 0;
    if (free_.empty()) {
      handle = static_cast<Handle>(slots_.size());
      slots_.emplace_back();
    } else {
      handle = free_.back();
      free_.pop_back();
    }
    slots_[handle].payload = std::move(payload);
    return handle;
  }

  void set(Handle handle, Instant deadline) {
    Slot& slot = slot_of(handle);
    slot.deadline = deadline;
    slot.armed = true;
    if (!slot.queued || deadline < slot.queued_at) queue(handle, deadline);
  }

  void cancel(Handle handle) { slot_of(handle).armed = false; }

  // Frees the handle for reuse by add().
  void remove(Handle handle) {
    Slot& slot = slot_of(handle);
    slot.armed = false;
    slot.queued = false;
    ++slot.stamp;
    free_.push_back(handle);
  }

  bool is_set(Handle handle) const { return slots_[handle].armed; }

  std::optional<Instant> earliest() const {
    if (heap_.empty()) return std::nullopt;
    return heap_.front().at;
  }

  // The number of heap entries, including stale ones.
  size_t queued() const { return heap_.size(); }

  // Unsets one deadline that is at or before `now`, and returns its payload.
  std::optional<Payload> take_due(Instant now) {
    while (!heap_.empty() && heap_.front().at <= now) {
      std::pop_heap(heap_.begin(), heap_.end(), later);
      const Entry entry = heap_.back();
      heap_.pop_back();
      Slot& slot = slots_[entry.handle];
      if (slot.stamp != entry.stamp) continue;
      slot.queued = false;
      if (!slot.armed) continue;
      if (slot.deadline > now) {
        queue(entry.handle, slot.deadline);
        continue;
      }
      slot.armed = false;
      return slot.payload;
    }
    return std::nullopt;
  }

  void clear() {
    slots_.clear();
    free_.clear();
    heap_.clear();
  }

 private:
  struct Slot {
    Instant deadline;
    Instant queued_at;
    uint32_t stamp = 0;  // heap entries with another stamp are stale
    bool armed = false;
    bool queued = false;
    Payload payload{};
  };
  struct Entry {
    Instant at;
    uint64_t order = 0;
    Handle handle = 0;
    uint32_t stamp = 0;
  };

  Slot& slot_of(Handle handle) {
    CHECK_LT(handle, slots_.size()) << "a deadline's handle is from before clear()";
    return slots_[handle];
  }

  static bool later(const Entry& a, const Entry& b) {
    return a.at != b.at ? a.at > b.at : a.order > b.order;
  }

  void queue(Handle handle, Instant at) {
    Slot& slot = slots_[handle];
    slot.queued = true;
    slot.queued_at = at;
    heap_.push_back({at, ++order_, handle, ++slot.stamp});
    std::push_heap(heap_.begin(), heap_.end(), later);
  }

  std::vector<Slot> slots_;
  std::vector<Handle> free_;
  std::vector<Entry> heap_;
  uint64_t order_ = 0;
};

}  // namespace barnabas::coordinator
