// The verbs on brokers, which ask the controllers. Each prints its answer to `output` and returns
// the exit code.

#pragma once

#include "cli/framework/command.h"

namespace barnabas::cli {

struct NodeOptions {
  int32_t node = -1;
  bool wait = true;
};

int node_list(AdminClient& client, const Output& output);
// Exits with 0 once the broker leads nothing, with 8 if no other broker can lead one of its
// partitions, with 7 after `timeout`; the broker is drained in each case, and stays so until
// node_undrain. May be repeated at any time.
int node_drain(AdminClient& client, const Output& output, const NodeOptions& options,
               const Patience& patience, Milliseconds timeout);
int node_undrain(AdminClient& client, const Output& output, const NodeOptions& options);

}  // namespace barnabas::cli
