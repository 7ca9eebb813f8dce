// Compares a log's `.txnindex` files with its batches, for `barnabas log verify`.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/commands/log/log_files.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::cli {

class TxnIndexCheck {
 public:
  // Call for every batch of the log, in order.
  void see(const kafka::BatchView& batch);
  std::vector<LogDamage> check(storage::Disk& disk, const LogFiles& log) const;

 private:
  struct Transaction {
    ProducerId producer = kNoProducerId;
    Offset previous_marker = kNoOffset;
    Offset first = kNoOffset;  // both -1: it has no batches, or no longer
    Offset last_data = kNoOffset;
  };

  // Empty if the batches agree with `entry`.
  std::string contradiction(const storage::AbortedTransaction& entry) const;

  std::map<ProducerId, Transaction> current_;
  std::map<Offset, Transaction> aborted_;  // by marker
  std::map<Offset, Offset> emptied_;       // last -> first offset of batches without records
  Offset end_{0};
};

}  // namespace barnabas::cli
