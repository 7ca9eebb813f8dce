// barnabas explain, barnabas config explain, barnabas config list: what needs no cluster.

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>

#include "cli/commands/config/config_flags.h"
#include "cli/commands/config/config_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/connection/error_advice.h"
#include "client/operations/settings.h"
#include "client/text/words.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::cli {
namespace {

struct ExitMeaning {
  int code;
  const char* meaning;
  const char* next;
};

constexpr ExitMeaning kExits[] = {
    {0, "done", "nothing"},
    {1, "failed, and no other exit code applies", "read the error on stderr"},
    {2, "the command line was not understood (status: 64, because its 2 is \"down\")",
     "barnabas SUBCOMMAND --help"},
    {3, "the named resource does not exist", "barnabas topic list, group list, node list"},
    {4, "the resource already exists", "--if-not-exists makes this a success"},
    {5, "not authorised", "ask the cluster's administrator"},
    {6, "the cluster cannot be reached at its address",
     "--controllers or --bootstrap (BARNABAS_CONTROLLERS, BARNABAS_BROKERS); barnabas doctor"},
    {7, "timed out; the request may have taken effect",
     "check the result before retrying; --timeout gives more time"},
    {8, "refused because it would lose availability, or because too few nodes are running",
     "barnabas status"},
    {9, "the request succeeded in part", "stderr names the part that failed"},
    {10, "the schema is not compatible with an earlier version",
     "barnabas schema check SUBJECT FILE explains each break"},
    {64, "status: the command line was not understood", "barnabas status --help"},
};

// An error's name in client libraries or older versions, reduced to its letters and without
// "Exception" and "Error".
struct Alias {
  const char* name;
  ErrorCode code;
};

constexpr Alias kAliases[] = {
    {"COORDINATORLOADINPROGRESS", ErrorCode::kCoordinatorLoadInProgress},
    {"CORRUPTRECORD", ErrorCode::kCorruptMessage},
    {"DISCONNECT", ErrorCode::kNetworkException},
    {"GROUPCOORDINATORNOTAVAILABLE", ErrorCode::kCoordinatorNotAvailable},
    {"GROUPLOADINPROGRESS", ErrorCode::kCoordinatorLoadInProgress},
    {"GROUPNOTEMPTY", ErrorCode::kNonEmptyGroup},
    {"INVALIDCONFIGURATION", ErrorCode::kInvalidConfig},
    {"INVALIDMSG", ErrorCode::kCorruptMessage},
    {"INVALIDMSGSIZE", ErrorCode::kInvalidFetchSize},
    {"INVALIDTOPIC", ErrorCode::kInvalidTopicException},
    {"MSGSIZETOOLARGE", ErrorCode::kMessageTooLarge},
    {"NOTCOORDINATORFORGROUP", ErrorCode::kNotCoordinator},
    {"NOTLEADERFORPARTITION", ErrorCode::kNotLeaderOrFollower},
    {"RECORDBATCHTOOLARGE", ErrorCode::kRecordListTooLarge},
    {"RECORDTOOLARGE", ErrorCode::kMessageTooLarge},
    {"TIMEOUT", ErrorCode::kRequestTimedOut},
    {"TOPICEXISTS", ErrorCode::kTopicAlreadyExists},
    {"UNKNOWNTOPICORPART", ErrorCode::kUnknownTopicOrPartition},
};

// NotEnoughReplicasException, NOT_ENOUGH_REPLICAS and not-enough-replicas are one.
std::string bare(const std::string& name) {
  std::string out;
  for (const char c : name) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c))) out += absl::ascii_toupper(c);
  }
  for (const std::string ending : {"EXCEPTION", "ERROR"}) {
    if (out.ends_with(ending)) out.erase(out.size() - ending.size());
  }
  return out;
}

const client::ErrorAdvice* advice_by_name(const std::string& name) {
  const std::string wanted = bare(name);
  if (wanted.empty()) return nullptr;
  for (const client::ErrorAdvice& advice : client::all_error_advice()) {
    if (bare(std::string(kafka::error_name(advice.code))) == wanted) return &advice;
  }
  for (const Alias& alias : kAliases) {
    if (wanted == alias.name) return client::error_advice(alias.code);
  }
  return nullptr;
}

void line(const Output& output, const char* title, const std::string& value) {
  if (!value.empty()) output.out << "  " << title << value << '\n';
}

int print_error(const Output& output, const client::ErrorAdvice& advice) {
  const std::string next = absl::StrReplaceAll(advice.next, {{"%s", "NAME"}});
  const std::string name = std::string(kafka::error_name(advice.code));
  const bool retriable = kafka::is_retriable(advice.code);
  if (output.data()) {
    output.print_data(Json{{"error", name},
                           {"code", static_cast<int>(advice.code)},
                           {"retriable", retriable},
                           {"exit", static_cast<int>(advice.exit)},
                           {"cause", advice.cause},
                           {"next", next}});
    return 0;
  }
  output.out << name << ' ' << static_cast<int>(advice.code)
             << (retriable ? "   (clients retry automatically)" : "") << '\n';
  line(output, "cause:  ", advice.cause);
  line(output, "next:   ", next);
  line(output, "exit:   ", absl::StrCat(static_cast<int>(advice.exit)));
  return 0;
}

int print_exit(const Output& output, const ExitMeaning& exit) {
  if (output.data()) {
    output.print_data(Json{{"exit", exit.code}, {"meaning", exit.meaning}, {"next", exit.next}});
    return 0;
  }
  output.out << "exit code " << exit.code << '\n';
  line(output, "means:  ", exit.meaning);
  line(output, "next:   ", exit.next);
  return 0;
}

// A key store's or trust store's key, which can be changed at runtime with a listener's prefix.
bool is_listener_store_key(const ConfigKey& key) {
  const ConfigKey* const found =
      metadata::find_runtime_key("listener.name.any." + std::string(key.name));
  return found != nullptr && found->has_effect;
}

// How to change it, as one would type it.
std::string how(const ConfigKey& key, bool of_topic) {
  if (of_topic) {
    return absl::StrCat("barnabas config set --topic NAME ", std::string(key.name), "=VALUE");
  }
  if (metadata::find_group_key(key.name) != nullptr) {
    return absl::StrCat("barnabas config set --group ID ", std::string(key.name), "=VALUE");
  }
  if (is_listener_store_key(key)) {
    return absl::StrCat("barnabas config set --node ID listener.name.LISTENER.",
                        std::string(key.name),
                        "=VALUE   (or in the broker's properties file, then restart it)");
  }
  switch (key.change) {
    case KeyChange::kRuntime:
      return absl::StrCat("barnabas config set --cluster ", std::string(key.name),
                          "=VALUE   (or --node ID, or in the broker's properties file)");
    case KeyChange::kFile:
      return metadata::find_controller_key(key.name) != nullptr
                 ? "in the controllers' properties files, then restart them one at a time"
                 : "in the broker's properties file, then restart it";
    case KeyChange::kBroker:
      if (metadata::find_static_broker_key(key.name) != nullptr) {
        return absl::StrCat("barnabas config set --node ID ", std::string(key.name),
                            "=VALUE   (or in the broker's properties file, then restart it)");
      }
      return absl::StrCat("barnabas config set --cluster ", std::string(key.name),
                          "=VALUE   (or --node ID)");
    default:
      return absl::StrCat("barnabas config set --cluster ", std::string(key.name), "=VALUE");
  }
}

int print_key(const Output& output, const ConfigKey& key) {
  const bool of_topic = metadata::find_topic_key(key.name) != nullptr;
  const bool of_controller = metadata::find_controller_key(key.name) != nullptr;
  const bool of_group = metadata::find_group_key(key.name) != nullptr;
  const std::string of = of_topic        ? "topic"
                         : of_group      ? "group"
                         : of_controller ? "controller"
                                         : "broker";
  if (output.data()) {
    output.print_data(
        Json{{"key", std::string(key.name)},
             {"of", of},
             {"type", std::string(metadata::type_name(key.type))},
             {"default", std::string(key.default_value)},
             {"allowed", metadata::allowed_values(key)},
             {of_group ? "for_all_groups" : "for_all_topics", std::string(key.broker_key)},
             {"has_effect", key.has_effect},
             {"change", how(key, of_topic)},
             {"documentation", std::string(key.documentation)}});
    return 0;
  }
  output.out << key.name << "   (" << of << ")\n  " << key.documentation << '\n';
  line(output, "type:     ", std::string(metadata::type_name(key.type)));
  line(output,
       "default:  ", key.default_value.empty() ? "(empty)" : std::string(key.default_value));
  line(output, "allowed:  ", metadata::allowed_values(key));
  line(output, "for all:  ", std::string(key.broker_key));
  line(output, "change:   ", how(key, of_topic));
  if (!key.has_effect) line(output, "note:     ", "accepted and kept, but it has no effect here");
  return 0;
}

std::vector<std::string> error_names() {
  std::vector<std::string> out;
  for (const client::ErrorAdvice& advice : client::all_error_advice()) {
    out.push_back(std::string(kafka::error_name(advice.code)));
  }
  return out;
}

int unknown(const Output& output, const std::string& what, const std::string& kind,
            const std::vector<std::string>& candidates, const char* next) {
  const std::string meant = client::nearest(what, candidates);
  return output.fail({ExitCode::kNotFound, absl::StrCat("explain ", what),
                      absl::StrCat(what, " is not ", kind), client::cause_of_unknown(meant),
                      meant.empty() ? next : absl::StrCat("barnabas explain ", meant)});
}

}  // namespace

int explain(const Output& output, const std::string& what) {
  int number = 0;
  const std::string upper = absl::AsciiStrToUpper(what);
  if (upper.starts_with("EXIT")) {
    const size_t digits = upper.find_first_of("0123456789");
    const bool is_number =
        digits != std::string::npos && absl::SimpleAtoi(upper.substr(digits), &number);
    for (const ExitMeaning& exit : kExits) {
      if (is_number && exit.code == number) return print_exit(output, exit);
    }
    return unknown(output, what, "an exit code of this command", {}, "barnabas explain exit:8");
  }
  if (absl::SimpleAtoi(what, &number)) {
    const client::ErrorAdvice* advice = client::error_advice(static_cast<ErrorCode>(number));
    if (advice != nullptr && std::in_range<int16_t>(number)) return print_error(output, *advice);
    return unknown(output, what, "a Kafka error code", {}, "a number from -1 to 136");
  }
  if (const client::ErrorAdvice* advice = advice_by_name(what)) return print_error(output, *advice);
  if (const ConfigKey* key = client::find_key(what)) return print_key(output, *key);
  std::vector<std::string> candidates = error_names();
  for (std::string& key : client::all_keys()) candidates.push_back(std::move(key));
  const bool like_error = what.find('.') == std::string::npos;
  return unknown(output, like_error && client::nearest(what, candidates).empty() ? upper : what,
                 "a Kafka error or a setting", candidates,
                 "barnabas config list   or a number from -1 to 136");
}

int config_explain(const Output& output, const std::string& key) {
  if (const ConfigKey* found = client::find_key(key)) return print_key(output, *found);
  return unknown(output, key, "setting", client::all_keys(), "barnabas config list");
}

int config_list(const Output& output, const ConfigOptions& options) {
  const auto asked = [&](ConfigTarget::Kind kind) {
    return options.targets.empty() ||
           std::any_of(options.targets.begin(), options.targets.end(),
                       [&](const ConfigTarget& target) { return target.kind == kind; });
  };
  struct Row {
    const ConfigKey* key;
    const char* of;

    bool is_dynamic_file_key() const {
      return std::string_view(of) == "file" &&
             (key->change != KeyChange::kFile || is_listener_store_key(*key));
    }
  };
  std::vector<Row> rows;
  if (asked(ConfigTarget::Kind::kTopic)) {
    for (const ConfigKey& key : metadata::topic_keys()) rows.push_back({&key, "topic"});
  }
  if (asked(ConfigTarget::Kind::kGroup)) {
    for (const ConfigKey& key : metadata::group_keys()) rows.push_back({&key, "group"});
  }
  if (asked(ConfigTarget::Kind::kCluster) || asked(ConfigTarget::Kind::kNode)) {
    for (const ConfigKey& key : metadata::broker_keys()) rows.push_back({&key, "broker"});
  }
  for (const ConfigKey& key : metadata::static_broker_keys()) {
    if (asked(ConfigTarget::Kind::kNode) ||
        (asked(ConfigTarget::Kind::kCluster) && key.change == KeyChange::kRuntime)) {
      rows.push_back({&key, "file"});
    }
  }
  if (options.targets.empty()) {
    for (const ConfigKey& key : metadata::controller_keys()) rows.push_back({&key, "controller"});
  }
  if (output.data()) {
    std::vector<Json> keys;
    for (const Row& row : rows) {
      keys.push_back(Json{{"key", std::string(row.key->name)},
                          {"of", row.of},
                          {"type", std::string(metadata::type_name(row.key->type))},
                          {"default", std::string(row.key->default_value)},
                          {"allowed", metadata::allowed_values(*row.key)},
                          {"has_effect", row.key->has_effect},
                          {"change", how(*row.key, std::string_view(row.of) == "topic")},
                          {"documentation", std::string(row.key->documentation)}});
    }
    output.print_data(Json{{"keys", keys}}, "keys");
    return 0;
  }
  Table table({{"key"}, {"of"}, {"type"}, {"default"}, {"allowed"}, {"note"}, {"meaning"}});
  for (const Row& row : rows) {
    if (output.quiet) {
      output.out << std::string(row.key->name) << '\n';
      continue;
    }
    table.add({std::string(row.key->name), row.of, std::string(metadata::type_name(row.key->type)),
               std::string(row.key->default_value), metadata::allowed_values(*row.key),
               !row.key->has_effect        ? "no effect"
               : row.is_dynamic_file_key() ? "also at runtime"
                                           : "",
               output.wide() ? std::string(row.key->documentation) : ""});
  }
  if (!output.quiet) output.print(table);
  return 0;
}

void define_config_list(Command& command) {
  auto& options = command.store<ConfigOptions>();
  target_options(command, options, 0, SIZE_MAX);
  command.run = [&](const Context& context) { return config_list(context.output, options); };
}

void define_config_explain(Command& command) {
  auto& key = command.store<std::string>();
  command.option("key", key, "Config name, such as retention.ms").required();
  command.validate([&](const Input&) -> Result<void> {
    key = client::full_key(key);
    return {};
  });
  command.run = [&](const Context& context) { return config_explain(context.output, key); };
}

void define_explain(Command& command) {
  auto& what = command.store<std::string>();
  command.option("what", what, "Such as NOT_ENOUGH_REPLICAS, 19, retention.ms or exit:8")
      .required();
  command.run = [&](const Context& context) { return explain(context.output, what); };
}

}  // namespace barnabas::cli
