// barnabas txn find-hanging.

#include <absl/strings/str_cat.h>

#include "cli/commands/group/group_facts.h"
#include "cli/commands/table.h"
#include "cli/commands/txn/txn_text.h"
#include "cli/framework/places.h"
#include "cli/output/record_layout.h"

namespace barnabas::cli {
namespace {

using client::OpenTransaction;

struct FindHangingOptions {
  std::vector<TopicChoice> topics;
  bool all = false;
};

std::string open_transaction_json(const OpenTransaction& each) {
  JsonObject object;
  object.add("topic", each.partition.topic).add("partition", each.partition.partition);
  object.add("start_offset", each.producer.transaction_start).add("hanging", each.hanging());
  object.add("producer_id", each.producer.id).add("producer_epoch", each.producer.epoch);
  add_number(object, "last_timestamp_ms", each.producer.last_timestamp_ms);
  if (!each.owner.has_value()) return object.add_null("transactional_id").text();
  return object.add("transactional_id", each.owner->id).text();
}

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

int find_hanging(const Context& context, const FindHangingOptions& options) {
  const Output& output = context.output;
  const std::string tried = "look for hanging transactions";
  client::TransactionPort& port = context.brokers.transactions();
  const auto partitions = options.topics.empty() ? port.partitions(std::nullopt, std::nullopt)
                                                 : expand(context.brokers, options.topics, tried);
  if (!partitions.ok()) return output.fail(partitions.problem());
  auto found = find_open_transactions(port, partitions.value());
  if (!found.ok()) return output.fail(found.problem());
  std::vector<OpenTransaction>& open = found.value().open;
  const std::map<TopicPartition, int>& unchecked = found.value().unchecked;
  if (!options.all) std::erase_if(open, std::not_fn(&OpenTransaction::hanging));
  const auto checked = static_cast<int64_t>(partitions.value().size() - unchecked.size());
  if (output.data()) {
    std::vector<std::string> rows;
    for (const OpenTransaction& each : open) rows.push_back(open_transaction_json(each));
    output.print_data(
        JsonObject().add("partitions", checked).add_json("transactions", json_list(rows)).text(),
        "transactions");
  } else if (open.empty()) {
    output.note(absl::StrCat("no ", options.all ? "open" : "hanging", " transaction in ",
                             counted(checked, "partition", "partitions")));
  } else {
    print_open_transactions(output, open);
  }
  for (const auto& [partition, code] : unchecked) {
    output.fail(problem_of(code, "", absl::StrCat(tried, " in ", partition_text(partition)),
                           partition.topic));
  }
  const auto hanging = std::ranges::find_if(open, &OpenTransaction::hanging);
  if (hanging == open.end()) {
    return static_cast<int>(unchecked.empty() ? ExitCode::kOk : ExitCode::kPartial);
  }
  if (!output.data()) output.note("to abort the first one: " + abort_command(*hanging));
  return static_cast<int>(ExitCode::kFailed);
}

}  // namespace

void define_txn_find_hanging(Command& command) {
  auto& options = command.store<FindHangingOptions>();
  topics_option(command, options.topics,
                "TOPIC or TOPIC:PARTITION,...; repeatable (default: all topics)");
  command.option("--all", options.all, "Also show the open transactions that do not hang");
  command.run = [&](const Context& context) { return find_hanging(context, options); };
}

}  // namespace barnabas::cli
