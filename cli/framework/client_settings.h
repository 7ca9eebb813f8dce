// Chooses a command's addresses and client properties from its flags, files and the environment.

#pragma once

#include <string>
#include <vector>

#include "cli/framework/command_line.h"

namespace barnabas::cli {

// As typed. A flag that was not given is empty.
struct ClientFlags {
  std::string controllers, bootstrap, command_config, profile;
  std::vector<std::string> properties;  // -X
};

// Fills the connection, the properties and the registry's settings in `line.common`.
Result<void> read_client_settings(const ClientFlags& flags, const Environment& environment,
                                  CommandLine& line);

}  // namespace barnabas::cli
