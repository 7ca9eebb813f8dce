// barnabas txn list and barnabas txn describe.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/group_facts.h"
#include "client/operations/transactions.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using client::TransactionView;

struct TxnListOptions {
  bool open = false;
  int64_t older_than_ms = client::kUnknown;
};

// A listing has no start time, so this also describes the ids that have an open transaction.
Result<std::vector<TransactionView>> listed_views(client::TransactionPort& port, bool only_open) {
  client::TransactionFilter filter;
  if (only_open) filter.states = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"};
  TRY_ASSIGN(const auto listed, port.list(filter));
  std::vector<TransactionView> views;
  std::set<std::string> open;
  for (const client::TransactionListing& listing : listed) {
    views.push_back({.id = listing.id,
                     .state = listing.state,
                     .coordinator = listing.coordinator,
                     .producer_id = listing.producer_id});
    if (views.back().is_open()) open.insert(listing.id);
  }
  TRY_ASSIGN(const auto described, port.describe(open));
  for (TransactionView& view : views) {
    const auto found = described.find(view.id);
    if (found != described.end() && found->second.code == ErrorCode::kNone) view = found->second;
  }
  return views;
}

int list_transactions(const Context& context, const TxnListOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, std::vector<TransactionView> views,
                 listed_views(context.brokers.transactions(), options.open));
  std::erase_if(views, [&](const TransactionView& view) {
    return (options.open && !view.is_open()) ||
           client::open_ms(view, context.now_ms) < options.older_than_ms;
  });
  if (output.data()) {
    std::vector<Json> rows;
    for (const auto& view : views)
      rows.push_back(client::packed(client::transaction_summary_json(view, context.now_ms)));
    output.print_data(Json{{"transactions", rows}}, "transactions");
  } else if (output.quiet) {
    for (const TransactionView& view : views) output.out << escape_text(view.id) << '\n';
  } else if (views.empty()) {
    output.note(options.open ? "no open transaction matches" : "there are no transactional ids");
  } else {
    Table table({{"transactional id"},
                 {"state"},
                 {"producer", Align::kRight},
                 {"coordinator", Align::kRight},
                 {"open for", Align::kRight}});
    for (const TransactionView& view : views) {
      table.add({view.id, view.state, absl::StrCat(view.producer_id),
                 absl::StrCat(view.coordinator), age_text(client::open_ms(view, context.now_ms))});
    }
    output.print(table);
  }
  return 0;
}

void print_description(const Output& output, const TransactionView& view, int64_t now_ms) {
  output.out << "transactional id " << escape_text(view.id) << "   " << escape_text(view.state);
  if (view.is_open()) output.out << "   open for " << age_text(client::open_ms(view, now_ms));
  output.out << "   timeout " << age_text(view.timeout_ms) << "   producer " << view.producer_id
             << ", epoch " << view.producer_epoch << "   coordinator " << view.coordinator << '\n';
  if (view.partitions.empty()) return;
  std::map<std::string, std::vector<int32_t>> by_topic;
  for (const auto& [topic, partition] : view.partitions) by_topic[topic].push_back(partition);
  Table table({{"topic"}, {"partitions"}});
  for (const auto& [topic, partitions] : by_topic) {
    table.add({topic, absl::StrJoin(partitions, ",")});
  }
  output.print(table);
}

int describe_transactions(const Context& context, const std::vector<std::string>& ids) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto described,
                 context.brokers.transactions().describe({ids.begin(), ids.end()}));
  Tally tally(output);
  for (const auto& [id, view] : described) {
    if (tally.add(client::check_transaction(id, view)) && !output.data()) {
      print_description(output, view, context.now_ms);
    }
  }
  if (output.data()) {
    output.print_data(client::transactions_json(described, context.now_ms), "transactions");
  }
  return tally.exit();
}

}  // namespace

void define_txn_list(Command& command) {
  auto& options = command.store<TxnListOptions>();
  auto& older_than = command.store<std::optional<std::string>>();
  command.watchable = true;
  command.option("--open", options.open, "Only ids that have an open transaction");
  command.option("--older-than", older_than,
                 "Only transactions that have been open for this long, such as 30s or 5m");
  command.validate([&](const Input&) -> Result<void> {
    if (!older_than.has_value()) return {};
    const auto duration = parse_duration(*older_than);
    if (!duration.has_value()) {
      return usage_problem(absl::StrCat("--older-than ", *older_than, " is not a duration"),
                           "a duration is a number followed by ms, s, m, h or d",
                           "--older-than 30s");
    }
    options = {.open = true, .older_than_ms = duration->count()};
    return {};
  });
  command.run = [&](const Context& context) { return list_transactions(context, options); };
}

void define_txn_describe(Command& command) {
  auto& ids = command.store<std::vector<std::string>>();
  command.watchable = true;
  command.option("ids", ids, "Transactional IDs").required();
  command.run = [&](const Context& context) { return describe_transactions(context, ids); };
}

}  // namespace barnabas::cli
