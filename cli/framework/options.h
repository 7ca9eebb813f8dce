// The parsed command line as plain values, which are the input of each subcommand.

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/output/output.h"
#include "client/connection/connection_settings.h"
#include "client/operations/arguments.h"

namespace barnabas::cli {

using client::key_value;
using client::parse_choice;
using client::parse_duration;
using client::parse_pairs;
using client::parse_place;
using client::parse_position;
using client::parse_time;
using client::Position;
using client::TopicChoice;
using client::usage_problem;

struct CommonOptions {
  Format format = Format::kTable;
  bool quiet = false;
  bool headers = true;
  bool watch = false;  // again every second
  std::chrono::milliseconds timeout{10'000};
  bool timeout_given = false;
  client::ConnectionSettings connection;  // without a bootstrap, the controllers are asked for one
  std::string origin;  // of the client properties: "profile NAME", "settings FILE" or empty
  std::string profile_of_cluster;  // empty unless the addresses come from a profile
  std::vector<std::pair<std::string, std::string>> properties;  // -X
  std::string registry_variable;                                // BARNABAS_REGISTRY, if it applies
  // The brokers, if they and the registry's URL come from a weaker source than the controllers.
  std::string brokers_of_registry;
  // For `profile add`: --command-config, then the addresses that were typed, then -X.
  std::vector<std::pair<std::string, std::string>> given_properties;
};

}  // namespace barnabas::cli
