// The damage that this broker knows of, for heartbeats and metrics. Thread-safe.

#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"

namespace barnabas::scrub {

// A partition and the base offset of one of its segments.
using SegmentKey = std::pair<metadata::TopicPartition, Offset>;

class DamageReport {
 public:
  // Named limit: ranges in one heartbeat or scrape. The log names all of them.
  static constexpr size_t kMaxRanges = 32;

  // Replaces the ranges of one segment.
  void set(const SegmentKey& segment, std::vector<proto::DamagedRange> ranges);
  // At most kMaxRanges. Ranges without a good copy come first.
  std::vector<proto::DamagedRange> ranges() const;
  uint64_t damaged_files() const { return directory_files + other_files; }
  void collect(Exposition& into) const;
  // Adds the counters of another log directory's report and, if that is `online`, its ranges.
  void add(const DamageReport& other, bool online);

  std::atomic<uint64_t> checked_bytes{0};
  std::atomic<uint64_t> passes{0};
  std::atomic<uint64_t> repaired{0};
  std::atomic<uint64_t> discarded{0};
  // Damaged files without records: the data directory's state files, and all others.
  std::atomic<uint64_t> directory_files{0};
  std::atomic<uint64_t> other_files{0};

 private:
  mutable Mutex mutex_;
  std::map<SegmentKey, std::vector<proto::DamagedRange>> segments_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::scrub
