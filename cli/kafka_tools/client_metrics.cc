// kafka-client-metrics: subscriptions to the metrics that clients push (KIP-714).

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "cli/kafka_tools/config_requests.h"
#include "common/escape.h"
#include "common/random.h"
#include "common/uuid.h"

namespace barnabas::cli::kafka_tools {
namespace {

Result<Settings> read_subscription(WireCluster& cluster, const std::string& name) {
  TRY_ASSIGN(const auto response, read_configs(cluster, ConfigType::kClientMetrics, name));
  Settings out;
  for (const auto& result : response.body.results) {
    TRY(check_code(error_of(result), result.error_message));
    for (const auto& config : result.configs) {
      out.emplace_back(config.name, config.value.value_or("null"));
    }
  }
  return out;
}

Result<void> alter_subscription(WireCluster& cluster, const Arguments& arguments,
                                std::ostream& out) {
  const std::string name = arguments.value_or("name", Uuid::make(*system_random()).text());
  std::map<std::string, std::string> additions;
  std::vector<std::string> removals;
  for (const auto& [flag, key] : {std::pair("interval", "interval.ms"),
                                  std::pair("metrics", "metrics"), std::pair("match", "match")}) {
    if (!arguments.has(flag)) continue;
    const std::vector<std::string> items =
        absl::StrSplit(absl::StrJoin(arguments.values(flag), ","), ',', absl::SkipEmpty());
    if (items.empty()) {
      removals.emplace_back(key);
    } else {
      additions[key] = absl::StrJoin(items, ",");
    }
  }
  TRY(write_configs(cluster, ConfigType::kClientMetrics, name, additions, removals));
  out << "Altered client metrics config for " << escape_text(name) << ".\n";
  return {};
}

Result<void> delete_subscription(WireCluster& cluster, const std::string& name, std::ostream& out) {
  TRY_ASSIGN(const Settings configs, read_subscription(cluster, name));
  std::vector<std::string> keys;
  for (const auto& [key, value] : configs) keys.push_back(key);
  TRY(write_configs(cluster, ConfigType::kClientMetrics, name, {}, keys));
  out << "Deleted client metrics config for " << escape_text(name) << ".\n";
  return {};
}

Result<void> show_subscriptions(WireCluster& cluster, const Arguments& arguments,
                                std::ostream& out) {
  TRY_ASSIGN(auto names, list_config_names(cluster, ConfigType::kClientMetrics));
  if (arguments.has("list")) {
    const auto add = [](std::string* text, const std::string& name) { *text += escape_text(name); };
    out << absl::StrJoin(names, "\n", add) << '\n';
    return {};
  }
  if (const auto wanted = arguments.value("name")) {
    if (!names.contains(*wanted)) {
      out << "The client metric resource " << escape_text(*wanted)
          << " doesn't exist and doesn't have dynamic config.\n";
      return {};
    }
    names = {*wanted};
  }
  for (const std::string& name : names) {
    out << "Client metrics configs for " << escape_text(name) << " are:\n";
    TRY_ASSIGN(const Settings configs, read_subscription(cluster, name));
    for (const auto& [key, value] : configs) {
      out << "  " << escape_text(key) << '=' << escape_text(value) << '\n';
    }
  }
  return {};
}

// Empty if the flags fit the action.
std::string subscription_mistake(const Arguments& arguments) {
  if (arguments.count({"alter", "delete", "describe", "list"}) != 1) {
    return "Command must include exactly one action: --alter, --delete, --describe or --list.";
  }
  for (const char* action : {"delete", "describe", "list"}) {
    std::string conflict =
        arguments.conflict(action, {"generate-name", "interval", "match", "metrics"});
    if (!conflict.empty()) return conflict;
  }
  if (arguments.has("alter") && arguments.count({"name", "generate-name"}) != 1) {
    return "One of --name or --generate-name must be specified with --alter.";
  }
  if (arguments.has("delete") && !arguments.has("name")) {
    return "A client metrics resource name must be specified with --delete.";
  }
  if (!arguments.value_or("interval", "").empty() &&
      !arguments.narrow_or<int32_t>("interval", 0).has_value()) {
    return "Invalid interval value. Enter an integer, or leave empty to reset.";
  }
  return arguments.conflict("list", {"name"});
}

Result<void> run_subscription_action(const Arguments& arguments, std::ostream& out) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  if (arguments.has("alter")) return alter_subscription(*cluster, arguments, out);
  if (arguments.has("delete")) {
    return delete_subscription(*cluster, arguments.value_or("name", ""), out);
  }
  return show_subscriptions(*cluster, arguments, out);
}

}  // namespace

int client_metrics(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"alter", Takes::kNothing, "Create or change a subscription"},
      {"delete", Takes::kNothing, "Delete a subscription"},
      {"describe", Takes::kNothing, "Show the configs of one subscription, or of all"},
      {"list", Takes::kNothing, "List the subscriptions"},
      {"name", Takes::kValue, "Name of the subscription"},
      {"generate-name", Takes::kNothing, "Use a random name (with --alter)"},
      {"interval", Takes::kValue, "Time between pushes in ms; empty: the default"},
      {"metrics", Takes::kValues, "Prefixes of metric names: m1,m2, or * for all"},
      {"match", Takes::kValues,
       "Which clients push: SELECTOR=PATTERN,... The selectors are client_id, client_instance_id, "
       "client_software_name, client_software_version, client_source_address and "
       "client_source_port"},
  });
  Invocation call("Manage subscriptions to client metrics.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (const std::string wrong = subscription_mistake(call); !wrong.empty()) {
    return call.misuse(wrong);
  }
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  return exit_code(run_subscription_action(call, streams.out), streams.out,
                   "Error while executing client metrics command : ");
}

}  // namespace barnabas::cli::kafka_tools
