// The operations that the pages share with the CLI. They have the CLI's names and options:
//
//   {"command": "topic create", "names": ["orders"], "--partitions": 3}
//
// The response is {"result": what the CLI prints as JSON, "notes": [...]}.

#include "console/api/commands.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "client/admin_grpc.h"
#include "client/health/health.h"
#include "client/operations/configs.h"
#include "client/operations/dead_letters.h"
#include "client/operations/share_groups.h"
#include "client/operations/topics.h"
#include "client/operations/transactions.h"
#include "client/operations/trash.h"
#include "client/operations/trim.h"
#include "client/text/message_json.h"
#include "common/escape.h"

namespace barnabas::console {
namespace {

template <class Answer>
CommandResponse respond_with_topics(const Answer& answer, const Notes& notes = {}) {
  const auto check = [](const auto& topic) { return client::check_topic(topic); };
  return respond(client::message_json(answer), notes, problems_of(answer.topics(), check));
}

Notes effect_warnings(const client::KeyValues& settings, Notes notes = {}) {
  for (const auto& [key, value] : settings) {
    notes.push_back(client::effect_warning(key, value).value_or(""));
  }
  return notes;
}

CommandResponse show_status(Call& call, CommandOptions& given) {
  TRY(given.begin(/*changes=*/false));
  if (const auto active = call.check_quorum(); !active) {
    // cluster_status() would wait for an active controller, and so would any relayed request.
    const auto quorum = call.controllers.relay() != nullptr
                            ? active.error()
                            : client::describe_quorum(call.controllers);
    client::ClusterStatus known;
    if (quorum) {
      known.quorum = quorum.value();
      known.health = {client::kStatusDegraded, {"no controller is active"}, {}};
    } else if (quorum.error().exit == client::ExitCode::kUnauthorised) {
      return quorum.error();
    } else {
      known.health = {client::kStatusDown, {"no controller responds"}, {}};
    }
    return respond(client::status_json(known));
  }
  TRY_ASSIGN(const auto status, client::cluster_status(call.controllers));
  return respond(client::status_json(status));
}

client::Result<std::vector<client::Setting>> read_settings(Call& call,
                                                           const client::ConfigTarget& target,
                                                           std::string& note) {
  const bool is_topic = target.kind == client::ConfigTarget::Kind::kTopic;
  if ((!is_topic && target.kind != client::ConfigTarget::Kind::kGroup) ||
      call.check_quorum().has_value()) {
    return client::settings_of(call.controllers, &call.brokers, target, note);
  }
  const std::string tried = "read the settings of " + client::name_of(target);
  TRY_ASSIGN(const auto values, call.brokers.configs(call.brokers.pool().any(tried),
                                                     is_topic ? client::kTopic : client::kGroup,
                                                     target.name, tried, target.name));
  return client::settings_from_broker(target, values);
}

// Where a broker's setting can be changed.
const char* scope_of(const client::Setting& setting) {
  const ConfigKey* const about = setting.about;
  if (about == nullptr) return "file";
  // The keys of a listener's store change together, and some are passwords.
  if (about->name != setting.key && about->has_effect) return "cli";
  if (about->change == KeyChange::kFile) return "file";
  return about->change == KeyChange::kCluster ? "cluster" : "node";
}

CommandResponse config_describe(Call& call, CommandOptions& given) {
  const client::TargetNames names{given.list("--topic"), given.list("--group"),
                                  given.list("--node"), given.flag("--cluster")};
  TRY(given.begin(/*changes=*/false));
  client::ConfigOptions options;
  TRY(client::parse_targets(names, 1, 1, options));
  const client::ConfigTarget& target = options.targets.front();
  std::string note;
  TRY_ASSIGN(const auto settings, read_settings(call, target, note));
  Json result = client::settings_json(target, settings, /*all=*/true);
  for (size_t i = 0; i < settings.size(); ++i) {
    result["configs"][i]["scope"] = scope_of(settings[i]);
  }
  return respond(std::move(result), {note});
}

CommandResponse config_set(Call& call, CommandOptions& given) {
  const client::TargetNames names{given.list("--topic"), given.list("--group"),
                                  given.list("--node"), given.flag("--cluster")};
  const auto changes = given.list("changes");
  client::ConfigOptions options;
  options.unset = given.list("--unset");
  TRY(given.begin(/*changes=*/true));
  TRY(client::parse_targets(names, 1, 1, options));
  TRY(client::parse_pairs("", changes, options.changes));
  client::remove_units(options.changes);
  TRY(client::check_config_changes(options));
  TRY_ASSIGN(const auto changed, client::change_settings(call.controllers, &call.brokers,
                                                         options.targets.front(), options));
  return respond(client::changes_json(options, changed.changes),
                 effect_warnings(options.changes, {changed.note}));
}

CommandResponse topic_create(Call& call, CommandOptions& given) {
  client::TopicCreateOptions options;
  options.names = given.required_list("names");
  options.partitions =
      static_cast<int32_t>(given.number("--partitions", 1, INT32_MAX).value_or(-1));
  options.replicas = static_cast<int32_t>(given.number("--replicas", 1, INT32_MAX).value_or(-1));
  const auto configs = given.list("--config");
  TRY(given.begin(/*changes=*/true));
  TRY(client::parse_pairs("--config", configs, options.configs));
  client::remove_units(options.configs);
  TRY_ASSIGN(const auto created, client::create_topics(call.controllers, options));
  return respond_with_topics(created, effect_warnings(options.configs));
}

CommandResponse topic_add_partitions(Call& call, CommandOptions& given) {
  client::AddPartitionsOptions options;
  options.name = given.required_text("topic");
  options.total = static_cast<int32_t>(given.number("--partitions", 1, INT32_MAX).value_or(-1));
  TRY(given.begin(/*changes=*/true));
  TRY(client::check_partition_count(options));
  TRY_ASSIGN(const auto added, client::add_partitions(call.controllers, options));
  return respond_with_topics(added.answer);
}

CommandResponse topic_delete(Call& call, CommandOptions& given) {
  const auto names = given.required_list("topics");
  const bool purge = given.flag("--purge");
  TRY(given.begin(/*changes=*/true));
  TRY_ASSIGN(const auto deleted, client::delete_topics(call.controllers, names, purge));
  return respond_with_topics(deleted);
}

CommandResponse topic_undelete(Call& call, CommandOptions& given) {
  client::UndeleteOptions options;
  options.name = given.required_text("topic");
  options.new_name = given.text("--as").value_or("");
  options.id = given.text("--id").value_or("");
  options.replace = given.flag("--replace");
  TRY(given.begin(/*changes=*/true));
  TRY_ASSIGN(const auto topic, client::undelete_topic(call.controllers, options));
  return respond(client::message_json(topic), {client::undelete_warning(topic)});
}

CommandResponse topic_purge(Call& call, CommandOptions& given) {
  client::PurgeOptions options;
  options.names = given.required_list("topics");
  options.id = given.text("--id").value_or("");
  TRY(given.begin(/*changes=*/true));
  TRY_ASSIGN(const auto purged, client::purge_topics(call.controllers, options));
  return respond(client::message_json(purged), {},
                 problems_of(purged.topics(), client::check_purged));
}

CommandResponse topic_trim(Call& call, CommandOptions& given) {
  const std::string topic = given.required_text("topic");
  const std::string before = given.required_text("--before");
  TRY(given.begin(/*changes=*/true));
  client::TopicChoice choice;
  client::Position position;
  TRY(client::parse_choice(topic, choice));
  TRY(client::parse_place("--before", before, call.now_ms, false, position));
  TRY_ASSIGN(const auto trimmed,
             client::trim_topic(call.brokers, choice, position, /*dry_run=*/false));
  return respond(client::trimmed_json(choice.topic, trimmed, /*dry_run=*/false), {},
                 problems_of(trimmed, &client::TrimmedPartition::result));
}

// Starts from the brokers that the call can find, which it can without a quorum too.
client::ShareContext connect_shares(Call& call) {
  client::ConnectionSettings connection = call.connection;
  if (connection.bootstrap.empty() &&
      call.brokers.pool().refresh({}, "find the brokers").has_value()) {
    for (const client::Node& node : call.brokers.pool().nodes()) {
      absl::StrAppend(&connection.bootstrap, connection.bootstrap.empty() ? "" : ",",
                      node.endpoint);
    }
  }
  return {call.controllers, connection, call.timeout};
}

template <bool kIsShareGroup>
CommandResponse group_seek(Call& call, CommandOptions& given) {
  client::GroupSeekOptions options;
  options.group = given.required_text("group");
  const auto topics = given.list("--topic");
  const std::string to = given.required_text("--to");
  options.execute = given.flag("--execute");
  TRY(given.begin(/*changes=*/options.execute));
  TRY(client::parse_choices(topics, options.topics));
  TRY(client::parse_place("--to", to, call.now_ms, true, options.to));
  TRY_ASSIGN(const auto plan, [&] {
    if (!kIsShareGroup) return client::seek_group(call.brokers, options);
    client::ShareContext shares = connect_shares(call);
    return client::reset_share_group(shares, options);
  }());
  return respond(client::offset_changes_json(options, plan, !kIsShareGroup), {plan.note},
                 problems_of(plan.offsets, &client::OffsetChange::result));
}

CommandResponse group_delete(Call& call, CommandOptions& given) {
  const auto names = given.required_list("groups");
  TRY(given.begin(/*changes=*/true));
  TRY_ASSIGN(const auto groups, client::delete_named_groups(call.brokers, names));
  return respond(client::deleted_groups_json(groups), {},
                 problems_of(groups, &client::DeletedGroup::result));
}

CommandResponse share_delete(Call& call, CommandOptions& given) {
  const std::string group = given.required_text("group");
  TRY(given.begin(/*changes=*/true));
  client::ShareContext shares = connect_shares(call);
  TRY(client::delete_share_group(shares, group));
  return respond(client::deleted_share_json(group, /*whole=*/true, {}));
}

CommandResponse share_redrive(Call& call, CommandOptions& given) {
  constexpr int64_t kMaxRedriven = 10'000;
  client::RedriveOptions options;
  options.group = given.required_text("group");
  options.dead_letter_topic = given.text("--from").value_or("");
  options.target_topic = given.text("--to-topic").value_or("");
  options.max_records = given.number("--count", 1, kMaxRedriven).value_or(kMaxRedriven);
  options.execute = given.flag("--execute");
  options.timestamp_ms = call.now_ms;
  TRY(given.begin(/*changes=*/options.execute));
  client::ShareContext shares = connect_shares(call);
  TRY(client::complete_redrive_options(shares, options));
  options.until = std::chrono::steady_clock::now() + call.timeout;
  client::RedriveReport report = client::redrive(shares.cluster, options);
  if (!report.result) {
    if (options.execute && !report.redriven.empty()) {
      report.result.error().came_back += " (some records were sent before that)";
    }
    return report.result.error();
  }
  Json result = client::redrive_json(options, report);
  result["unfinished"] = report.unfinished;
  return respond(std::move(result));
}

CommandResponse txn_describe(Call& call, CommandOptions& given) {
  const auto ids = given.required_list("ids");
  TRY(given.begin(/*changes=*/false));
  TRY_ASSIGN(const auto views, call.brokers.transactions().describe({ids.begin(), ids.end()}));
  const auto check = [](const auto& one) {
    return client::check_transaction(one.first, one.second);
  };
  return respond(client::transactions_json(views, call.now_ms), {}, problems_of(views, check));
}

CommandResponse txn_find_hanging(Call& call, CommandOptions& given) {
  TRY(given.begin(/*changes=*/false));
  TRY_ASSIGN(const auto found, client::find_hanging(call.brokers, {}));
  return respond(client::found_transactions_json(found), {}, found.problems);
}

CommandResponse txn_abort(Call& call, CommandOptions& given) {
  client::TxnAbortOptions options;
  options.id = given.text("id");
  const std::string topic = given.text("--topic").value_or("");
  options.start_offset = given.number("--start-offset", 0, INT64_MAX).value_or(-1);
  TRY(given.begin(/*changes=*/true));
  TRY(client::parse_abort(topic, options));
  TRY_ASSIGN(const auto result, client::abort_transaction(call.brokers.transactions(), options));
  return respond(client::abort_json(options, result));
}

constexpr AllowedCommand kAllowedCommands[] = {
    {"status", show_status},
    {"config describe", config_describe},
    {"config set", config_set},
    {"topic create", topic_create},
    {"topic add-partitions", topic_add_partitions},
    {"topic delete", topic_delete},
    {"topic undelete", topic_undelete},
    {"topic purge", topic_purge},
    {"topic trim", topic_trim},
    {"group seek", group_seek<false>},
    {"group delete", group_delete},
    {"share reset", group_seek<true>},
    {"share delete", share_delete},
    {"share redrive", share_redrive},
    {"txn describe", txn_describe},
    {"txn find-hanging", txn_find_hanging},
    {"txn abort", txn_abort},
};

const AllowedCommand* find_command(const std::string& name) {
  for (const auto commands : {std::span<const AllowedCommand>(kAllowedCommands),
                              placement_commands(), access_commands()}) {
    const auto found = std::ranges::find(commands, name, &AllowedCommand::name);
    if (found != commands.end()) return &*found;
  }
  return nullptr;
}

}  // namespace

CommandResponse respond(Json result, const Notes& notes, std::vector<client::Problem> problems) {
  if (problems.size() > 1) {
    absl::StrAppend(&problems[0].came_back, " (the first of ", problems.size(), " errors)");
  }
  if (!problems.empty()) return problems[0];
  Notes lines;
  for (const std::string& note : notes) {
    const Notes split = absl::StrSplit(escape_text(note, "\n\t"), '\n', absl::SkipEmpty());
    lines.insert(lines.end(), split.begin(), split.end());
  }
  return client::json_text({{"result", std::move(result)}, {"notes", lines}});
}

client::Result<std::string> run_command(Call& call) {
  const std::string name = call.params.required_text("command");
  const AllowedCommand* const allowed = find_command(name);
  if (allowed == nullptr) {
    return bad_request("the console does not run the command " + name.substr(0, 100));
  }
  CommandOptions given(call, name);
  CommandResponse response = allowed->run(call, given);
  if (response || response.error().tried != client::kUsageTried) return response;
  client::Problem problem = response.error();
  problem.tried = "run " + name;
  return problem;
}

}  // namespace barnabas::console
