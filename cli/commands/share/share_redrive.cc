// barnabas share redrive.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/operations/share_groups.h"
#include "client/share/redrive.h"
#include "common/escape.h"
#include "metadata/group_settings.h"

namespace barnabas::cli {
namespace {

// Fills in the dead letter topic, unless it is given, and the group's topics.
std::optional<Problem> complete_redrive_options(client::ShareContext& shares,
                                                client::RedriveOptions& options) {
  const std::string tried = absl::StrCat("redrive the dead letters of share group ", options.group);
  if (options.dead_letter_topic.empty()) {
    const auto settings = shares.admin.settings(options.group);
    if (!settings.ok()) return settings.problem();
    for (const ConfigValue& setting : settings.value()) {
      if (setting.key == metadata::kDeadLetterTopicKey) {
        options.dead_letter_topic = setting.value.value_or("");
      }
    }
  }
  if (options.dead_letter_topic.empty()) {
    return Problem{ExitCode::kNotFound, tried, "the group has no dead letter topic",
                   absl::StrCat(metadata::kDeadLetterTopicKey, " is not set for it"),
                   "name the topic with --from"};
  }
  const auto offsets = shares.offsets(options.group);
  if (!offsets.ok()) return offsets.problem();
  for (const auto& [id, partition] : offsets.value()) options.allowed_origins.insert(id.topic);
  return std::nullopt;
}

void print_redrive(const Output& output, const client::RedriveOptions& options,
                   const client::RedriveReport& report) {
  if (output.data()) {
    std::vector<Json> rows;
    for (const auto& [topic, records] : report.redriven) {
      rows.push_back(Json{{"topic", topic}, {"records", records}});
    }
    output.print_data(Json{{"group", options.group},
                           {"dead_letter_topic", options.dead_letter_topic},
                           {"executed", options.execute},
                           {"redriven", rows},
                           {"duplicates", report.duplicates},
                           {"unrelated", report.unrelated},
                           {"missing", report.missing},
                           {"unknown_origin", report.unknown_origin}},
                      "redriven");
    return;
  }
  if (output.quiet) return;
  for (const auto& [topic, records] : report.redriven) {
    output.out << (options.execute ? "sent " : "would send ")
               << counted(records, "record", "records") << " from "
               << escape_text(options.dead_letter_topic) << " to " << escape_text(topic) << '\n';
  }
  if (report.redriven.empty() && !report.problem.has_value()) {
    output.note(
        absl::StrCat("no dead letters to send in ", escape_text(options.dead_letter_topic)));
  } else if (!options.execute) {
    output.note("nothing was sent; --execute does it");
  }
}

int share_redrive(const Context& context, client::RedriveOptions options) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  options.timestamp_ms = context.now_ms;
  if (const auto problem = complete_redrive_options(shares, options)) return output.fail(*problem);
  client::RedriveReport report = client::redrive(shares.cluster, options);
  if (!report.problem.has_value() && report.missing + report.unknown_origin > 0) {
    report.problem = Problem{
        ExitCode::kFailed,
        absl::StrCat("redrive ", counted(report.missing + report.unknown_origin, "dead letter",
                                         "dead letters")),
        absl::StrCat(report.missing, " without a copy whose original is gone, ",
                     report.unknown_origin, " from a topic that the group does not consume"),
        absl::StrCat("without ", metadata::kDeadLetterCopyKey,
                     "=true, a dead letter only points to its original"),
        absl::StrCat("barnabas consume ", shell_quote(options.dead_letter_topic),
                     " -o start -e --format jsonl")};
  }
  print_redrive(output, options, report);
  if (!report.problem.has_value()) return 0;
  if (!report.redriven.empty()) report.problem->exit = ExitCode::kPartial;
  return output.fail(*report.problem);
}

}  // namespace

void define_share_redrive(Command& command) {
  auto& options = command.store<client::RedriveOptions>();
  command.reports_progress = true;
  command.option("group", options.group, "Share group ID").required();
  command.option("--from", options.dead_letter_topic, "Dead letter topic (default: the group's)");
  command.option("--to-topic", options.target_topic,
                 "Send the records to this topic (default: their original partitions)");
  command.option("-n,--count", options.max_records, "Send at most this many records")
      .range<int64_t>(0, INT64_MAX);
  command.option("--all", options.from_start, "Include dead letters that an earlier run has sent");
  command.option("--execute", options.execute, "Send the records");
  command.option("--dry-run", command.store<bool>(), "Only count the records (default)")
      .excludes("--execute");
  command.run = [&](const Context& context) { return share_redrive(context, options); };
}

}  // namespace barnabas::cli
