// The conditions and the metrics of tiered storage.

#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "broker/partition/partitions.h"
#include "broker/tier/read/loader.h"
#include "common/metrics/conditions.h"

namespace barnabas::tier {

class Health {
 public:
  // Failures for less than this are ordinary retries, and raise no condition.
  static constexpr Duration kFailingAfter = std::chrono::seconds(5);
  static constexpr Duration kSlowCall = std::chrono::seconds(30);
  // A kind of call that has not been repeated for this long is no longer needed.
  static constexpr Duration kErrorKeptFor = std::chrono::seconds(20);

  struct Report {
    uint64_t backlog_bytes = 0;
    uint64_t lost_objects = 0;
    // Each is empty, or the detail of a condition.
    std::string trouble, mismatch, damage;
  };

  Health(const Store* store, const Loader& loader, Conditions& conditions,
         const partition::DiskState& disk, const Clock& clock)
      : store_(store), loader_(loader), conditions_(conditions), disk_(disk), clock_(clock) {}

  // Once a second, on one thread.
  void update(const Report& report);
  // Thread-safe.
  void collect(Exposition& into) const;

 private:
  std::string store_trouble() const;
  std::string outlook(const Report& report) const;

  struct Since {
    Instant time;
    uint64_t free_bytes;
  };

  const Store* const store_;
  const Loader& loader_;
  Conditions& conditions_;
  const partition::DiskState& disk_;
  const Clock& clock_;
  std::optional<Since> failing_;
  bool raised_ = false;  // any condition
  std::atomic<uint64_t> backlog_bytes_{0};
  std::atomic<uint64_t> lost_objects_{0};
};

}  // namespace barnabas::tier
