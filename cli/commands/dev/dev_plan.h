// The plan of `barnabas dev`: the nodes, and their directories, ports and settings. Making it locks
// the directory, and starts nothing.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "cli/commands/dev/dev.h"
#include "cli/commands/dev/dev_ports.h"
#include "cli/output/problem_text.h"
#include "controller/server/config.h"

namespace barnabas::cli {

struct DevPlan {
  int nodes = 1;
  std::string directory;   // absolute
  bool temporary = false;  // it goes when the run ends
  bool had_data = false;
  bool secure = false;  // asked for now, or by the run that made the data
  bool strict = false;  // security.strict; off if an earlier release secured the data
  bool tiered = false;  // asked for now, or by an earlier run on this data
  std::string store_url;
  uint16_t kafka_port = 0;
  uint16_t controller_port = 0;
  uint16_t registry_port = 0;  // 0: no schema registry
  std::vector<controller::ControllerConfig> controllers;
  std::vector<broker::BrokerConfig> brokers;
  Fd lock;             // of the directory
  PortBlock reserved;  // with a command: the ports are of this block
  PortBlock reserved_for_registry;

  std::string bootstrap() const;         // "127.0.0.1:9092,..."
  std::string controllers_list() const;  // "127.0.0.1:9640,..."
  std::string registry_url() const;      // of the first broker; empty without a registry
};

inline constexpr uint16_t kDevKafkaPort = 9092;
inline constexpr uint16_t kDevControllerPort = 9640;
inline constexpr uint16_t kDevRegistryPort = 8081;

Result<DevPlan> plan_dev(const DevOptions& options);

}  // namespace barnabas::cli
