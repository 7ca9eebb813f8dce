// How the txn subcommands and `doctor` print transactions.

#pragma once

#include <cstdint>
#include <string>

#include "client/kafka_admin/open_transactions.h"

namespace barnabas::cli {

// "board:0"
std::string partition_text(const client::TopicPartition& partition);
// The time since the start of the open transaction; -1 if none is open.
int64_t open_ms(const client::TransactionView& view, int64_t now_ms);
// The command that ends the transaction without tearing it.
std::string abort_command(const client::OpenTransaction& transaction);

}  // namespace barnabas::cli
