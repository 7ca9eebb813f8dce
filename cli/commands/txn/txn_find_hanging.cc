// barnabas txn find-hanging.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/output/record_layout.h"
#include "client/operations/transactions.h"

namespace barnabas::cli {
namespace {

using client::OpenTransaction;

void print_open_transactions(const Output& output, const std::vector<OpenTransaction>& open) {
  Table table({{"topic"},
               {"partition", Align::kRight},
               {"start offset", Align::kRight},
               {"state"},
               {"transactional id"},
               {"producer", Align::kRight},
               {"epoch", Align::kRight},
               {"last write"}});
  for (const OpenTransaction& each : open) {
    const client::ProducerView& producer = each.producer;
    const client::TransactionView owner = each.owner.value_or(client::TransactionView{.id = "-"});
    table.add({each.partition.topic, absl::StrCat(each.partition.partition),
               absl::StrCat(producer.transaction_start), each.hanging() ? "hanging" : owner.state,
               owner.id, absl::StrCat(producer.id), absl::StrCat(producer.epoch),
               producer.last_timestamp_ms < 0 ? "-" : date_text(producer.last_timestamp_ms)});
  }
  output.print(table);
}

int find_hanging(const Context& context, const client::FindHangingOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto found, client::find_hanging(context.brokers, options));
  const auto& [open, checked, unchecked] = found;
  if (output.data()) {
    output.print_data(client::found_transactions_json(found), "transactions");
  } else if (open.empty()) {
    output.note(absl::StrCat("no ", options.all ? "open" : "hanging", " transaction in ",
                             counted(checked, "partition", "partitions")));
  } else {
    print_open_transactions(output, open);
  }
  for (const Problem& problem : unchecked) output.fail(problem);
  const auto hanging = std::ranges::find_if(open, &OpenTransaction::hanging);
  if (hanging == open.end()) {
    return static_cast<int>(unchecked.empty() ? ExitCode::kOk : ExitCode::kPartial);
  }
  if (!output.data()) output.note("to abort the first one: " + client::abort_command(*hanging));
  return static_cast<int>(ExitCode::kFailed);
}

}  // namespace

void define_txn_find_hanging(Command& command) {
  auto& options = command.store<client::FindHangingOptions>();
  topics_option(command, options.topics,
                "TOPIC or TOPIC:PARTITION,...; repeatable (default: all topics)");
  command.option("--all", options.all, "Also show the open transactions that do not hang");
  command.run = [&](const Context& context) { return find_hanging(context, options); };
}

}  // namespace barnabas::cli
