// The budget for partly received frames, shared by all accepted connections.
//
// A frame is charged for the bytes that have arrived, never for the length that it declares.
// Ordinary frames and huge ones have separate pools of half the limit each, and one address may
// fill only its share of a pool. Frames that each hold a part could wait for each other forever,
// so one frame per pool may overdraw until it is complete. Thread-safe.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/mutex.h"

namespace barnabas {

class FrameMemory {
 public:
  // Twice the default maximum request size of Kafka's producers.
  static constexpr size_t kOrdinaryBytes = size_t{2} << 20;

  // The memory charged for one frame. Only FrameMemory changes it.
  struct Charge {
    size_t bytes = 0;
    bool huge = false;
    bool overdraws = false;
    uint64_t refusals_seen = 0;
  };

  FrameMemory(size_t limit, size_t limit_per_ip)
      : pool_limit_(limit / 2), share_limit_(limit_per_ip / 2) {}

  // Raises the charge of a frame of `length` bytes to `bytes`. False: try again later.
  bool grow(Charge& charge, const std::string& ip, size_t length, size_t bytes) EXCLUDES(mutex_);
  void release(Charge& charge, const std::string& ip) EXCLUDES(mutex_);
  // Whether a frame was refused since the last call that could use what `charge` holds.
  bool blocks_others(Charge& charge, const std::string& ip) EXCLUDES(mutex_);
  size_t held_bytes() EXCLUDES(mutex_);

 private:
  struct Usage {
    size_t bytes = 0;
    uint64_t last_refusal = 0;  // a value of refusals_
  };
  struct Pool {
    Usage total;
    absl::flat_hash_map<std::string, Usage> by_ip;  // only addresses that hold something
    bool overdrawn = false;
  };

  const size_t pool_limit_;
  const size_t share_limit_;
  Mutex mutex_;
  std::array<Pool, 2> pools_ GUARDED_BY(mutex_);  // ordinary, huge
  uint64_t refusals_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas
