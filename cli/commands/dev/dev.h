// `barnabas dev`: a whole cluster in this process, for a laptop and for test suites.
//
//   plan (directory, ports) -> nodes start -> ready -> [command runs] -> nodes stop -> exit code
//
// Nothing has to be configured. Data is kept between runs unless --fresh says otherwise; a
// directory that another run uses, or that holds another number of nodes, is refused with what was
// found. A command (--exec) gets a cluster of its own: temporary data, free ports, both gone
// afterwards.

#pragma once

#include "cli/framework/command.h"

namespace barnabas::cli {

struct DevOptions {
  std::optional<int> nodes;       // of each kind; unset: as many as the data has, else 1
  std::string directory;          // empty: ./barnabas-data, or a temporary one with a command
  std::optional<int> kafka_port;  // of the first broker; the next has the next
  std::optional<int> controller_port;
  std::optional<int> console_port;   // with a command, there is a console only if this is set
  std::optional<int> registry_port;  // implies `registry`
  bool registry = false;
  bool fresh = false;
  bool any_port = false;
  bool secure = false;
  bool tiered = false;
  std::optional<std::string> command;                         // --exec
  std::vector<std::pair<std::string, std::string>> settings;  // -X: of each broker's file
};

// Blocks until it is stopped (SIGINT, SIGTERM) or the command has ended. To be called before
// anything has started a thread: it takes over this process's signals.
int dev(const Output& output, const DevOptions& options);

}  // namespace barnabas::cli
