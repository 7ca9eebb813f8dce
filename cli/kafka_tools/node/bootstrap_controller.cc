// --bootstrap-controller.

#include <algorithm>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/connection/security_settings.h"
#include "client/find_brokers.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr client::Milliseconds kControllerTimeout{30'000};

// Removes "FLAG VALUE" or "FLAG=VALUE" from `words`, and returns the value.
std::optional<std::string> take_flag(std::vector<std::string>& words, const std::string& flag) {
  for (auto word = words.begin(); word != words.end(); ++word) {
    const bool joined = word->starts_with(flag + "=");
    if (!joined && (*word != flag || word + 1 == words.end())) continue;
    std::string value = joined ? word->substr(flag.size() + 1) : *(word + 1);
    words.erase(word, word + (joined ? 1 : 2));
    return value;
  }
  return std::nullopt;
}

Result<std::string> brokers_of(const std::string& controllers, std::vector<std::string> words) {
  client::ConnectionSettings settings{.controllers = client::split_addresses(controllers)};
  if (settings.controllers.empty() || take_flag(words, "--bootstrap-server").has_value()) {
    return input_error("Give either --bootstrap-server or --bootstrap-controller, as HOST:PORT");
  }
  for (const char* flag : {"--command-config", "-c", "--config"}) {
    const auto file = take_flag(words, flag);
    if (!file.has_value()) continue;
    TRY_ASSIGN(Settings properties, read_settings(*file));
    TRY(as_result(annotate(client::take_security_settings(properties, settings), *file)));
    break;
  }
  client::AdminClient admin = client::connect_controllers(settings, kControllerTimeout);
  const Result<std::string> brokers = client::find_brokers(admin);
  if (brokers) return brokers.value();
  return tool_error("Could not " + brokers.error().tried + ": " + brokers.error().came_back);
}

}  // namespace

int run_through_controllers(decltype(Tool::run) tool, std::vector<std::string> words,
                            Streams streams) {
  std::optional<std::string> controllers = take_flag(words, "--bootstrap-controller");
  if (!controllers.has_value() && tool == cluster) controllers = take_flag(words, "-C");
  if (!controllers.has_value()) return tool(words, streams);
  const Result<std::string> brokers = brokers_of(*controllers, words);
  if (!brokers) return exit_code(brokers.error(), streams.err);
  words.insert(words.begin(), "--bootstrap-server=" + *brokers);
  return tool(words, streams);
}

}  // namespace barnabas::cli::kafka_tools
