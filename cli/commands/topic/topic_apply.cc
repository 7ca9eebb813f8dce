// barnabas topic apply, barnabas topic export.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/commands/config/config_verbs.h"
#include "cli/commands/schema/enforcement_warning.h"
#include "cli/commands/table.h"
#include "cli/commands/topic/topic_plan.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/framework/confirm.h"
#include "cli/framework/text_input.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/settings.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

constexpr int32_t kTopicsPerPage = 1000;

struct ApplyOptions {
  std::string file;
  bool dry_run = false;
  bool prune = false;
  bool yes = false;
};

// All topics, or the named ones.
Result<ClusterTopics> read_cluster_topics(AdminClient& client,
                                          const std::vector<std::string>& names) {
  ClusterTopics topics;
  proto::AdminRequest request;
  proto::DescribeTopicsRequest& next = *request.mutable_describe_topics();
  next.set_page_size(kTopicsPerPage);
  for (const std::string& name : names) next.add_names(name);
  do {
    TRY_ASSIGN(const auto answer, client.call(request, "list topics"));
    for (const proto::TopicView& topic : answer.describe_topics().topics()) {
      if (const proto::Error& error = topic.error(); error_of(error) != ErrorCode::kNone) {
        return problem_of(error_of(error), error.message(), "describe topic " + topic.name(),
                          topic.name());
      }
      topics[topic.name()] = topic;
    }
    next.set_page_token(answer.describe_topics().next_page_token());
  } while (!next.page_token().empty());
  return topics;
}

// Returns the error of the change's one topic, or the problem of the whole request.
Result<proto::Error> send_change(AdminClient& client, const TopicChange& change,
                                 bool validate_only) {
  proto::AdminRequest request = change.request;
  if (request.has_create_topics()) {
    request.mutable_create_topics()->set_validate_only(validate_only);
  } else if (request.has_alter_configs()) {
    request.mutable_alter_configs()->set_validate_only(validate_only);
  } else if (request.has_create_partitions()) {
    request.mutable_create_partitions()->set_validate_only(validate_only);
  } else if (validate_only) {
    return proto::Error();  // DeleteTopics has no validation
  }
  TRY_ASSIGN(const proto::AdminAnswer answer,
             client.call(std::move(request), change.action + " topic " + change.topic));
  for (const auto& item : answer.create_topics().topics()) return item.error();
  for (const auto& item : answer.alter_configs().resources()) return item.error();
  for (const auto& item : answer.create_partitions().topics()) return item.error();
  for (const auto& item : answer.delete_topics().topics()) return item.error();
  return proto::Error();
}

int reject_file(const Output& output, const std::string& file,
                const std::vector<std::string>& errors, ExitCode exit) {
  for (const std::string& error : errors) {
    output.fail({exit, "apply " + file, error, "the file is checked first; nothing was changed",
                 "correct the file; barnabas topic export prints a valid one"});
  }
  return static_cast<int>(exit);
}

void print_changes(const Output& output, const std::vector<TopicChange>& changes) {
  Table table({{"action"}, {"topic"}, {"change"}});
  for (const TopicChange& change : changes) table.add({change.action, change.topic, change.detail});
  // Never shortened: the reader may be about to confirm deletions.
  (output.data() ? output.err : output.out) << table.render(0, output.colour, output.headers);
}

// `applied` has a flag for each change that was attempted.
void print_changes_json(const Output& output, const std::vector<TopicChange>& changes,
                        const std::vector<bool>& applied) {
  std::vector<Json> items;
  for (size_t i = 0; i < changes.size(); ++i) {
    items.push_back(Json{{"action", changes[i].action},
                         {"topic", changes[i].topic},
                         {"detail", changes[i].detail},
                         {"applied", i < applied.size() && applied[i]}});
  }
  output.print_data(Json{{"changes", items}}, "changes");
}

int apply_changes(const Context& context, const std::vector<TopicChange>& changes) {
  const Output& output = context.output;
  Tally tally(output);
  std::vector<bool> applied;
  for (const TopicChange& change : changes) {
    if (change.request.has_delete_topics() && tally.failures() > 0) {
      output.note("the remaining topics are not deleted, because a change failed");
      break;
    }
    const Result<proto::Error> error = send_change(context.client, change, false);
    if (!error) {
      tally.failed(error.error());
      break;
    }
    applied.push_back(error_of(error.value()) == ErrorCode::kNone);
    if (applied.back()) {
      tally.done();
    } else {
      tally.failed(problem_of(error_of(error.value()), error.value().message(),
                              change.action + " topic " + change.topic, change.topic));
    }
  }
  if (output.data()) {
    print_changes_json(output, changes, applied);
  } else if (!output.quiet) {
    output.out << "applied "
               << counted(std::count(applied.begin(), applied.end(), true), "change", "changes")
               << '\n';
  }
  return tally.exit();
}

// The cluster's defaults of topic settings, and each broker's: any broker may come to lead a topic.
Result<std::vector<Setting>> read_topic_defaults(AdminClient& client) {
  TRY_ASSIGN(const std::vector<Setting> shared,
             client::settings_below(client, {ConfigTarget::Kind::kTopic, ""}));
  TRY_ASSIGN(const auto cluster, client.describe_cluster("list the brokers"));
  std::vector<Setting> all = shared;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    const ConfigTarget node{ConfigTarget::Kind::kNode, absl::StrCat(broker.id())};
    std::string unread;
    TRY_ASSIGN(const std::vector<Setting> own, client::settings_of(client, nullptr, node, unread));
    for (const Setting& setting : shared) {
      const auto found = std::ranges::find(own, setting.about->broker_key, &Setting::key);
      if (found != own.end()) all.push_back({setting.key, found->value, found->source});
    }
  }
  return all;
}

Result<TopicPlan> validated_plan(const Context& context, const TopicFile& file, bool prune) {
  AdminClient& client = context.client;
  TRY_ASSIGN(const ClusterTopics existing, read_cluster_topics(client, {}));
  std::vector<const proto::TopicView*> listed;
  std::vector<Setting> defaults;
  bool needs_defaults = false;
  for (const TopicSpec& spec : file.topics) {
    const auto found = existing.find(spec.name);
    if (found == existing.end()) continue;
    listed.push_back(&found->second);
    needs_defaults = needs_defaults || omits_configs(spec, found->second);
  }
  if (needs_defaults) {
    auto read = read_topic_defaults(client);
    if (!read && read.error().exit != ExitCode::kUnauthorised) return read.error();
    if (read) defaults = *std::move(read);
  }
  if (const auto visible = client::check_configs_visible(client, listed); !visible) {
    if (visible.error().exit != ExitCode::kUnauthorised) return visible.error();
    context.output.err << "warning: some configs are not compared: could not "
                       << escape_text(visible.error().tried + ": " + visible.error().came_back)
                       << '\n';
  }
  TopicPlan plan = plan_topics(file.topics, existing, defaults, prune);
  for (const TopicChange& change : plan.changes) {
    TRY_ASSIGN(const proto::Error error, send_change(client, change, /*validate_only=*/true));
    if (error_of(error) == ErrorCode::kNone) continue;
    plan.errors.push_back(absl::StrCat("line ", change.line, ": topic ", change.topic, ": ",
                                       client::code_text(error_of(error)), ": ", error.message()));
  }
  return plan;
}

std::string loss_by_changes(AdminClient& client, const std::vector<TopicChange>& changes) {
  std::vector<std::string> losses;
  for (const TopicChange& change : changes) {
    for (const proto::ConfigResource& topic : change.request.alter_configs().resources()) {
      ConfigOptions options;
      options.targets = {{ConfigTarget::Kind::kTopic, topic.name()}};
      for (const proto::ConfigChange& one : topic.changes()) {
        if (one.operation() == proto::ConfigChange::DELETE) {
          options.unset.push_back(one.key());
        } else {
          options.changes.emplace_back(one.key(), one.value());
        }
      }
      if (std::string loss = loss_by_settings(client, options); !loss.empty()) {
        losses.push_back(std::move(loss));
      }
    }
  }
  return absl::StrJoin(losses, "; it ");
}

std::vector<std::string> changed_validating_topics(const TopicFile& file,
                                                   const std::vector<TopicChange>& changes) {
  std::set<std::string_view> changed;
  for (const TopicChange& change : changes) changed.insert(change.topic);
  std::vector<std::string> topics;
  for (const TopicSpec& topic : file.topics) {
    if (changed.contains(topic.name) && sets_schema_validation(topic.configs))
      topics.push_back(topic.name);
  }
  return topics;
}

int topic_apply(const Context& context, const ApplyOptions& options) {
  const Output& output = context.output;
  const auto text =
      read_text_file(options.file == "-" ? "/dev/stdin" : options.file, kHashComments);
  if (!text.ok()) {
    return reject_file(output, options.file, {std::string(text.status().message())},
                       ExitCode::kUsage);
  }
  const TopicFile file = parse_topic_file(*text);
  if (!file.errors.empty()) return reject_file(output, options.file, file.errors, ExitCode::kUsage);
  ASSIGN_OR_FAIL(output, const TopicPlan planned, validated_plan(context, file, options.prune));
  const auto& [changes, errors, kept] = planned;
  if (!errors.empty()) return reject_file(output, options.file, errors, ExitCode::kPrecondition);
  for (const std::string& note : kept) output.note(note);
  for (const TopicSpec& topic : file.topics) {
    for (const auto& [key, value] : topic.configs) warn_if_without_effect(output, key, value);
  }
  const auto deletions = std::count_if(changes.begin(), changes.end(), [](const TopicChange& one) {
    return one.request.has_delete_topics();
  });
  const bool asks = deletions > 0 && !options.dry_run && !options.yes;
  const bool prints = !output.data() && !output.quiet;
  if (!changes.empty() && (asks || prints)) print_changes(output, changes);
  if (options.dry_run || changes.empty()) {
    if (output.data()) print_changes_json(output, changes, {});
    if (prints) output.out << (changes.empty() ? "no changes\n" : "dry run: nothing was changed\n");
    return 0;
  }
  if (!options.yes) {
    TRY_OR_FAIL(output, confirm_loss(output, loss_by_changes(context.client, changes)));
  }
  if (asks) {
    TRY_OR_FAIL(output, confirm(output, "delete " + counted(deletions, "topic", "topics")));
  }
  const int exit = apply_changes(context, changes);
  if (exit == 0) warn_of_unenforceable_schemas(context, changed_validating_topics(file, changes));
  return exit;
}

}  // namespace

void define_topic_apply(Command& command) {
  auto& options = command.store<ApplyOptions>();
  command.option("-f,--file", options.file, "YAML file of topics, or - for stdin").required();
  command.option("--dry-run", options.dry_run, "Validate and show the changes without making them");
  command.option("--prune", options.prune, "Delete the topics that the file does not list");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.reports_progress = true;
  command.run = [&](const Context& context) { return topic_apply(context, options); };
}

void define_topic_export(Command& command) {
  auto& names = command.store<std::vector<std::string>>();
  command.option("topics", names, "Topic names (default: all but the internal topics)");
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    ASSIGN_OR_FAIL(output, const ClusterTopics topics, read_cluster_topics(context.client, names));
    if (const auto visible = check_topics_visible(context); !visible && topics.empty()) {
      return output.fail(visible.error());
    }
    std::vector<const proto::TopicView*> exported;
    std::vector<TopicSpec> specs;
    for (const auto& [name, topic] : topics) {
      if (topic.internal() && names.empty()) continue;
      exported.push_back(&topic);
      specs.push_back(spec_of(topic));
    }
    // Applying a file that lacks them would reset them.
    TRY_OR_FAIL(output, client::check_configs_visible(context.client, exported));
    if (output.data() && output.format != Format::kYaml) {
      output.print_data(topics_json(specs), "topics");
    } else {
      output.out << topics_yaml(specs);
    }
    return 0;
  };
}

}  // namespace barnabas::cli
