#include "cli/commands/config/config_flags.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

namespace barnabas::cli {

std::string full_key(std::string name) {
  return name == "advertised" ? std::string("advertised.listeners") : name;
}

void target_options(Command& command, ConfigOptions& options, size_t min, size_t max) {
  auto& topics = command.store<std::vector<std::string>>();
  auto& groups = command.store<std::vector<std::string>>();
  auto& nodes = command.store<std::vector<std::string>>();
  auto& cluster = command.store<bool>();
  command.option("--topic", topics, "Configs of this topic");
  command.option("--group", groups, "Configs of this consumer group or share group");
  command.option("--node", nodes, "Configs of this broker");
  command.option("--cluster", cluster, "Cluster-wide defaults for all brokers");
  command.validate([&, min, max](const Input&) -> std::optional<Problem> {
    for (const std::string& topic : topics) {
      options.targets.push_back({ConfigTarget::Kind::kTopic, topic});
    }
    for (const std::string& group : groups) {
      options.targets.push_back({ConfigTarget::Kind::kGroup, group});
    }
    for (const std::string& node : nodes) {
      int32_t id = 0;
      if (!absl::SimpleAtoi(node, &id) || id < 0) {
        return usage_problem(absl::StrCat("--node ", node, " is not the id of a broker"),
                             "an id is a number: node.id in the broker's file",
                             "barnabas node list");
      }
      options.targets.push_back({ConfigTarget::Kind::kNode, node});
    }
    if (cluster) options.targets.push_back({ConfigTarget::Kind::kCluster, ""});
    const size_t count = options.targets.size();
    if (count >= min && count <= max) return std::nullopt;
    return usage_problem(
        count == 0 ? "whose settings is not said" : "more is named than this verb takes",
        "settings belong to a topic, to a group, to a broker, or to all brokers",
        "--topic NAME   or   --group ID   or   --node ID   or   --cluster");
  });
}

void keys_option(Command& command, ConfigOptions& options) {
  command.option("keys", options.keys, "Config names (default: all)");
  command.validate([&](const Input&) -> std::optional<Problem> {
    for (std::string& key : options.keys) key = full_key(key);
    return std::nullopt;
  });
}

}  // namespace barnabas::cli
