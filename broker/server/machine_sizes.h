// The sizes of a broker that follow its machine or cgroup. Only BrokerProcess reads the real
// machine, so the simulator and unit tests have the smallest sizes everywhere.

#pragma once

#include <cstddef>

#include "broker/config/config.h"

namespace barnabas::broker {

// Below this open-file limit, the smallest cache of segment files does not fit.
inline constexpr size_t kAdvisedFiles = 16384;

struct MachineSizes {
  size_t tail_cache_bytes = 0;
  size_t open_segment_files = 0;
  size_t reserved_files = 0;  // descriptors that client connections never use
  size_t client_files = 0;    // the others
  size_t reader_threads = 0;  // uncached reads that wait for the disks at the same time
  size_t active_logins = 0;
  size_t active_handshakes = 0;
};

// `memory`: in bytes. `files`: the limit of open files.
MachineSizes machine_sizes(const BrokerConfig& config, size_t memory, size_t files);

}  // namespace barnabas::broker
