// A profile is a named file of client properties: how to reach one cluster and log in to it.
//
//   $XDG_CONFIG_HOME/barnabas/profiles/NAME.properties    (default: ~/.config)
//   $XDG_CONFIG_HOME/barnabas/current                     the name of the profile in use

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/framework/command_line.h"

namespace barnabas::cli {

using ClientProperties = std::vector<std::pair<std::string, std::string>>;

absl::StatusOr<ClientProperties> read_client_properties(const std::string& path);

// As --profile or BARNABAS_PROFILE, it selects no profile.
inline constexpr char kNoProfile[] = "none";

class Profiles {
 public:
  explicit Profiles(const Environment& environment);

  std::vector<std::string> names() const;  // sorted
  std::string current() const;             // empty: none
  // NotFound if there is no such profile.
  absl::StatusOr<ClientProperties> read(const std::string& name) const;
  absl::Status write(const std::string& name, const ClientProperties& properties) const;
  absl::Status remove(const std::string& name) const;
  // An empty name selects none.
  absl::Status use(const std::string& name) const;

 private:
  absl::StatusOr<std::string> path_of(const std::string& name) const;

  std::string directory_;  // empty without a home directory
};

struct ChosenProperties {
  ClientProperties properties;
  std::string origin = {};  // "profile NAME" or "settings FILE"; empty: there are none
  bool by_flag = false;     // its addresses then override the environment's
};

// From the first of --command-config, --profile, BARNABAS_CONFIG, BARNABAS_PROFILE and the current
// profile. The flags are empty if they were not given.
absl::StatusOr<ChosenProperties> choose_client_properties(const std::string& command_config,
                                                          const std::string& profile,
                                                          const Environment& environment);

}  // namespace barnabas::cli
