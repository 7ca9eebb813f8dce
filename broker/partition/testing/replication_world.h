// A partition with its replicas, a controller that follows the decision rules, idempotent
// producers and every fault that a seed draws, in one simulation.
//
// Real: the partition shell, the log, the flush scheduler, fetcher and reporter with their frames.
// Simulated: clock, network, disks (which lose unsynced data). A stand-in: the controller
// (elections from the ISR only, S9, S10, the checks of AlterPartition; its messages are delayed and
// some responses are lost). Log start offsets are checkpointed and survive every crash.
//
// Invariants checked during the run; the first violation ends it and is reported:
//   - the high watermark of an incarnation never goes back, nor does any replica's log start;
//   - the records below any high watermark are the same on all replicas, forever;
//   - one leader per epoch;
//   - a new leader has every record that was acknowledged, at its offset;
//   - each acknowledged sequence is there exactly once, in order;
//   - no batch of a producer's older epoch follows a batch of a newer one.

#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "common/clock.h"

namespace barnabas::partition::testing {

struct WorldOptions {
  uint64_t seed = 0;
  int producers = 2;
  Duration faulty{std::chrono::seconds(4)};
  Duration calm{std::chrono::seconds(6)};
};

struct WorldResult {
  std::string violation;  // empty: none
  uint64_t fingerprint = 0;
  uint64_t acknowledged = 0;
  uint64_t crashes = 0;
  uint64_t elections = 0;
  uint64_t trims = 0;  // successful DeleteRecords requests
};

WorldResult run_world(const WorldOptions& options);

}  // namespace barnabas::partition::testing
