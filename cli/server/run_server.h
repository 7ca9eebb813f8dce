// Runs a node's controller and broker in this process, so that nothing outlives it.
//
//   start:  find the voters, if needed -> controller -> broker -> ready
//   stop:   broker, which needs a controller to hand over its partitions -> controller
//
// SIGTERM, SIGINT and SIGHUP stop the node. A second SIGTERM or SIGINT exits at once with 130. If
// either role fails, the process exits, and its service manager can restart both.

#pragma once

#include <functional>

#include "cli/server/plan.h"
#include "client/connection/problem.h"

namespace barnabas::cli::server {

struct ServerHooks {
  bool log_to_stderr = true;  // besides the log file
  std::function<void()> ready = [] {};
  // Reports the problem, on any thread. The process then exits with the returned code.
  std::function<int(const client::Problem&)> failed = {};
};

// The problem with the plan's settings or directories, if there is one. Writes nothing.
client::Result<void> check_plan(const ServerPlan& plan);
// The same, for the process that will run the node: it must also be allowed to write there.
client::Result<void> check_start(const ServerPlan& plan);

// Where the node writes its log files.
std::string log_directory(const NodeLayout& layout);

// Returns after a clean stop. `plan` has passed check_start(). Call it before any thread starts.
void run_server(ServerPlan plan, const ServerHooks& hooks);

}  // namespace barnabas::cli::server
