#include "client/operations/transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/groups.h"
#include "client/operations/places.h"
#include "common/escape.h"

namespace barnabas::client {
namespace {

Result<AbortResult> abort_by_id(TransactionPort& port, const std::string& id) {
  const std::string tried = absl::StrCat("abort the transaction of ", id);
  TRY_ASSIGN(auto described, port.describe({id}));
  const TransactionView& view = described[id];
  if (view.code != ErrorCode::kNone) return problem_of(view.code, view.message, tried, id);
  if (view.state == "PrepareCommit") {
    return Problem{ExitCode::kPrecondition, tried, "it is in state PrepareCommit",
                   "the commit is decided; it completes once all its partitions take writes",
                   "barnabas status"};
  }
  if (view.state != "Ongoing") {
    return AbortResult{view.producer_id, false,
                       absl::StrCat("nothing to abort: ", id, " is in state ", view.state)};
  }
  TRY(port.fence(id, view.timeout_ms));
  return AbortResult{
      view.producer_id, true,
      absl::StrCat("fenced the producer of ", id, " and aborted its uncommitted records")};
}

Result<AbortResult> abort_hanging(TransactionPort& port, const TopicPartition& partition,
                                  int64_t start_offset) {
  const std::string what =
      absl::StrCat("transaction at offset ", start_offset, " of ", partition_text(partition));
  const std::string tried = "abort the " + what;
  TRY_ASSIGN(const auto found, find_open_transactions(port, {partition}));
  const auto& [open, unchecked] = found;
  if (!unchecked.empty()) {
    return problem_of(unchecked.begin()->second, "", tried, partition.topic);
  }
  const auto wanted = std::ranges::find(
      open, start_offset, [](const auto& each) { return each.producer.transaction_start; });
  if (wanted == open.end()) {
    return Problem{ExitCode::kNotFound, tried, "no open transaction starts there",
                   "it has ended, or the offset is wrong",
                   "barnabas txn find-hanging --all --topic " + partition_text(partition)};
  }
  if (!wanted->hanging()) {
    return Problem{ExitCode::kPrecondition, tried, "it does not hang",
                   "its coordinator may still commit it in the other partitions",
                   abort_command(*wanted)};
  }
  TRY(port.write_abort_marker(partition, wanted->producer));
  return AbortResult{wanted->producer.id, true, "aborted the hanging " + what};
}

}  // namespace

std::string partition_text(const TopicPartition& partition) {
  return absl::StrCat(partition.topic, ":", partition.partition);
}

int64_t open_ms(const TransactionView& view, int64_t now_ms) {
  if (!view.is_open() || view.start_ms < 0) return -1;
  return std::max<int64_t>(0, now_ms - view.start_ms);
}

std::string abort_command(const OpenTransaction& transaction) {
  if (transaction.owner.has_value() && !transaction.hanging()) {
    const std::string& id = transaction.owner->id;
    return absl::StrCat("barnabas txn abort ", id.starts_with('-') ? "-- " : "", shell_quote(id));
  }
  return absl::StrCat("barnabas txn abort --topic ", partition_text(transaction.partition),
                      " --start-offset ", transaction.producer.transaction_start);
}

Result<void> check_transaction(const std::string& id, const TransactionView& view) {
  if (view.code == ErrorCode::kNone) return {};
  return problem_of(view.code, view.message, "describe transactional id " + id, id);
}

Json transaction_summary_json(const TransactionView& view, int64_t now_ms) {
  return {{"transactional_id", view.id},
          {"state", view.state},
          {"producer_id", view.producer_id},
          {"coordinator", view.coordinator},
          {"open_seconds", seconds_or_null(open_ms(view, now_ms))}};
}

Json transactions_json(const std::map<std::string, TransactionView>& views, int64_t now_ms) {
  std::vector<Json> rows;
  for (const auto& [id, view] : views) {
    if (view.code != ErrorCode::kNone) continue;
    Json& row = rows.emplace_back(transaction_summary_json(view, now_ms));
    row["producer_epoch"] = view.producer_epoch;
    row["timeout_ms"] = view.timeout_ms;
    row["start_ms"] = view.is_open() ? number_or_null(view.start_ms) : Json();
    row["partitions"] = partitions_json({view.partitions.begin(), view.partitions.end()});
  }
  return {{"transactions", std::move(rows)}};
}

Result<FoundTransactions> find_hanging(ClusterPort& brokers, const FindHangingOptions& options) {
  const std::string tried = "look for hanging transactions";
  TransactionPort& port = brokers.transactions();
  TRY_ASSIGN(const auto partitions, options.topics.empty()
                                        ? port.partitions(std::nullopt, std::nullopt)
                                        : expand(brokers, options.topics, tried));
  TRY_ASSIGN(auto found, find_open_transactions(port, partitions));
  auto& [open, unchecked] = found;
  if (!options.all) std::erase_if(open, std::not_fn(&OpenTransaction::hanging));
  std::vector<Problem> problems;
  for (const auto& [partition, code] : unchecked) {
    problems.push_back(problem_of(code, "", absl::StrCat(tried, " in ", partition_text(partition)),
                                  partition.topic));
  }
  const auto checked = static_cast<int64_t>(partitions.size() - unchecked.size());
  return FoundTransactions{std::move(open), checked, std::move(problems)};
}

Json found_transactions_json(const FoundTransactions& found) {
  Json rows = Json::array();
  for (const OpenTransaction& each : found.open) {
    rows.push_back({{"topic", each.partition.topic},
                    {"partition", each.partition.partition},
                    {"start_offset", each.producer.transaction_start},
                    {"hanging", each.hanging()},
                    {"producer_id", each.producer.id},
                    {"producer_epoch", each.producer.epoch},
                    {"last_timestamp_ms", number_or_null(each.producer.last_timestamp_ms)},
                    {"transactional_id", each.owner ? Json(each.owner->id) : Json()}});
  }
  return {{"partitions", found.checked}, {"transactions", std::move(rows)}};
}

Result<void> parse_abort(const std::string& topic, TxnAbortOptions& options) {
  const bool has_offset = options.start_offset >= 0;
  if (options.id.has_value() && topic.empty() && !has_offset) return {};
  TopicChoice choice;
  if (!topic.empty()) TRY(parse_choice(topic, choice));
  if (options.id.has_value() || choice.partitions.size() != 1 || !has_offset) {
    return usage_problem("the arguments do not name one transaction",
                         "give a transactional id, or one partition and a start offset",
                         "barnabas txn abort ID   or   barnabas txn abort --topic "
                         "TOPIC:PARTITION --start-offset OFFSET");
  }
  options.partition = {choice.topic, choice.partitions.front()};
  return {};
}

Result<AbortResult> abort_transaction(TransactionPort& port, const TxnAbortOptions& options) {
  return options.id.has_value() ? abort_by_id(port, *options.id)
                                : abort_hanging(port, options.partition, options.start_offset);
}

Json abort_json(const TxnAbortOptions& options, const AbortResult& result) {
  Json object = options.id.has_value() ? Json{{"transactional_id", *options.id}}
                                       : Json{{"topic", options.partition.topic},
                                              {"partition", options.partition.partition},
                                              {"start_offset", options.start_offset}};
  object["producer_id"] = result.producer_id;
  object["aborted"] = result.aborted;
  return object;
}

}  // namespace barnabas::client
