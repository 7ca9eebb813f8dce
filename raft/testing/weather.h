// The fault and workload parameters of a simulation run.

#pragma once

#include "common/random.h"
#include "common/sim/sim_datagrams.h"

namespace barnabas::raft::testing {

// Drawn once per seed, so that runs differ more from each other than over the course of one run.
struct Weather {
  size_t voters;
  size_t spares;            // nodes that may become voters
  uint32_t wipe_percent;    // chance per unrest() that a voter loses its disk, if survivable
  uint32_t tear_percent;    // likewise, that several nodes lose synced tails
  Duration operator_every;  // between membership changes or leadership transfers; 0: never
  DatagramOptions network;
  Duration slowest_sync;
  uint32_t crash_percent;          // chance at each unrest
  uint32_t crash_in_step_per_10k;  // chance before each effect
  uint32_t partition_percent;
  uint32_t false_close_percent;
  uint32_t flip_percent;  // chance that the leader is cut off from some followers, who notice
  Duration unrest_every;
  Duration propose_every;
  int64_t snapshot_every;
};

Weather draw_weather(Random& random);

}  // namespace barnabas::raft::testing
