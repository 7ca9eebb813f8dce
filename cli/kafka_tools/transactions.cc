// kafka-transactions: shows transactions and producers, and aborts transactions.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/framework/run_verb.h"
#include "cli/kafka_tools/framework/setting.h"
#include "client/kafka_admin/open_transactions.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

using client::ProducerView;
using client::TransactionPort;
using TextRows = std::vector<std::vector<std::string>>;

constexpr char kTransactionsPurpose[] =
    "Inspect and abort transactions: list, describe, describe-producers, find-hanging, abort, "
    "forceTerminateTransaction.";
constexpr int64_t kMsPerMinute = 60'000;
constexpr int64_t kDefaultMaxTimeoutMinutes = 15;
constexpr int32_t kFenceTimeoutMs = 30'000;  // the admin client's request timeout

// The arguments of one run. Numbers have been checked against their ranges.
struct TransactionsCall {
  const Arguments& arguments;
  TransactionPort& port;
  std::ostream& out;

  template <class Number>
  std::optional<Number> number(const char* flag) const {
    const auto value = arguments.number(flag);
    return value.has_value() ? std::optional(static_cast<Number>(*value)) : std::nullopt;
  }
  TopicPartition partition() const {
    return {arguments.value_or("topic", ""), number<int32_t>("partition").value_or(0)};
  }
};

std::string dashed_name(const TopicPartition& partition) {
  return absl::StrCat(partition.topic, "-", partition.partition);
}

std::string or_none(int64_t number) { return number < 0 ? "None" : absl::StrCat(number); }

Problem failed_to(const std::string& what, const client::Problem& problem) {
  return tool_error(absl::StrCat("Failed to ", what, ": ", problem.came_back));
}

Problem failed_to(const std::string& what, ErrorCode code, const std::string& message = "") {
  return failed_to(what, client::problem_of(code, message, "", ""));
}

Result<void> list_transactions(const TransactionsCall& call) {
  auto listed =
      call.port.list({.longer_than_ms = call.number<int64_t>("duration-filter").value_or(-1),
                      .pattern = call.arguments.value("transactional-id-pattern")});
  if (!listed) return failed_to("list transactions", listed.error());
  std::ranges::stable_sort(listed.value(), {}, &client::TransactionListing::coordinator);
  TextRows rows = {{"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}};
  for (const client::TransactionListing& each : listed.value()) {
    rows.push_back(
        {each.id, absl::StrCat(each.coordinator), absl::StrCat(each.producer_id), each.state});
  }
  print_tabbed(call.out, rows);
  return {};
}

Result<void> describe_transaction(const TransactionsCall& call) {
  const std::string id = call.arguments.value_or("transactional-id", "");
  const std::string what =
      absl::StrCat("describe transaction state of transactional-id `", id, "`");
  auto described = call.port.describe({id});
  if (!described) return failed_to(what, described.error());
  const client::TransactionView& view = described.value()[id];
  if (view.code != ErrorCode::kNone) return failed_to(what, view.code, view.message);
  std::vector<std::string> partitions;
  for (const TopicPartition& each : view.partitions) partitions.push_back(dashed_name(each));
  print_tabbed(call.out,
               {{"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch",
                 "TransactionState", "TransactionTimeoutMs", "CurrentTransactionStartTimeMs",
                 "TransactionDurationMs", "TopicPartitions"},
                {absl::StrCat(view.coordinator), id, absl::StrCat(view.producer_id),
                 absl::StrCat(view.producer_epoch), view.state, absl::StrCat(view.timeout_ms),
                 or_none(view.start_ms),
                 view.start_ms < 0 ? "None" : absl::StrCat(wall_ms() - view.start_ms),
                 absl::StrJoin(partitions, ",")}});
  return {};
}

Result<std::vector<ProducerView>> producers_of(const TransactionsCall& call,
                                               const std::string& what) {
  auto found = call.port.producers({call.partition()}, call.number<int32_t>("broker-id"));
  if (!found) return failed_to(what, found.error());
  const client::PartitionProducers& state = found.value()[call.partition()];
  if (state.code != ErrorCode::kNone) return failed_to(what, state.code);
  return state.producers;
}

Result<void> print_producers(const TransactionsCall& call) {
  const auto broker = call.number<int32_t>("broker-id");
  TRY_ASSIGN(const auto producers,
             producers_of(call, absl::StrCat("describe producers for partition ",
                                             dashed_name(call.partition()), " on ",
                                             broker.has_value() ? absl::StrCat("broker ", *broker)
                                                                : "leader")));
  TextRows rows = {{"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
                    "LastTimestamp", "CurrentTransactionStartOffset"}};
  for (const ProducerView& each : producers) {
    rows.push_back({absl::StrCat(each.id), absl::StrCat(each.epoch),
                    absl::StrCat(each.coordinator_epoch), absl::StrCat(each.last_sequence),
                    absl::StrCat(each.last_timestamp_ms), or_none(each.transaction_start)});
  }
  print_tabbed(call.out, rows);
  return {};
}

Result<void> print_hanging(const TransactionsCall& call) {
  const auto topic = call.arguments.value("topic");
  const auto broker = call.number<int32_t>("broker-id");
  if (!topic.has_value() && !broker.has_value()) {
    return input_error("find-hanging requires either --topic or --broker-id");
  }
  if (call.arguments.has("partition") && !topic.has_value()) {
    return input_error("--partition requires --topic");
  }
  const auto partitions = call.arguments.has("partition")
                              ? Result<std::set<TopicPartition>>(std::set{call.partition()})
                              : call.port.partitions(topic, broker);
  if (!partitions.has_value()) return failed_to("describe topics", partitions.error());
  const auto found = find_open_transactions(call.port, partitions.value(), broker);
  if (!found) return failed_to("find hanging transactions", found.error());
  if (const auto& unchecked = found.value().unchecked; !unchecked.empty()) {
    return failed_to("describe producers for partition " + dashed_name(unchecked.begin()->first),
                     unchecked.begin()->second);
  }
  const int64_t limit_ms =
      call.number<int64_t>("max-transaction-timeout").value_or(kDefaultMaxTimeoutMinutes) *
      kMsPerMinute;
  TextRows rows = {{"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
                    "StartOffset", "LastTimestamp", "Duration(min)"}};
  for (const client::OpenTransaction& each : found.value().open) {
    const ProducerView& producer = each.producer;
    const int64_t idle_ms = wall_ms() - std::max<int64_t>(producer.last_timestamp_ms, -1);
    if (!each.hanging() || idle_ms <= limit_ms) continue;
    rows.push_back(
        {each.partition.topic, absl::StrCat(each.partition.partition), absl::StrCat(producer.id),
         absl::StrCat(producer.epoch), absl::StrCat(producer.coordinator_epoch),
         absl::StrCat(producer.transaction_start), absl::StrCat(producer.last_timestamp_ms),
         absl::StrCat(idle_ms / kMsPerMinute)});
  }
  print_tabbed(call.out, rows);
  return {};
}

Result<ProducerView> producer_to_abort(const TransactionsCall& call) {
  const std::string name = dashed_name(call.partition());
  if (const auto start = call.number<int64_t>("start-offset")) {
    TRY_ASSIGN(const auto producers,
               producers_of(call, "validate producer state for partition " + name));
    const auto found = std::ranges::find(producers, *start, &ProducerView::transaction_start);
    if (found != producers.end() && *start >= 0) return *found;
    return tool_error(absl::StrCat("Could not find any open transactions starting at offset ",
                                   *start, " on partition ", name));
  }
  const auto id = call.number<int64_t>("producer-id");
  const auto epoch = call.number<int32_t>("producer-epoch");
  const auto coordinator_epoch = call.number<int32_t>("coordinator-epoch");
  if (!id.has_value() || !epoch.has_value() || !coordinator_epoch.has_value()) {
    return input_error(
        "abort requires --start-offset, or all of --producer-id, --producer-epoch and "
        "--coordinator-epoch");
  }
  return ProducerView{.id = *id, .epoch = *epoch, .coordinator_epoch = *coordinator_epoch};
}

Result<void> abort_transaction(const TransactionsCall& call) {
  TRY_ASSIGN(const auto producer, producer_to_abort(call));
  const auto result = call.port.write_abort_marker(call.partition(), producer);
  return result.has_value() ? Result<void>() : failed_to("abort transaction", result.error());
}

Result<void> force_terminate(const TransactionsCall& call) {
  const std::string id = call.arguments.value_or("transactionalId", "");
  const auto result = call.port.fence(id, kFenceTimeoutMs);
  if (result) return {};
  return failed_to(absl::StrCat("force terminate transactionalId `", id, "`"), result.error());
}

struct TransactionsCommand {
  const char* name;
  Result<void> (*run)(const TransactionsCall&);
  std::vector<std::string> required;
  std::vector<std::string> optional;
};

struct TransactionsFlag {
  const char* name;
  const char* meaning;
  int64_t max = 0;  // of a number; 0: the value is text
};

constexpr TransactionsFlag kTransactionsFlags[] = {
    {"topic", "Topic name"},
    {"partition", "Partition number", INT32_MAX},
    {"broker-id", "describe-producers, find-hanging: read this broker's replicas", INT32_MAX},
    {"duration-filter", "list: only transactions older than this many milliseconds", INT64_MAX},
    {"transactional-id-pattern", "list: only ids that match this regular expression"},
    {"transactional-id", "describe: the transactional ID"},
    {"max-transaction-timeout", "find-hanging: minutes since the last write (default: 15)",
     INT32_MAX},
    {"start-offset", "abort: first offset of the transaction", INT64_MAX},
    {"producer-id", "abort: instead of --start-offset", INT64_MAX},
    {"producer-epoch", "abort: with --producer-id", INT16_MAX},
    {"coordinator-epoch", "abort: with --producer-id", INT32_MAX},
    {"transactionalId", "forceTerminateTransaction: the transactional ID to fence"},
};

// Empty if the flags suit the command.
std::string flag_mistake(const TransactionsCommand& command, const Arguments& arguments) {
  if (!arguments.has("bootstrap-server")) return "argument --bootstrap-server is required";
  for (const auto& [name, meaning, max] : kTransactionsFlags) {
    const bool required = std::ranges::count(command.required, name) > 0;
    if (!arguments.has(name)) {
      if (required) return absl::StrCat("argument --", name, " is required");
    } else if (!required && std::ranges::count(command.optional, name) == 0) {
      return absl::StrCat(command.name, " does not take --", name);
    } else if (const auto value = arguments.number(name);
               max > 0 && (!value || *value > max || *value < -max)) {
      return absl::StrCat("argument --", name, " must be an integer up to ", max);
    }
  }
  return "";
}

}  // namespace

int transactions(const std::vector<std::string>& words, Streams streams) {
  const std::vector<TransactionsCommand> commands = {
      {"list", list_transactions, {}, {"duration-filter", "transactional-id-pattern"}},
      {"describe", describe_transaction, {"transactional-id"}, {}},
      {"describe-producers", print_producers, {"topic", "partition"}, {"broker-id"}},
      {"find-hanging",
       print_hanging,
       {},
       {"topic", "partition", "broker-id", "max-transaction-timeout"}},
      {"abort",
       abort_transaction,
       {"topic", "partition"},
       {"start-offset", "producer-id", "producer-epoch", "coordinator-epoch"}},
      {"forceTerminateTransaction", force_terminate, {"transactionalId"}, {}},
  };
  std::vector<Flag> flags;
  for (const auto& flag : kTransactionsFlags)
    flags.push_back({flag.name, Takes::kValue, flag.meaning});
  flags = with_common(std::move(flags));
  Invocation call(kTransactionsPurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  const std::string name = call.command();
  const auto command = std::ranges::find(commands, name, &TransactionsCommand::name);
  const std::string mistake =
      command == commands.end() ? "Give one of the commands" : flag_mistake(*command, call);
  if (!mistake.empty()) return call.misuse(mistake);
  const auto cluster = find_cluster(call);
  const Result<void> outcome = cluster.has_value()
                                   ? command->run({call, (*cluster)->transactions(), streams.out})
                                   : cluster.error();
  if (outcome) return 0;
  streams.err << escape_text(message_of(outcome.error())) << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
