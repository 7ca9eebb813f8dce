// Simulates a cluster on a faulty network, with crashes that lose unsynced data, from one seed. The
// first phase injects faults and checks safety. The second heals them and checks liveness. Some
// runs heal a majority first, which must then work without the other voters.

#pragma once

#include <cstdint>
#include <string>

#include "common/clock.h"

namespace barnabas::raft::testing {

struct SimulationOptions {
  uint64_t seed = 1;
  std::string planted;  // the name of an injected bug (common/probe.h), if any
  Duration safety_phase{std::chrono::seconds(6)};
  Duration liveness_limit{std::chrono::seconds(10)};
  uint32_t majority_first_percent = 40;  // share of runs that heal a majority first
};

// Event counts, to show that a run exercised something.
struct Happenings {
  uint64_t steps = 0;
  uint64_t elections = 0;
  uint64_t crashes = 0;
  uint64_t truncations = 0;
  uint64_t installs = 0;
  uint64_t commits = 0;
  uint64_t reads = 0;
  uint64_t stale_completions = 0;
  uint64_t changes = 0;  // committed membership changes
  uint64_t wipes = 0;
  uint64_t tears = 0;
  uint64_t transfers_asked = 0;
  uint64_t transfers_refused = 0;
  uint64_t majorities = 0;                      // runs in which a bare majority made progress
  uint64_t lost = 0, doubled = 0, cut_off = 0;  // messages
  void operator+=(const Happenings& other);
};

struct SimulationResult {
  std::string violation;  // empty: none
  uint64_t fingerprint = 0;
  Happenings happened;
};

SimulationResult simulate(const SimulationOptions& options);

}  // namespace barnabas::raft::testing
