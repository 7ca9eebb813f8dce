// Turns a node's settings into the configurations of its broker and its controller.

#pragma once

#include <optional>
#include <vector>

#include "broker/config/config.h"
#include "cli/server/layout.h"
#include "cli/server/settings.h"
#include "controller/server/bootstrap.h"
#include "controller/server/config.h"

namespace barnabas::cli::server {

struct ServerPlan {
  // Everything below is usable only if there is no error here.
  std::vector<ConfigFinding> findings;
  bool has_layout = false;  // `layout` is usable, even if other settings are wrong
  NodeLayout layout;
  std::optional<broker::BrokerConfig> broker;
  std::optional<controller::ControllerConfig> controller;
  // For the controller's directory. Without voters, the controller must ask for them first.
  controller::Bootstrap bootstrap;
  bool waits_after_decommission = false;  // for a supervisor that restarts every exit
  std::string kerberos_config;            // the default of KRB5_CONFIG
};

// Reads the controller's directory, and writes nothing.
ServerPlan plan_server(NodeSettings settings);

}  // namespace barnabas::cli::server
