#include "cli/commands/doctor/doctor_transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "cli/output/duration.h"
#include "cli/output/output.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/operations/transactions.h"

namespace barnabas::cli {
namespace {

using client::OpenTransaction;

// "board:0 at offset 7 and 2 more partitions"
std::string blocked_text(const OpenTransaction& first, int64_t partitions) {
  std::string text =
      absl::StrCat(" blocks read_committed consumers of ", client::partition_text(first.partition),
                   " at offset ", first.producer.transaction_start);
  if (partitions == 1) return text;
  return absl::StrCat(text, " and of ",
                      counted(partitions - 1, "more partition", "more partitions"));
}

Advice advise_open(const OpenTransaction& first, const client::TransactionView& owner,
                   int64_t partitions, int64_t now_ms) {
  const auto text = [](int64_t ms) { return text_of(std::chrono::milliseconds(ms)); };
  const std::string met =
      absl::StrCat("the transaction of ", owner.id, ", open for ",
                   text(client::open_ms(owner, now_ms)), ",", blocked_text(first, partitions));
  if (owner.state != "Ongoing") {
    return {met,
            absl::StrCat("it is in state ", owner.state,
                         ", and a partition does not accept its marker"),
            "barnabas status; start the missing brokers"};
  }
  return {met,
          absl::StrCat("its producer is slow or has stopped; the coordinator aborts it after ",
                       text(owner.timeout_ms)),
          "restart the producer, or run: " + client::abort_command(first)};
}

}  // namespace

std::vector<Advice> advise_transactions(client::TransactionPort& port, int64_t now_ms) {
  const auto partitions = port.partitions(std::nullopt, std::nullopt);
  const auto found = partitions.has_value() ? find_open_transactions(port, partitions.value())
                                            : Result<client::OpenTransactions>(partitions.error());
  if (!found) {
    return {{"open transactions were not checked", found.error().came_back,
             "barnabas txn find-hanging --all"}};
  }
  std::vector<Advice> out;
  std::map<std::string, std::vector<const OpenTransaction*>> by_id;
  for (const OpenTransaction& each : found.value().open) {
    if (each.hanging()) {
      out.push_back({absl::StrCat("a hanging transaction of producer ", each.producer.id,
                                  blocked_text(each, 1)),
                     "no transactional id that you may describe has it, so it never times out",
                     client::abort_command(each)});
    } else if (each.owner.has_value() &&
               client::open_ms(*each.owner, now_ms) >= kBlockingAge.count()) {
      by_id[each.owner->id].push_back(&each);
    }
  }
  for (const auto& [id, places] : by_id) {
    const OpenTransaction& first = *places.front();
    if (first.owner.has_value()) {
      out.push_back(advise_open(first, *first.owner, std::ssize(places), now_ms));
    }
  }
  if (const size_t all = out.size(); all > kMaxBlockingShown) {
    out.resize(kMaxBlockingShown);
    out.push_back({absl::StrCat(all - kMaxBlockingShown, " more transactions block consumers"),
                   "only the first ones are shown", "barnabas txn find-hanging --all"});
  }
  return out;
}

}  // namespace barnabas::cli
