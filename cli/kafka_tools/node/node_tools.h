// The entry points of this folder's tools.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int storage_tool(const std::vector<std::string>& words, Streams streams);
int server_start(const std::vector<std::string>& words, Streams streams);
int server_stop(const std::vector<std::string>& words, Streams streams);
int dump_log(const std::vector<std::string>& words, Streams streams);
// kafka-metadata-quorum, with add-controller and remove-controller.
int quorum_tool(const std::vector<std::string>& words, Streams streams);

// Controllers do not speak the Kafka protocol. This replaces --bootstrap-controller with the
// brokers that those controllers name, and runs the tool.
int run_through_controllers(decltype(Tool::run) tool, std::vector<std::string> words,
                            Streams streams);
template <decltype(Tool::run) kTool>
int with_bootstrap_controller(const std::vector<std::string>& words, Streams streams) {
  return run_through_controllers(kTool, words, streams);
}

}  // namespace barnabas::cli::kafka_tools
