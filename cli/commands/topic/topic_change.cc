// barnabas topic create, barnabas topic delete.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/config/config_verbs.h"
#include "cli/commands/schema/enforcement_warning.h"
#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/record_layout.h"
#include "cli/output/tally.h"
#include "client/operations/trash.h"
#include "client/text/message_json.h"
#include "common/topic_names.h"
#include "kafka/errors.h"
#include "metadata/rules/internal_topics.h"

namespace barnabas::cli {
namespace {

// "0=1,2" "1=2,3": the brokers of each partition, which are to be named once each, from 0.
std::optional<std::vector<std::vector<int32_t>>> assignment_of(
    const std::vector<std::string>& words) {
  std::vector<std::vector<int32_t>> assignment(words.size());
  for (const std::string& word : words) {
    const auto pair = key_value(word);
    int32_t partition = 0;
    if (!pair || !absl::SimpleAtoi(pair->first, &partition) || partition < 0 ||
        partition >= static_cast<int32_t>(words.size()) ||
        !assignment[static_cast<size_t>(partition)].empty()) {
      return std::nullopt;
    }
    for (const auto& text : absl::StrSplit(pair->second, ',')) {
      int32_t broker = 0;
      if (!absl::SimpleAtoi(text, &broker)) return std::nullopt;
      assignment[static_cast<size_t>(partition)].push_back(broker);
    }
  }
  return assignment;
}

}  // namespace

int topic_create(AdminClient& client, const Output& output, const TopicCreateOptions& options) {
  ASSIGN_OR_FAIL(output, const auto answer, client::create_topics(client, options));
  if (output.data()) output.print_data(client::message_json(answer), "topics");
  for (const auto& [key, value] : options.configs) warn_if_without_effect(output, key, value);
  Tally tally(output);
  for (const proto::CreatedTopic& topic : answer.topics()) {
    if (error_of(topic) == ErrorCode::kTopicAlreadyExists && options.if_not_exists) {
      tally.done();
      if (!output.data()) output.note(absl::StrCat("topic ", topic.name(), " exists already"));
    } else if (tally.add(client::check_topic(topic)) && !output.data() && !output.quiet) {
      output.out << (options.validate_only ? "could create topic " : "created topic ")
                 << topic.name() << "  " << counted(topic.partitions(), "partition", "partitions")
                 << ", " << counted(topic.replication_factor(), "replica", "replicas") << " each\n";
    }
  }
  return tally.exit();
}

// An earlier deletion may have left the records that --purge is meant to remove.
Result<void> purge_if_trashed(AdminClient& client, const std::string& name) {
  TRY_ASSIGN(const auto answer, client::purge_topics(client, {{name}, ""}));
  for (const proto::DeletedTopic& topic : answer.topics()) {
    if (error_of(topic) != ErrorCode::kUnknownTopicOrPartition) return client::check_purged(topic);
  }
  return {};
}

int topic_delete(AdminClient& client, const Output& output, const TopicDeleteOptions& options) {
  ASSIGN_OR_FAIL(output, const auto answer,
                 client::delete_topics(client, options.names, options.purge));
  if (output.data()) output.print_data(client::message_json(answer), "topics");
  Tally tally(output);
  for (const proto::DeletedTopic& topic : answer.topics()) {
    // --yes skips the question, which says the same.
    const std::string warning = metadata::deletion_warning(topic.name());
    if (error_of(topic) == ErrorCode::kNone && !warning.empty())
      output.err << "warning: " << warning << '\n';
    if (error_of(topic) == ErrorCode::kUnknownTopicOrPartition && options.if_exists) {
      if (!tally.add(options.purge ? purge_if_trashed(client, topic.name()) : Result<void>()))
        continue;
      if (!output.data()) output.note(absl::StrCat("there is no topic ", topic.name()));
    } else if (tally.add(client::check_topic(topic)) && !output.data() && !output.quiet) {
      output.out << "deleted topic " << topic.name() << '\n';
      if (topic.kept_until_ms() == 0) continue;
      output.note(absl::StrCat("to undo this before ", date_text(topic.kept_until_ms()),
                               ": barnabas topic undelete ", topic.name(),
                               is_internal_topic(topic.name()) ? " --replace" : ""));
    }
  }
  return tally.exit();
}

void define_topic_create(Command& command) {
  auto& options = command.store<TopicCreateOptions>();
  auto& assign = command.store<std::vector<std::string>>();
  command.option("names", options.names, "Topic names").required();
  command
      .option("-p,--partitions", options.partitions,
              "Number of partitions (default: the cluster's)")
      .range(1, INT32_MAX);
  command
      .option("-r,--replicas,--replication-factor", options.replicas,
              "Replication factor (default: the cluster's)")
      .range(1, INT32_MAX);
  command.configs("-c,--config", "--config", options.configs,
                  "Topic config as key=value, such as retention.ms=30d; repeatable");
  command.option("--assign", assign,
                 "Replicas of one partition, such as 0=1,2,3; repeat for each partition");
  command.option("--if-not-exists", options.if_not_exists, "Succeed if the topic already exists");
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) -> Result<void> {
    const auto assignment = assignment_of(assign);
    if (!assignment.has_value()) {
      return usage_problem(
          "--assign is not PARTITION=BROKER,BROKER,...",
          "each partition from 0 on is named once, its first broker is the preferred leader",
          "--assign 0=1,2,3 --assign 1=2,3,1");
    }
    options.assignment = *assignment;
    if (!assignment->empty() && (options.partitions != -1 || options.replicas != -1)) {
      return usage_problem("--assign together with --partitions or --replicas",
                           "an assignment already determines both", "use only one of them");
    }
    return {};
  });
  command.run = [&](const Context& context) {
    const int exit = topic_create(context.client, context.output, options);
    if (exit == 0 && !options.validate_only && sets_schema_validation(options.configs)) {
      warn_of_unenforceable_schemas(context, options.names);
    }
    return exit;
  };
}

void define_topic_delete(Command& command) {
  auto& options = command.store<TopicDeleteOptions>();
  command.option("topics", options.names, "Topic names").required();
  command.option("--if-exists", options.if_exists, "Succeed if the topic does not exist");
  command.option("--purge", options.purge,
                 "Remove the records at once, so that no undelete is possible");
  command.destroys([&](const Context&) {
    std::string loss =
        client::with_topics("deletes", options.names) + " with all records and committed offsets";
    for (const std::string& name : options.names) {
      const std::string warning = metadata::deletion_warning(name);
      if (!warning.empty()) absl::StrAppend(&loss, ". ", warning);
    }
    return loss;
  });
  command.run = [&](const Context& context) {
    return topic_delete(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
