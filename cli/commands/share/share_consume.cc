// barnabas share consume.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/schema/record_printer.h"
#include "cli/commands/table.h"
#include "cli/framework/interrupts.h"
#include "cli/output/record_layout.h"
#include "client/operations/share_groups.h"
#include "client/share/share_consumer.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

struct ShareConsumeOptions {
  std::string group;
  std::vector<std::string> topics;
  int64_t count = INT64_MAX;
  std::optional<Milliseconds> idle;
  std::string outcome = "accept";
  std::string layout = "%v\\n";
  DecodeOptions decoding;
};

int share_consume(const Context& context, const ShareConsumeOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, auto printer,
                 RecordPrinter::open(context, options.decoding, options.layout));
  client::ShareContext shares(context.client, context.common.connection, context.common.timeout);
  TRY_OR_FAIL(output, shares.cluster.partitions({options.topics.begin(), options.topics.end()}));
  const client::Acknowledgement outcome =
      options.outcome == "accept"    ? client::Acknowledgement::kAccept
      : options.outcome == "release" ? client::Acknowledgement::kRelease
                                     : client::Acknowledgement::kReject;
  watch_interrupts();
  client::ShareConsumer consumer(shares.cluster.pool(), options.group, options.topics);
  int64_t printed = 0;
  const auto status = consumer.run(
      {.max_records = options.count, .max_idle = options.idle},
      {.stopped = interrupted,
       .process =
           [&](const client::ShareRecord& record) {
             printer.print(record_view(record));
             ++printed;
             return outcome;
           },
       .flush = [&] { return output.out.flush().good(); },
       .unconfirmed =
           [&](const Problem& problem) {
             output.note("an acknowledgement failed, so records may be delivered again: " +
                         escape_text(problem.came_back));
           }});
  const int exit = printer.finish();
  if (!status) return output.fail(client::share_problem(status.error(), options.group));
  if (printed == 0 && status.value() == client::ShareConsumer::End::kIdle) {
    output.note(
        "no records were available. A new group starts at the end of the topic, unless it has "
        "share.auto.offset.reset=earliest");
  }
  return exit;
}

}  // namespace

void define_share_consume(Command& command) {
  auto& options = command.store<ShareConsumeOptions>();
  auto& idle = command.store<std::optional<std::string>>();
  command.reports_progress = true;
  command.option("group", options.group, "Share group ID").required();
  command.option("topics", options.topics, "Topic names").required();
  command.option("-n,--count", options.count, "Exit after this many records")
      .range<int64_t>(0, INT64_MAX);
  command.option("--idle", idle, "Exit after this long without a record, such as 5s");
  command
      .option("--ack", options.outcome,
              "Acknowledge each printed record as accept (default), release or reject")
      .one_of({"accept", "release", "reject"});
  command.option("-f,--layout", options.layout, "Output format, as for consume");
  decode_options(command, options.decoding);
  command.validate([&](const Input&) -> Result<void> {
    if (idle.has_value()) {
      options.idle = parse_duration(*idle);
      if (!options.idle.has_value()) {
        return usage_problem(absl::StrCat("--idle ", *idle, " is not a duration"),
                             "a duration has a unit: ms, s, m or h", "--idle 5s");
      }
    }
    const std::string mistake = check_layout(options.layout);
    if (mistake.empty()) return {};
    return usage_problem(absl::StrCat("-f ", options.layout, ": ", mistake),
                         "barnabas consume --help lists the fields", "-f '%p %o %k %v\\n'");
  });
  command.run = [&](const Context& context) { return share_consume(context, options); };
}

}  // namespace barnabas::cli
