// `barnabas config check [FILE]`: reports every problem of a node's settings before it starts. It
// reads the file and the environment with the code of the daemons or of `barnabas start`.

#pragma once

#include "cli/framework/command.h"

namespace barnabas::cli {

struct ConfigCheckOptions {
  std::string file;  // empty: only the environment
  std::string role;  // broker, controller or server; empty: by process.roles
  std::vector<std::pair<std::string, std::string>> overrides = {};
};

// 0: the daemon would take it; 1: it would refuse; 3: there is no such file.
int config_check(const Output& output, const ConfigCheckOptions& options);

}  // namespace barnabas::cli
