// The verbs on settings. Each prints its answer to `output` and returns the exit code.

#pragma once

#include <string>

#include "cli/framework/command.h"
#include "client/operations/configs.h"

namespace barnabas::cli {

using client::ConfigOptions;
using client::ConfigTarget;
using client::Setting;

struct TopicAlterOptions {
  std::vector<std::string> names;
  std::vector<std::pair<std::string, std::string>> configs;
  std::vector<std::string> unset;
  bool validate_only = false;
};

int config_get(AdminClient& client, ClusterPort& brokers, const Output& output,
               const ConfigOptions& options);
int config_describe(AdminClient& client, ClusterPort& brokers, const Output& output,
                    const ConfigOptions& options);
int config_diff(AdminClient& client, ClusterPort& brokers, const Output& output,
                const ConfigOptions& options);
// `brokers`: see change_settings().
int config_set(AdminClient& client, const Output& output, const ConfigOptions& options,
               client::WireCluster* brokers = nullptr);
// Which of these changes let the brokers delete records, as for Command::destroys(). Empty also if
// the settings cannot be read: the change then reports why.
std::string loss_by_settings(AdminClient& client, ConfigOptions options);
void warn_if_without_effect(const Output& output, const std::string& key, const std::string& value);
// config_set() for several topics at once.
int topic_alter(AdminClient& client, const Output& output, const TopicAlterOptions& options);
// All keys there are, without asking anybody.
int config_list(const Output& output, const ConfigOptions& options);
int config_explain(const Output& output, const std::string& key);
// An error of Kafka's, an exit code ("exit:8") or a key.
int explain(const Output& output, const std::string& what);

}  // namespace barnabas::cli
