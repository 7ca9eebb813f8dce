#include "cli/commands/schema/registry_options.h"

#include <absl/strings/str_cat.h>

#include "client/find_brokers.h"
#include "client/registry/connect.h"

namespace barnabas::cli {

const std::string& registry_option(Command& command) {
  auto& flag = command.store<std::string>();
  command.option("--registry", flag,
                 "Schema registry as URL,... (default: BARNABAS_REGISTRY, schema.registry.url, or "
                 "ask the brokers)");
  return flag;
}

Result<client::RegistrySettings> registry_settings(const std::string& flag,
                                                   const CommonOptions& common) {
  auto settings = client::read_registry_settings(flag.empty() ? common.registry_variable : flag,
                                                 common.given_properties);
  if (settings) {
    settings.value().may_be_another_clusters = flag.empty() && !common.brokers_of_registry.empty();
  }
  return settings;
}

Result<RegistryClient> open_registry(const Context& context, const std::string& flag) {
  const CommonOptions& common = context.common;
  TRY_ASSIGN(const auto settings, registry_settings(flag, common));
  client::ConnectionSettings cluster = common.connection;
  if (settings.may_be_another_clusters && cluster.bootstrap.empty()) {
    // The controllers did not respond at once, and the check needs those brokers, not theirs.
    TRY(identify_cluster(*cluster.cluster, context.client, common.timeout,
                         /*checks_registry=*/true));
    cluster.bootstrap = common.brokers_of_registry;
  }
  client::BrokerPool brokers(cluster, {.timeout = common.timeout},
                             [&] { return find_brokers(context.client); });
  return client::connect_registry(settings, cluster, brokers, {.timeout = common.timeout});
}

void run_with_registry(Command& command, std::function<int(const Context&, RegistryClient&)> run) {
  const std::string& flag = registry_option(command);
  command.target = [&flag](const CommonOptions& common) -> std::string {
    const auto settings = registry_settings(flag, common);
    if (!settings || settings.value().urls.empty()) return "";
    return "registry " + settings.value().urls.front().text();
  };
  command.run = [&flag, run = std::move(run)](const Context& context) {
    auto registry = open_registry(context, flag);
    return registry.has_value() ? run(context, registry.value())
                                : context.output.fail(registry.error());
  };
}

Result<VersionName> version_name(const std::string& word) {
  auto name = client::parse_version_name(word);
  if (name.ok()) return *std::move(name);
  return usage_problem(absl::StrCat("'", word, "': ", name.status().message()),
                       "a schema is named SUBJECT or SUBJECT:VERSION",
                       "orders-value, orders-value:3 or :.staging:orders-value:latest");
}

Option& version_option(Command& command, const char* names, VersionName& name, const char* help) {
  auto& word = command.store<std::optional<std::string>>();
  command.validate([&](const Input&) -> Result<void> {
    if (!word.has_value()) return {};
    TRY_ASSIGN(name, version_name(*word));
    return {};
  });
  return command.option(names, word, help);
}

}  // namespace barnabas::cli
