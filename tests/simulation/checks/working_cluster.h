// I25: "After healing everything works again": each partition has a leader and all its replicas in
// sync, and each process serves and has applied what is committed.
//
// Each function says what is missing; empty: nothing.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <string>

#include "common/ids.h"
#include "metadata/values/partition_image.h"

namespace barnabas::simulation {

// Nothing is expected of brokers that are not there.
std::string partition_lacks(const std::string& topic, size_t index,
                            const metadata::PartitionImage& partition,
                            absl::FunctionRef<bool(BrokerId)> is_there);

struct ProcessState {
  bool running = false;
  bool serving = false;
  LogIndex applied;
};
std::string process_lacks(const std::string& process, const ProcessState& state,
                          LogIndex committed);

}  // namespace barnabas::simulation
