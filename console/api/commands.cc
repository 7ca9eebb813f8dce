// Runs a `barnabas` command in this process, so the console has the CLI's checks and advice:
//
//   {"command": "topic create", "names": ["orders"], "--partitions": 3}
//
// No command line is parsed. Values go straight into the command's options, and only into those
// that kAllowedCommands lists, so a request cannot name a file or other credentials.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/admin_grpc.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

enum class Effect {
  kReads,
  kChanges,
  kChangesWithExecute,  // a preview without --execute
};

struct AllowedCommand {
  const char* name;
  void (*define)(cli::Command&);
  Effect effect;
  // Separated by spaces. "!" marks an option that a request must have.
  const char* options;
  const char* fixed_flags = "";  // always set
};

constexpr AllowedCommand kAllowedCommands[] = {
    {"status", cli::define_status, Effect::kReads, ""},
    {"config describe", cli::define_config_describe, Effect::kReads, "--topic --group --node"},
    {"config set", cli::define_config_set, Effect::kChanges, "--topic --group changes --unset"},
    {"topic create", cli::define_topic_create, Effect::kChanges,
     "names --partitions --replicas --config"},
    {"topic add-partitions", cli::define_topic_add_partitions, Effect::kChanges,
     "topic --partitions"},
    {"topic delete", cli::define_topic_delete, Effect::kChanges, "topics"},
    {"group seek", cli::define_group_seek, Effect::kChangesWithExecute,
     "group --topic --to --execute"},
    {"group delete", cli::define_group_delete, Effect::kChanges, "groups"},
    {"share reset", cli::define_share_reset, Effect::kChangesWithExecute,
     "group --topic --to --execute"},
    {"share delete", cli::define_share_delete, Effect::kChanges, "group"},
    {"txn describe", cli::define_txn_describe, Effect::kReads, "ids"},
    {"txn find-hanging", cli::define_txn_find_hanging, Effect::kReads, ""},
    {"txn abort", cli::define_txn_abort, Effect::kChanges, "id --topic --start-offset"},
    {"partition move", cli::define_partition_move, Effect::kChanges,
     "topic --to --replication-factor --throttle --cancel", "--no-wait"},
    {"balance --plan", cli::define_balance, Effect::kReads, "", "--plan"},
    {"balance", cli::define_balance, Effect::kChanges, "--throttle --cancel", "--yes --no-wait"},
    // Without a password, these two would read stdin.
    {"user add", cli::define_user_add, Effect::kChanges, "name !--password"},
    {"user passwd", cli::define_user_passwd, Effect::kChanges, "name !--password"},
    {"user delete", cli::define_user_delete, Effect::kChanges, "name"},
    {"acl add", cli::define_acl_add, Effect::kChanges,
     "principal --op --topic --group --transactional-id --cluster --prefix --host --deny"},
    {"acl remove", cli::define_acl_remove, Effect::kChanges,
     "principal --op --topic --group --transactional-id --cluster --prefix --host --deny"},
    {"acl test", cli::define_acl_test, Effect::kReads,
     "principal --op --topic --group --transactional-id --cluster --host"},
};

using Names = std::set<std::string>;

Names split_names(const char* text, char separator) {
  return absl::StrSplit(text, separator, absl::SkipEmpty());
}

// Copies one parameter into the variable of an option.
struct AssignOption {
  Params& params;
  const std::string& name;
  const cli::Option& option;

  template <class Number>
  Number number() const {
    std::pair limits(std::numeric_limits<Number>::min(), std::numeric_limits<Number>::max());
    if (const auto* own = std::get_if<decltype(limits)>(&option.limits)) limits = *own;
    return static_cast<Number>(params.number(name, 0, limits.first, limits.second));
  }
  std::string text() const {
    return option.choices.empty() ? params.text(name)
                                  : option.choices[params.choice(name, option.choices)];
  }

  void operator()(bool* target) const { *target = params.flag(name); }
  void operator()(int32_t* target) const { *target = number<int32_t>(); }
  void operator()(int64_t* target) const { *target = number<int64_t>(); }
  void operator()(std::optional<int32_t>* target) const { *target = number<int32_t>(); }
  void operator()(std::string* target) const { *target = text(); }
  void operator()(std::optional<std::string>* target) const { *target = text(); }
  void operator()(std::optional<double>*) const { params.reject(name + " is not supported"); }
  void operator()(std::vector<std::string>* target) const {
    *target = params.list(name);
    for (const std::string& value : *target) {
      if (value.size() <= kMaxParamBytes) continue;
      params.reject(absl::StrCat(name, " is longer than ", kMaxParamBytes, " bytes"));
    }
  }
};

void assign_options(const AllowedCommand& allowed, const cli::Command& command, Params& params) {
  const Names listed = split_names(allowed.options, ' ');
  const Names fixed = split_names(allowed.fixed_flags, ' ');
  Names assigned = {"command"};
  for (const cli::Option& option : command.options()) {
    bool is_set = false;
    bool is_required = option.is_required;
    for (const std::string& name : split_names(option.names, ',')) {
      if (fixed.contains(name)) *std::get<bool*>(option.target) = true;
      is_required |= listed.contains("!" + name);
      if (!params.has(name) || !(listed.contains(name) || listed.contains("!" + name))) continue;
      std::visit(AssignOption{params, name, option}, option.target);
      assigned.insert(name);
      is_set = true;
    }
    if (is_required && !is_set) params.reject(absl::StrCat(option.names, " is missing"));
    if (is_set && option.excluded != nullptr && params.has(option.excluded)) {
      params.reject(absl::StrCat(option.names, " excludes ", option.excluded));
    }
  }
  for (const auto& [name, values] : params.values()) {
    if (!assigned.contains(name)) {
      params.reject(absl::StrCat(allowed.name, " takes no ", name.substr(0, 100), " here"));
    }
  }
}

// For the log.
std::string options_text(const Params& params) {
  constexpr size_t kMaxLoggedBytes = 1000;
  std::string text;
  for (const auto& [name, values] : params.values()) {
    if (name == "command" || name == "--password") continue;
    absl::StrAppend(&text, " ", name, "=", absl::StrJoin(values, ","));
  }
  return text.substr(0, kMaxLoggedBytes);
}

// The inverse of cli::to_json().
std::optional<client::Problem> parse_problem(const std::string& line) {
  if (!line.starts_with("{\"error\":{\"exit\":")) return std::nullopt;
  const auto document = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (document.is_discarded()) return std::nullopt;
  const nlohmann::json& error = document["error"];
  const auto text = [&](const char* name) {
    const auto found = error.find(name);
    return found != error.end() && found->is_string() ? found->get<std::string>() : "";
  };
  const auto exit = error["exit"].is_number_integer() ? error["exit"].get<client::ExitCode>()
                                                      : client::ExitCode::kFailed;
  return client::Problem{exit, text("tried"), text("came_back"), text("cause"), text("next")};
}

client::Result<std::string> command_response(const std::string& out, const std::string& err) {
  std::vector<std::string> notes;
  std::vector<client::Problem> problems;
  for (const absl::string_view line : absl::StrSplit(err, '\n', absl::SkipEmpty())) {
    if (auto problem = parse_problem(std::string(line))) {
      problems.push_back(*std::move(problem));
    } else {
      notes.emplace_back(line);
    }
  }
  if (problems.size() > 1) {
    absl::StrAppend(&problems[0].came_back, " (the first of ", problems.size(), " errors)");
  }
  if (!problems.empty()) return problems[0];
  const std::string result = out.substr(0, out.find('\n'));
  return cli::JsonObject()
      .add_json("result", result.starts_with('{') ? result : "null")
      .add_json("notes", cli::json_strings(notes))
      .text();
}

}  // namespace

client::Result<std::string> run_command(Call& call) {
  const std::string name = call.params.required_text("command");
  const auto* const allowed = std::ranges::find(kAllowedCommands, name, &AllowedCommand::name);
  if (allowed == std::end(kAllowedCommands)) {
    return bad_request("the console does not run the command " + name.substr(0, 100));
  }
  cli::Command command;
  allowed->define(command);
  assign_options(*allowed, command, call.params);
  const bool changes =
      allowed->effect == Effect::kChanges ||
      (allowed->effect == Effect::kChangesWithExecute && call.params.flag("--execute"));
  if (call.params.problem()) return *call.params.problem();
  if (changes) {
    if (auto problem = call.begin_change("run " + name)) return *problem;
    call.change += options_text(call.params);
  }
  cli::CommonOptions common;
  common.format = cli::Format::kJson;
  common.timeout = call.timeout;
  common.connection = call.connection;
  const std::vector<std::string> no_words;
  for (const cli::Command::Validator& validate : command.validators()) {
    if (auto problem = validate({common, no_words, call.now_ms})) {
      if (problem->exit == client::ExitCode::kUsage) problem->tried = "run " + name;
      return *problem;
    }
  }
  std::ostringstream out;
  std::ostringstream err;
  const cli::Output output{out, err, cli::Format::kJson};
  const client::Patience patience = client::real_patience();
  command.run({call.controllers, call.brokers, output, common, patience, call.now_ms});
  return command_response(out.str(), err.str());
}

}  // namespace barnabas::console
