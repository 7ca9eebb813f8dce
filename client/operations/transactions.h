// Describes transactions, finds those that hang, and aborts them.

#pragma once

#include <cstdint>
#include <string>

#include "client/kafka_admin/cluster_port.h"
#include "client/kafka_admin/open_transactions.h"
#include "client/operations/arguments.h"
#include "client/text/json.h"

namespace barnabas::client {

// "board:0"
std::string partition_text(const TopicPartition& partition);
// The time since the start of the open transaction; -1 if none is open.
int64_t open_ms(const TransactionView& view, int64_t now_ms);
// The command that ends the transaction without tearing it.
std::string abort_command(const OpenTransaction& transaction);

Result<void> check_transaction(const std::string& id, const TransactionView& view);
Json transaction_summary_json(const TransactionView& view, int64_t now_ms);
// Leaves out the ids that have a problem.
Json transactions_json(const std::map<std::string, TransactionView>& views, int64_t now_ms);

struct FindHangingOptions {
  std::vector<TopicChoice> topics;
  bool all = false;
};

struct FoundTransactions {
  std::vector<OpenTransaction> open;
  int64_t checked = 0;            // partitions
  std::vector<Problem> problems;  // one for each other partition
};

Result<FoundTransactions> find_hanging(ClusterPort& brokers, const FindHangingOptions& options);
Json found_transactions_json(const FoundTransactions& found);

struct TxnAbortOptions {
  std::optional<std::string> id;
  TopicPartition partition;
  int64_t start_offset = -1;
};

struct AbortResult {
  int64_t producer_id = -1;
  bool aborted = false;
  std::string text;
};

// Requires an id, or else a start offset and one partition in `topic`, which it parses.
Result<void> parse_abort(const std::string& topic, TxnAbortOptions& options);
// Never aborts a part of a transaction that its coordinator may still commit.
Result<AbortResult> abort_transaction(TransactionPort& port, const TxnAbortOptions& options);
Json abort_json(const TxnAbortOptions& options, const AbortResult& result);

}  // namespace barnabas::client
