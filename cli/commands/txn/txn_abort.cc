// barnabas txn abort. It never aborts a part of a transaction that its coordinator may still
// commit.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/commands/txn/txn_text.h"
#include "cli/output/json_text.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

struct TxnAbortOptions {
  std::optional<std::string> id;
  TopicPartition partition;
  int64_t start_offset = -1;
};

int report_abort(const Output& output, JsonObject object, bool aborted, const std::string& text) {
  if (output.data()) {
    output.print_data(object.add("aborted", aborted).text());
  } else if (!output.quiet) {
    output.out << escape_text(text) << '\n';
  }
  return 0;
}

int abort_by_id(client::TransactionPort& port, const Output& output, const std::string& id) {
  const std::string tried = absl::StrCat("abort the transaction of ", id);
  auto described = port.describe({id});
  if (!described.ok()) return output.fail(described.problem());
  const client::TransactionView& view = described.value()[id];
  if (view.code != 0) return output.fail(problem_of(view.code, view.message, tried, id));
  if (view.state == "PrepareCommit") {
    return output.fail({ExitCode::kPrecondition, tried, "it is in state PrepareCommit",
                        "the commit is decided; it completes once all its partitions take writes",
                        "barnabas status"});
  }
  JsonObject object;
  object.add("transactional_id", id).add("producer_id", view.producer_id);
  if (view.state != "Ongoing") {
    return report_abort(output, object, false,
                        absl::StrCat("nothing to abort: ", id, " is in state ", view.state));
  }
  if (const auto problem = port.fence(id, view.timeout_ms)) return output.fail(*problem);
  return report_abort(
      output, object, true,
      absl::StrCat("fenced the producer of ", id, " and aborted its uncommitted records"));
}

int abort_hanging(client::TransactionPort& port, const Output& output,
                  const TopicPartition& partition, int64_t start_offset) {
  const std::string what =
      absl::StrCat("transaction at offset ", start_offset, " of ", partition_text(partition));
  const std::string tried = "abort the " + what;
  const auto found = find_open_transactions(port, {partition});
  if (!found.ok()) return output.fail(found.problem());
  const auto& [open, unchecked] = found.value();
  if (!unchecked.empty()) {
    return output.fail(problem_of(unchecked.begin()->second, "", tried, partition.topic));
  }
  const auto wanted = std::ranges::find(
      open, start_offset, [](const auto& each) { return each.producer.transaction_start; });
  if (wanted == open.end()) {
    return output.fail({ExitCode::kNotFound, tried, "no open transaction starts there",
                        "it has ended, or the offset is wrong",
                        "barnabas txn find-hanging --all --topic " + partition_text(partition)});
  }
  if (!wanted->hanging()) {
    return output.fail({ExitCode::kPrecondition, tried, "it does not hang",
                        "its coordinator may still commit it in the other partitions",
                        abort_command(*wanted)});
  }
  if (const auto problem = port.write_abort_marker(partition, wanted->producer)) {
    return output.fail(*problem);
  }
  JsonObject object;
  object.add("topic", partition.topic).add("partition", partition.partition);
  object.add("start_offset", start_offset).add("producer_id", wanted->producer.id);
  return report_abort(output, object, true, "aborted the hanging " + what);
}

}  // namespace

void define_txn_abort(Command& command) {
  auto& options = command.store<TxnAbortOptions>();
  auto& topic = command.store<std::string>();
  command.option("id", options.id, "Transactional ID; its producer is fenced");
  command.option("--topic", topic, "TOPIC:PARTITION of a hanging transaction");
  command.option("--start-offset", options.start_offset, "First offset of the hanging transaction")
      .range<int64_t>(0, INT64_MAX);
  command.validate([&](const Input&) -> std::optional<Problem> {
    const bool has_offset = options.start_offset >= 0;
    if (options.id.has_value() && topic.empty() && !has_offset) return std::nullopt;
    TopicChoice choice;
    if (!topic.empty()) {
      if (auto problem = parse_choice(topic, choice)) return problem;
    }
    if (options.id.has_value() || choice.partitions.size() != 1 || !has_offset) {
      return usage_problem("the arguments do not name one transaction",
                           "give a transactional id, or one partition and a start offset",
                           "barnabas txn abort ID   or   barnabas txn abort --topic "
                           "TOPIC:PARTITION --start-offset OFFSET");
    }
    options.partition = {choice.topic, choice.partitions.front()};
    return std::nullopt;
  });
  command.run = [&](const Context& context) {
    client::TransactionPort& port = context.brokers.transactions();
    return options.id.has_value()
               ? abort_by_id(port, context.output, *options.id)
               : abort_hanging(port, context.output, options.partition, options.start_offset);
  };
}

}  // namespace barnabas::cli
