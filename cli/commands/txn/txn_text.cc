#include "cli/commands/txn/txn_text.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/escape.h"

namespace barnabas::cli {

std::string partition_text(const client::TopicPartition& partition) {
  return absl::StrCat(partition.topic, ":", partition.partition);
}

int64_t open_ms(const client::TransactionView& view, int64_t now_ms) {
  if (!view.is_open() || view.start_ms < 0) return -1;
  return std::max<int64_t>(0, now_ms - view.start_ms);
}

std::string abort_command(const client::OpenTransaction& transaction) {
  if (transaction.owner.has_value() && !transaction.hanging()) {
    const std::string& id = transaction.owner->id;
    return absl::StrCat("barnabas txn abort ", id.starts_with('-') ? "-- " : "", shell_quote(id));
  }
  return absl::StrCat("barnabas txn abort --topic ", partition_text(transaction.partition),
                      " --start-offset ", transaction.producer.transaction_start);
}

}  // namespace barnabas::cli
