// Decides whether a replica needs its tick every second.
//
// A replica is quiet once it has had no pending work and no change for kTicksUntilQuiet ticks. It
// becomes active again in the step that changes it. The broker still ticks quiet replicas, a
// bounded number per second, for time-driven work: rolling segments by age, producer expiry.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <optional>

#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

class Activity {
 public:
  bool quiet() const { return unchanged_ticks_ == kTicksUntilQuiet; }

  // After a step of a quiet replica. True: it has become active.
  bool wake_if_changed(const Replica& replica, bool has_work) {
    if (!has_work && state_of(replica) == last_) return false;
    unchanged_ticks_ = 0;
    return true;
  }

  // After a tick of an active replica.
  void ticked(const Replica& replica, bool has_work) {
    const State now = state_of(replica);
    unchanged_ticks_ = has_work || now != last_ ? 0 : unchanged_ticks_ + 1;
    last_ = now;
  }

 private:
  // The tail cache is freed by the second tick without an append.
  static constexpr int kTicksUntilQuiet = 2;

  // Everything that a checkpoint, a size report or a tick depends on.
  struct State {
    Offset start, end, file_synced_end, compacted_to, high_watermark;
    PartitionEpoch epoch;
    std::optional<Lineage> lineage;
    uint32_t settings_version = 0;

    bool operator==(const State&) const = default;
  };

  static State state_of(const Replica& replica) {
    const storage::Log& log = replica.log();
    const PartitionCore& core = replica.core();
    return {log.local_start(),     log.end(),
            log.file_synced_end(), log.compaction().compacted_to(),
            core.high_watermark(), core.partition_epoch(),
            core.lineage(),        replica.settings_version()};
  }

  State last_;
  int unchanged_ticks_ = 0;
};

}  // namespace barnabas::partition
