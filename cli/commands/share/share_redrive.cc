// barnabas share redrive.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/operations/dead_letters.h"
#include "common/escape.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::cli {
namespace {

void print_redrive(const Output& output, const client::RedriveOptions& options,
                   const client::RedriveReport& report) {
  if (output.data()) {
    output.print_data(client::redrive_json(options, report), "redriven");
    return;
  }
  if (output.quiet) return;
  for (const auto& [topic, records] : report.redriven) {
    output.out << (options.execute ? "sent " : "would send ")
               << counted(records, "record", "records") << " from "
               << escape_text(options.dead_letter_topic) << " to " << escape_text(topic) << '\n';
  }
  if (report.redriven.empty() && report.result.has_value()) {
    output.note(
        absl::StrCat("no dead letters to send in ", escape_text(options.dead_letter_topic)));
  } else if (!options.execute) {
    output.note("nothing was sent; --execute does it");
  }
}

Result<void> check_none_skipped(const client::RedriveOptions& options,
                                const client::RedriveReport& report) {
  const int64_t skipped = report.missing + report.unknown_origin + report.refused;
  if (skipped == 0) return {};
  Problem problem{
      ExitCode::kFailed, absl::StrCat("redrive ", counted(skipped, "dead letter", "dead letters")),
      absl::StrCat(report.missing, " without a copy whose original is gone, ",
                   report.unknown_origin, " from a topic that the group does not consume"),
      absl::StrCat("without ", metadata::kDeadLetterCopyKey,
                   "=true, a dead letter only points to its original"),
      absl::StrCat("barnabas consume ", shell_quote(options.dead_letter_topic),
                   " -o start -e --format jsonl")};
  if (report.refused > 0) {
    absl::StrAppend(&problem.came_back, ", ", report.refused, " that the target refused");
    problem.cause = "the first one was refused at " + report.first_refusal;
  }
  return problem;
}

int share_redrive(const Context& context, client::RedriveOptions options) {
  const Output& output = context.output;
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  options.timestamp_ms = context.now_ms;
  TRY_OR_FAIL(output, client::complete_redrive_options(shares, options));
  client::RedriveReport report = client::redrive(shares.cluster, options);
  if (report.result) report.result = check_none_skipped(options, report);
  print_redrive(output, options, report);
  if (report.result) return 0;
  if (!report.redriven.empty()) report.result.error().exit = ExitCode::kPartial;
  return output.fail(report.result.error());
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
