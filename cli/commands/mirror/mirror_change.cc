// barnabas mirror pause, resume, set and delete.

#include <absl/strings/str_cat.h>

#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "client/connection/addresses.h"
#include "client/operations/topics.h"
#include "kafka/errors.h"
#include "metadata/values/mirror_state.h"

namespace barnabas::cli {
namespace {

Result<void> alter_mirror(AdminClient& client, const std::string& name, const char* verb,
                          proto::AlterMirrorRequest change) {
  change.set_name(name);
  proto::AdminRequest request;
  *request.mutable_alter_mirror() = std::move(change);
  TRY(client::call_for_mirror(client, std::move(request), name,
                              absl::StrCat(verb, " mirror ", name)));
  return {};
}

Result<void> pause_mirror(AdminClient& client, const std::string& name) {
  proto::AlterMirrorRequest change;
  change.set_paused(true);
  return alter_mirror(client, name, "pause", std::move(change));
}

// The topics that the mirror still copies.
Result<std::vector<proto::MirroredTopic>> copied_topics(AdminClient& client,
                                                        const std::string& name) {
  TRY_ASSIGN(const auto mirrors, client::describe_mirrors(client, name, MirrorDetail::kTopics));
  std::vector<proto::MirroredTopic> topics;
  for (const proto::MirroredTopic& topic : mirrors.front().topics()) {
    if (!topic.promoted()) topics.push_back(topic);
  }
  return topics;
}

// Returns the names of the deleted topics.
Result<std::vector<std::string>> delete_copied_topics(const Context& context,
                                                      const std::string& name, bool confirmed) {
  constexpr int kTopicsPerDeletion = 1000;
  std::vector<std::string> deleted;
  auto topics = copied_topics(context.client, name);
  if (!topics) return topics.error();
  if (topics.value().empty()) return deleted;
  if (!confirmed) {
    const std::string what = counted(std::ssize(topics.value()), "topic", "topics");
    TRY(confirm(context.output,
                absl::StrCat("delete mirror ", name, " and the ", what, " that it copies")));
  }
  // A running mirror would create the topics again. It may have created more meanwhile.
  TRY(pause_mirror(context.client, name));
  topics = copied_topics(context.client, name);
  if (!topics) return topics.error();
  for (auto next = topics.value().begin(); next != topics.value().end();) {
    proto::AdminRequest request;
    proto::DeleteTopicsRequest& batch = *request.mutable_delete_topics();
    for (; next != topics.value().end() && batch.topics_size() < kTopicsPerDeletion; ++next) {
      batch.add_topics()->set_id(next->id());
      deleted.push_back(next->name());
    }
    TRY_ASSIGN(const auto answer,
               context.client.call(request, "delete the topics of mirror " + name));
    for (const proto::DeletedTopic& topic : answer.delete_topics().topics()) {
      auto result = client::check_topic(topic);
      if (result || result.error().exit == ExitCode::kNotFound) continue;
      result.error().cause += "; the mirror stays paused";
      return std::move(result).error();
    }
  }
  return deleted;
}

// A leader records the end of a copy shortly after the promotion.
Result<void> delete_mirror(const Context& context, const std::string& name) {
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  proto::AdminRequest request;
  request.mutable_delete_mirror()->set_name(name);
  for (;;) {
    const auto answer =
        client::call_for_mirror(context.client, request, name, "delete mirror " + name);
    if (answer) return {};
    Problem problem = answer.error();
    const auto code = problem.error_code;
    if (code == kafka::ErrorCode::kPolicyViolation) {
      problem.next = absl::StrCat("barnabas mirror promote ", name,
                                  "   or   barnabas mirror delete ", name, " --delete-topics");
    }
    if (code != kafka::ErrorCode::kLeaderNotAvailable || context.patience.now() >= deadline) {
      return problem;
    }
    context.patience.wait(kMirrorPollInterval);
  }
}

struct MirrorResumeOptions {
  bool skip_deleted = false;
  bool dry_run = false;
};

int mirror_resume(const Context& context, const std::string& name,
                  const MirrorResumeOptions& options) {
  ASSIGN_OR_FAIL(context.output, const auto mirrors,
                 client::describe_mirrors(
                     context.client, name,
                     options.skip_deleted ? MirrorDetail::kPartitions : MirrorDetail::kSummary));
  Json skipped = Json::array();
  std::vector<std::string> warnings;
  for (const proto::MirroredTopic& topic : mirrors.front().topics()) {
    for (const proto::MirroredPartition& one : topic.partitions()) {
      if (one.cause() != metadata::kSourceOvertook) continue;
      skipped.push_back(
          {{"topic", topic.name()}, {"partition", one.index()}, {"problem", one.problem()}});
      warnings.push_back(
          absl::StrCat("skips records of ", topic.name(), ":", one.index(), ": ", one.problem()));
    }
  }
  if (!options.dry_run) {
    proto::AlterMirrorRequest change;
    change.set_paused(false);
    change.set_skip_deleted(!skipped.empty());
    TRY_OR_FAIL(context.output, alter_mirror(context.client, name, "resume", std::move(change)));
  }
  context.output.succeed(
      {{"name", name},
       {"state", options.dry_run ? mirrors.front().state() : "running"},
       {"dry_run", options.dry_run},
       {"skipped", skipped}},
      absl::StrCat(options.dry_run ? "would resume" : "resumed", " mirror ", name));
  print_mirror_warnings(context.output, warnings);
  return 0;
}

struct MirrorSetOptions {
  std::optional<std::string> throttle, from, source_config, topics, exclude, groups, acls;
  proto::AlterMirrorRequest change;
};

Result<void> parse_mirror_change(MirrorSetOptions& options) {
  proto::AlterMirrorRequest& change = options.change;
  std::optional<int64_t> rate;
  TRY(client::parse_throttle(options.throttle, rate));
  if (rate) change.set_throttle(*rate);
  if (options.from) change.set_bootstrap(client::normalize_addresses(*options.from));
  if (options.source_config)
    change.set_source_config(absolute_source_config(*options.source_config));
  if (options.topics) change.set_topics(*options.topics);
  if (options.exclude) change.set_exclude(*options.exclude);
  if (options.groups) change.set_groups(*options.groups);
  if (options.acls) change.set_acls(*options.acls == "true");
  if (change.ByteSizeLong() > 0) return {};
  return usage_problem("no change is given", "mirror set needs at least one setting",
                       "barnabas mirror set NAME --throttle 50MB");
}

}  // namespace

void define_mirror_pause(Command& command) {
  const std::string& name = mirror_name_option(command);
  command.run = [&](const Context& context) {
    TRY_OR_FAIL(context.output, pause_mirror(context.client, name));
    return context.output.succeed({{"name", name}, {"state", "paused"}}, "paused mirror " + name);
  };
}

void define_mirror_resume(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& options = command.store<MirrorResumeOptions>();
  command.option("--skip-deleted", options.skip_deleted,
                 "Accept the loss of records that the source deleted before they were copied");
  command.option("--dry-run", options.dry_run, "Show what would be skipped, and change nothing");
  command.run = [&](const Context& context) { return mirror_resume(context, name, options); };
}

void define_mirror_set(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& options = command.store<MirrorSetOptions>();
  command.option("--throttle", options.throttle,
                 "Bytes per second that each broker copies, such as 50MB, or off");
  command.option("--from", options.from, "Brokers of the same source as HOST:PORT,...");
  command.option("--source-config", options.source_config,
                 "File with client properties for the source, at this path on every broker");
  command.option("--topics", options.topics,
                 "Regular expression of topics to copy; mirrored topics stay mirrored");
  command.option("--exclude", options.exclude, "Regular expression of topics to leave out");
  command.option("--groups", options.groups, "Regular expression of groups whose offsets to copy");
  command.option("--acls", options.acls, "Whether to copy ACLs; those that were copied stay")
      .one_of({"true", "false"});
  command.validate([&](const Input&) { return parse_mirror_change(options); });
  command.run = [&](const Context& context) {
    TRY_OR_FAIL(context.output, alter_mirror(context.client, name, "change", options.change));
    return context.output.succeed({{"name", name}, {"changed", true}}, "changed mirror " + name);
  };
}

void define_mirror_delete(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& delete_topics = command.store<bool>();
  auto& yes = command.store<bool>();
  command.reports_progress = true;
  command.option("--delete-topics", delete_topics, "Also delete the topics that are not promoted");
  command.option("-y,--yes", yes, "Do not ask for confirmation");
  command.run = [&](const Context& context) {
    Result<std::vector<std::string>> deleted = std::vector<std::string>();
    if (delete_topics) deleted = delete_copied_topics(context, name, yes);
    if (!deleted) return context.output.fail(deleted.error());
    TRY_OR_FAIL(context.output, delete_mirror(context, name));
    std::string line = "deleted mirror " + name;
    if (delete_topics) line += " and " + counted(std::ssize(deleted.value()), "topic", "topics");
    return context.output.succeed({{"name", name}, {"deleted_topics", deleted.value()}}, line);
  };
}

}  // namespace barnabas::cli
