#include "cli/framework/grammar.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "common/version.h"

namespace barnabas::cli {
namespace {

constexpr const char* kExitCodes =
    "exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 exists, 5 unauthorized, 6 unreachable,\n"
    "            7 timed out, 8 precondition, 9 partial (status: 0 healthy, 1 degraded, 2 down,\n"
    "            5 unauthorized, 64 usage), 10 incompatible schema";

Format format_of(const std::string& word) {
  if (word == "wide") return Format::kWide;
  if (word == "json") return Format::kJson;
  if (word == "yaml") return Format::kYaml;
  if (word == "jsonl") return Format::kJsonl;
  return Format::kTable;
}

std::shared_ptr<Command> define(const CommandEntry& entry) {
  auto command = std::make_shared<Command>();
  entry.define(*command);
  CHECK(!command->run != !command->run_local) << entry.path << " must set run or run_local";
  return command;
}

struct AddOption {
  CLI::App& app;
  const Option& option;

  CLI::Option* operator()(bool* target) const {
    return app.add_flag(option.names, *target, option.help);
  }
  CLI::Option* operator()(std::vector<std::string>* target) const {
    CLI::Option* added = app.add_option(option.names, *target, option.help);
    return added->get_positional() ? added : added->allow_extra_args(false);
  }
  template <class T>
  CLI::Option* operator()(T* target) const {
    return app.add_option(option.names, *target, option.help);
  }
};

struct AddLimits {
  CLI::Option& option;

  void operator()(std::monostate) const {}
  template <class Number>
  void operator()(const std::pair<Number, Number>& limits) const {
    option.check(CLI::Range(limits.first, limits.second));
  }
};

void add_option(CLI::App& app, const Option& option) {
  CLI::Option* added = std::visit(AddOption{app, option}, option.target);
  if (option.is_required) added->required();
  if (!option.choices.empty()) added->check(CLI::IsMember(option.choices));
  std::visit(AddLimits{*added}, option.limits);
  if (option.excluded != nullptr) added->excludes(app.get_option(option.excluded));
}

}  // namespace

bool takes_verb(const CLI::App* app) {
  return !app->get_subcommands([](const CLI::App*) { return true; }).empty();
}

std::string path_of(const CLI::App* app) {
  if (app->get_parent() == nullptr) return app->get_name();
  return absl::StrCat(path_of(app->get_parent()), " ", app->get_name());
}

Grammar::Grammar(CommandTable table, CommandLine& line) : table_(table), line_(line) {
  app_.require_subcommand(1);
  app_.set_help_flag("-h,--help", "Show this help");
  app_.set_version_flag("--version", absl::StrCat("barnabas ", kVersion), "Show the version");
  app_.footer(kExitCodes);
  app_.option_defaults()->always_capture_default(false);
  Command common;
  common
      .option("--format", raw_.format,
              "Output format (default: table); wide shows every column, jsonl one item per line")
      .one_of({"table", "wide", "json", "yaml", "jsonl"});
  common.option("--wide", raw_.wide, "Same as --format wide");
  common.option("--no-headers", raw_.no_headers, "Omit table headers");
  common.option("-q,--quiet", line_.common.quiet, "Print data only");
  common.option("--timeout", raw_.timeout,
                "Time limit, such as 500ms or 2m (default: 10s for most subcommands)");
  common.option("--controllers", raw_.client.controllers,
                "Controllers as HOST:PORT,... (default: BARNABAS_CONTROLLERS, local ports "
                "9640-9642, or through a broker)");
  common.option("-b,--bootstrap,--bootstrap-server", raw_.client.bootstrap,
                "Brokers as HOST:PORT,... (default: BARNABAS_BROKERS, ask the controllers, or "
                "localhost:9092)");
  common.option("--command-config", raw_.client.command_config,
                "File with client properties, for TLS and SASL (default: BARNABAS_CONFIG)");
  common
      .option("--profile", raw_.client.profile,
              "Saved client properties, or none (default: BARNABAS_PROFILE, or the current "
              "profile)")
      .excludes("--command-config");
  common.option("-X", raw_.client.properties,
                "Client property as key=value: client.id, a TLS or SASL setting, or any librdkafka "
                "property for produce, consume and bench");
  for (const Option& option : common.options()) add_option(app_, option);
  for (const CommandEntry& entry : table) {
    if (entry.summary != nullptr) add(entry);
  }
}

namespace {

constexpr char kGuard = '\x01';

std::string without_leading_zeros(const std::string& number) {
  const size_t sign = number[0] == '-' || number[0] == '+' ? 1 : 0;
  if (sign == number.size() || number.find_first_not_of("0123456789", sign) != std::string::npos) {
    return number;
  }
  const size_t first = std::min(number.find_first_not_of('0', sign), number.size() - 1);
  return number.substr(0, sign) + number.substr(first);
}

void take_guard_off(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    const std::string type = option->get_type_name();
    const bool is_number = type.rfind("INT", 0) == 0 || type.rfind("UINT", 0) == 0;
    option->transform(CLI::Validator(
        [is_number](std::string& word) {
          if (!word.empty() && word[0] == kGuard) word.erase(0, 1);
          if (is_number && !word.empty()) word = without_leading_zeros(word);
          return std::string();
        },
        ""));
  }
  for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) take_guard_off(*verb);
}

}  // namespace

std::vector<std::string> Grammar::guarded(const std::vector<std::string>& words) {
  take_guard_off(app_);
  std::vector<std::string> out(words.rbegin(), words.rend());
  for (std::string& word : out) {
    if (word.size() > 1 && word.front() == '[' && word.back() == ']') word.insert(0, 1, kGuard);
  }
  return out;
}

void Grammar::add(const CommandEntry& entry) {
  const std::vector<std::string> path = absl::StrSplit(entry.path, ' ');
  CHECK_LE(path.size(), 2U) << entry.path;
  CLI::App* parent = path.size() == 1 ? &app_ : app_.get_subcommand(path.front());
  CLI::App* app = parent->add_subcommand(path.back(), entry.summary);
  app->fallthrough();
  if (entry.define == nullptr) {
    app->require_subcommand(1);
    return;
  }
  const std::shared_ptr<Command> command = define(entry);
  app->callback([this, &entry, command] {
    line_.path = entry.path;
    line_.command = command;
  });
  if (command->watchable) {
    add_option(*app, {"--watch", &line_.common.watch, "Refresh every second until Ctrl-C"});
  }
  for (const Option& option : command->options()) add_option(*app, option);
}

bool Grammar::select_hidden(const std::string& name) {
  for (const CommandEntry& entry : table_) {
    if (entry.summary != nullptr || name != entry.path) continue;
    line_.path = entry.path;
    line_.command = define(entry);
    return true;
  }
  return false;
}

Result<void> Grammar::finish_common(const Environment& environment) {
  line_.common.format = format_of(raw_.format);
  if (raw_.wide && line_.common.format == Format::kTable) line_.common.format = Format::kWide;
  line_.common.headers = !raw_.no_headers;
  if (!raw_.timeout.empty()) {
    const auto timeout = parse_duration(raw_.timeout);
    if (!timeout.has_value() || timeout->count() == 0) {
      return usage_problem(absl::StrCat("--timeout ", raw_.timeout, " is not a time"),
                           "a number with a unit is expected",
                           "--timeout 500ms, --timeout 10s, --timeout 2m");
    }
    line_.common.timeout = *timeout;
    line_.common.timeout_given = true;
  } else {
    line_.common.timeout = line_.command->default_timeout;
  }
  return read_client_settings(raw_.client, environment, line_);
}

Result<void> Grammar::finish(const std::vector<std::string>& words, const Environment& environment,
                             int64_t now_ms) {
  CHECK(line_.command != nullptr);
  TRY(finish_common(environment));
  for (const Command::Validator& step : line_.command->validators()) {
    TRY(step({line_.common, words, now_ms}));
  }
  return {};
}

std::pair<CLI::App*, std::string> Grammar::first_unknown(const std::vector<std::string>& words) {
  CLI::App* app = &app_;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--") break;
    if (word.size() > 1 && word[0] == '-') {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* option = nullptr;
      for (CLI::App* at = app; at != nullptr && option == nullptr; at = at->get_parent()) {
        option = at->get_option_no_throw(name);
      }
      const bool digits = word.find_first_not_of("-0123456789") == std::string::npos;
      const bool joined = word[1] != '-' && word.size() > 2;  // -n10
      if (option == nullptr && !digits && !joined) return {app, name};
      if (option != nullptr && option->get_expected_min() > 0 && name.size() == word.size()) ++i;
      continue;
    }
    if (!takes_verb(app)) continue;
    const auto found =
        app->get_subcommands([&](CLI::App* verb) { return verb->get_name() == word; });
    if (found.empty()) return {app, word};
    app = found.front();
  }
  return {app, ""};
}

}  // namespace barnabas::cli
