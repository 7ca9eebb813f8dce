// kafka-configs: configs of topics, groups, brokers and client metrics, log levels, credentials of
// users, and client quotas.

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/kafka_tools/config_requests.h"
#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/quota_configs.h"
#include "cli/kafka_tools/user_credentials.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kConfigsPurpose[] =
    "Describe and alter configs, log levels, user credentials and client quotas.";
constexpr char kEntityTypes[] =
    "topics, groups, brokers, broker-loggers, client-metrics, users, clients or ips";

std::vector<Flag> config_flags() {
  return with_common({
      {"describe", Takes::kNothing, "Show configs"},
      {"alter", Takes::kNothing, "Change configs"},
      {"all", Takes::kNothing, "Include default values (with --describe)"},
      {"add-config", Takes::kValue, "Configs to set: k1=v1,k2=[v2,v3]"},
      {"add-config-file", Takes::kValue, "Properties file with configs to set"},
      {"delete-config", Takes::kValues, "Configs to reset to their defaults: k1,k2"},
      {"entity-type", Takes::kValues, kEntityTypes},
      {"entity-name", Takes::kValues,
       "Topic name, group ID, broker ID, subscription, user name, client id or IP address"},
      {"entity-default", Takes::kNothing, "The default for all brokers, users, clients or ips"},
      {"topic", Takes::kValue, "Short for --entity-type topics --entity-name"},
      {"group", Takes::kValue, "Short for --entity-type groups --entity-name"},
      {"broker", Takes::kValue, "Short for --entity-type brokers --entity-name"},
      {"broker-logger", Takes::kValue, "Short for --entity-type broker-loggers --entity-name"},
      {"client-metrics", Takes::kValue, "Short for --entity-type client-metrics --entity-name"},
      {"user", Takes::kValue, "Short for --entity-type users --entity-name"},
      {"client", Takes::kValue, "Short for --entity-type clients --entity-name"},
      {"ip", Takes::kValue, "Short for --entity-type ips --entity-name"},
      {"user-defaults", Takes::kNothing, "Short for --entity-type users --entity-default"},
      {"client-defaults", Takes::kNothing, "Short for --entity-type clients --entity-default"},
      {"ip-defaults", Takes::kNothing, "Short for --entity-type ips --entity-default"},
      {"broker-defaults", Takes::kNothing, "Short for --entity-type brokers --entity-default"},
  });
}

struct EntityKind {
  ConfigType type;
  const char* plural;  // for --entity-type
  const char* flag;
  const char* singular;  // in the output
};

constexpr EntityKind kEntityKinds[] = {
    {ConfigType::kTopic, "topics", "topic", "topic"},
    {ConfigType::kGroup, "groups", "group", "group"},
    {ConfigType::kBroker, "brokers", "broker", "broker"},
    {ConfigType::kBrokerLogger, "broker-loggers", "broker-logger", "broker-logger"},
    {ConfigType::kClientMetrics, "client-metrics", "client-metrics", "client-metric"},
};

enum Source : int8_t {
  kDynamicTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefault = 3,
  kStatic = 4,
  kDefault = 5,
  kDynamicLogger = 6,
  kDynamicClientMetrics = 7,
  kDynamicGroup = 8,
};

const char* source_name(int8_t source) {
  switch (source) {
    case kDynamicTopic:
      return "DYNAMIC_TOPIC_CONFIG";
    case kDynamicBroker:
      return "DYNAMIC_BROKER_CONFIG";
    case kDynamicDefault:
      return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    case kStatic:
      return "STATIC_BROKER_CONFIG";
    case kDefault:
      return "DEFAULT_CONFIG";
    case kDynamicLogger:
      return "DYNAMIC_BROKER_LOGGER_CONFIG";
    case kDynamicClientMetrics:
      return "DYNAMIC_CLIENT_METRICS_CONFIG";
    case kDynamicGroup:
      return "DYNAMIC_GROUP_CONFIG";
    default:
      return "UNKNOWN";
  }
}

struct Entity {
  ConfigType type = ConfigType::kTopic;
  std::string name;           // of a broker: "" is the default of all
  QuotaTargets clients = {};  // of kClient
};

// Only users have credentials, and not the default user.
bool may_have_credentials(const Entity& entity) {
  return entity.clients.size() == 1 && entity.clients[0].type == "users" &&
         entity.clients[0].named == entity.clients[0].name.has_value();
}

// Not for kClient.
const EntityKind& kind_of(const Entity& entity) {
  return *std::ranges::find(kEntityKinds, entity.type, &EntityKind::type);
}

bool is_of_broker(const Entity& entity) {
  return entity.type == ConfigType::kBroker || entity.type == ConfigType::kBrokerLogger;
}

Result<Entity> entity_of(const Arguments& arguments, const std::vector<std::string>& words) {
  if (const QuotaTargets clients = quota_targets(arguments, words); !clients.empty()) {
    return Entity{ConfigType::kClient, clients[0].name.value_or(""), clients};
  }
  for (const EntityKind& kind : kEntityKinds) {
    if (const auto name = arguments.value(kind.flag)) return Entity{kind.type, *name};
  }
  if (arguments.has("broker-defaults")) return Entity{ConfigType::kBroker, ""};
  const std::string type = arguments.value_or("entity-type", "");
  if (type.empty()) {
    return input_error("At least one entity type must be specified");
  }
  for (const EntityKind& kind : kEntityKinds) {
    if (type == kind.plural) return Entity{kind.type, arguments.value_or("entity-name", "")};
  }
  return input_error(absl::StrCat("Invalid entity type ", type, ": it must be ", kEntityTypes));
}

// Empty if the flags name no more than `entity`.
std::string entity_mistake(const Arguments& arguments, const Entity& entity) {
  const bool named_twice = entity.type != ConfigType::kClient &&
                           arguments.has(kind_of(entity).flag) &&
                           arguments.value("entity-name") == entity.name;
  const int64_t names =
      std::ssize(arguments.values("entity-name")) - (named_twice ? 1 : 0) +
      arguments.count({"entity-default", "topic", "group", "broker", "broker-logger",
                       "client-metrics", "user", "client", "ip", "broker-defaults", "user-defaults",
                       "client-defaults", "ip-defaults"});
  if (std::max(names, int64_t{std::ssize(arguments.values("entity-type"))}) >
      std::max<int64_t>(1, std::ssize(entity.clients))) {
    return "Name one entity. Only a user and a client may be specified together";
  }
  if (entity.type != ConfigType::kClient && entity.type != ConfigType::kBroker &&
      arguments.has("entity-default")) {
    return absl::StrCat("--entity-default must not be specified with --entity-type ",
                        kind_of(entity).plural);
  }
  if (entity.type == ConfigType::kBrokerLogger && entity.name.empty()) {
    return "An entity name must be specified with --entity-type broker-loggers";
  }
  if (int32_t id = 0;
      is_of_broker(entity) && !entity.name.empty() && !absl::SimpleAtoi(entity.name, &id)) {
    return absl::StrCat("'", escape_text(entity.name), "' is not a broker ID");
  }
  return arguments.conflict("describe", {"add-config", "delete-config"});
}

// "Configs to set: k1=v1,k2=[v2,v3]": a comma within brackets belongs to the value.
Result<Settings> parse_additions(const std::string& text) {
  Settings out;
  std::string word;
  int depth = 0;
  const auto finish = [&]() -> Result<void> {
    if (word.empty()) return {};
    auto setting = split_setting(word);
    if (!setting && text.find("password") != text.npos) {
      return input_error("Invalid config: the form is key=value or key=[a,b]");
    }
    if (!setting) return setting.error();
    std::string& value = setting->second;
    if (value.size() >= 2 && value.front() == '[' && value.back() == ']') {
      value = value.substr(1, value.size() - 2);
    }
    out.push_back(*std::move(setting));
    word.clear();
    return {};
  };
  for (const char c : text) {
    if (c == '[') ++depth;
    if (c == ']') --depth;
    if (c == ',' && depth == 0) {
      TRY(finish());
    } else {
      word.push_back(c);
    }
  }
  TRY(finish());
  return out;
}

std::string headline(const Entity& entity, bool all) {
  if (entity.name.empty()) return "Default configs for brokers in the cluster are:";
  return absl::StrCat(all ? "All" : "Dynamic", " configs for ", kind_of(entity).singular, " ",
                      escape_text(entity.name), " are:");
}

bool is_own(const Entity& entity, int8_t source) {
  if (entity.type == ConfigType::kTopic) return source == kDynamicTopic;
  if (entity.type == ConfigType::kGroup) return source == kDynamicGroup;
  if (entity.type == ConfigType::kBrokerLogger) return source == kDynamicLogger;
  if (entity.type == ConfigType::kClientMetrics) return source == kDynamicClientMetrics;
  return source == (entity.name.empty() ? kDynamicDefault : kDynamicBroker);
}

Result<void> describe_one(WireCluster& cluster, const Entity& entity, bool all, Streams streams) {
  TRY_ASSIGN(const auto answer, read_configs(cluster, entity.type, entity.name));
  streams.out << headline(entity, all) << '\n';
  for (const auto& result : answer.body.results) {
    TRY(check_code(error_of(result), result.error_message));
    for (const auto& config : result.configs) {
      if (!all && !is_own(entity, config.config_source)) continue;
      std::vector<std::string> synonyms;
      for (const auto& synonym : config.synonyms) {
        synonyms.push_back(absl::StrCat(source_name(synonym.source), ":", std::string(synonym.name),
                                        "=", std::string(synonym.value.value_or("null"))));
      }
      streams.out << "  " << config.name << '=' << escape_text(config.value.value_or("null"))
                  << " sensitive=" << (config.is_sensitive ? "true" : "false") << " synonyms={"
                  << escape_text(absl::StrJoin(synonyms, ", ")) << "}\n";
    }
  }
  return {};
}

// Groups that exist or have configs.
Result<std::set<std::string>> groups_to_describe(WireCluster& cluster) {
  TRY_ASSIGN(const auto groups, cluster.list_groups());
  // This needs a permission on the cluster, so it is optional.
  auto names = list_config_names(cluster, ConfigType::kGroup).value_or(std::set<std::string>());
  for (const client::GroupListing& group : groups) names.insert(group.id);
  return names;
}

Result<void> describe(WireCluster& cluster, const Arguments& arguments, const Entity& entity,
                      Streams streams) {
  if (entity.type == ConfigType::kClient) {
    TRY(describe_quotas(cluster, entity.clients, streams));
    return may_have_credentials(entity) ? describe_credentials(cluster, entity.name, streams)
                                        : Result<void>();
  }
  const bool all = arguments.has("all");
  const bool one =
      !entity.name.empty() || arguments.has("entity-default") || arguments.has("broker-defaults");
  std::vector<Entity> entities;
  if (entity.type == ConfigType::kTopic) {
    TRY_ASSIGN(const auto known, as_result(cluster.pool().metadata(std::nullopt)));
    for (const auto& topic : known.body.topics) {
      entities.push_back({ConfigType::kTopic, std::string(topic.name.value_or(""))});
    }
    std::ranges::sort(entities, {}, &Entity::name);
  } else if (is_of_broker(entity)) {
    for (const client::Node& node : cluster.pool().nodes()) {
      entities.push_back({entity.type, std::to_string(node.id)});
    }
    entities.push_back({entity.type, ""});
  } else if (!(one && all)) {
    TRY_ASSIGN(const std::set<std::string> names, entity.type == ConfigType::kGroup
                                                      ? groups_to_describe(cluster)
                                                      : list_config_names(cluster, entity.type));
    for (const std::string& name : names) entities.push_back({entity.type, name});
  }
  if (one) {
    // With --all Kafka's tool does not look, and the broker's refusal is what it prints.
    const bool known =
        all || std::any_of(entities.begin(), entities.end(),
                           [&](const Entity& each) { return each.name == entity.name; });
    if (!known) {
      streams.out << "The " << kind_of(entity).singular << " '" << entity.name
                  << "' doesn't exist and doesn't have dynamic config.\n";
      return {};
    }
    entities = {entity};
  }
  for (const Entity& each : entities) {
    TRY(describe_one(cluster, each, all, streams));
  }
  return {};
}

// The configs from the file and from the command line, which wins for a key in both.
Result<std::map<std::string, std::string>> additions_of(const Arguments& arguments) {
  std::map<std::string, std::string> out;
  if (const auto file = arguments.value("add-config-file")) {
    TRY_ASSIGN(const auto read, read_settings(*file));
    out.insert(read.begin(), read.end());
  }
  TRY_ASSIGN(const auto words, parse_additions(arguments.value_or("add-config", "")));
  for (const auto& [key, value] : words) out[key] = value;
  return out;
}

Result<void> alter(WireCluster& cluster, const Arguments& arguments, const Entity& entity,
                   Streams streams) {
  TRY_ASSIGN(const auto additions, additions_of(arguments));
  std::vector<std::string> removals;
  for (const std::string& text : arguments.values("delete-config")) {
    for (const absl::string_view key : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
      removals.emplace_back(absl::StripAsciiWhitespace(key));
    }
  }
  if (additions.empty() && removals.empty()) {
    return input_error(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified "
        "with --alter");
  }
  if (entity.type == ConfigType::kClient) {
    const std::string& key = additions.empty() ? removals.front() : additions.begin()->first;
    if (!may_have_credentials(entity) || !key.starts_with("SCRAM-")) {
      return alter_quotas(cluster, entity.clients, additions, removals, streams);
    }
    TRY(alter_credentials(cluster, entity.name, additions, removals));
    streams.out << "Completed updating config for user " << entity.name << ".\n";
    return {};
  }
  TRY(write_configs(cluster, entity.type, entity.name, additions, removals));
  if (entity.type == ConfigType::kBroker && entity.name.empty()) {
    streams.out << "Completed updating default config for brokers in the cluster.\n";
  } else {
    streams.out << "Completed updating config for " << kind_of(entity).singular << ' '
                << entity.name << ".\n";
  }
  return {};
}

}  // namespace

int configs(const std::vector<std::string>& words, Streams streams) {
  Invocation call(kConfigsPurpose, config_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (call.has("describe") == call.has("alter")) {
    return call.misuse("Command must include exactly one action: --describe, --alter");
  }
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  const auto entity = entity_of(call, words);
  if (!entity) return call.misuse(message_of(entity.error()));
  if (const std::string wrong = entity_mistake(call, *entity); !wrong.empty()) {
    return call.misuse(wrong);
  }
  const bool named =
      entity->type == ConfigType::kClient
          ? std::ranges::all_of(entity->clients, &QuotaTarget::named)
          : !entity->name.empty() || call.has("entity-default") || call.has("broker-defaults");
  if (call.has("alter") && !named) {
    return call.misuse("an entity name must be specified with --alter");
  }
  const auto cluster = find_cluster(call);
  Result<void> outcome = without_value(cluster);
  if (outcome) {
    outcome = call.has("describe") ? describe(**cluster, call, *entity, streams)
                                   : alter(**cluster, call, *entity, streams);
  }
  if (outcome) return 0;
  streams.err << "Error while executing config command with args '" << without_passwords(words)
              << "'\n"
              << message_of(outcome.error()) << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
