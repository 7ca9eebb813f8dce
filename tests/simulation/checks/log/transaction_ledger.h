// I45: "read_committed sees each transaction entirely or not at all."
// I49: "Transactional offsets appear exactly with the commit."
//
// Producers enter what they attempt and what they are told. A commit without a response may have
// either outcome, but the same one for every record, offset and reader.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class TransactionLedger {
 public:
  using Values = std::set<std::string>;

  explicit TransactionLedger(Findings& findings) : findings_(findings) {}

  // Returns the transaction's number. Those of one transactional id begin in commit order.
  size_t begin();
  // Values are unique. `key`: of a record in a compacted topic, else empty. Each transaction needs
  // a record without a key.
  void writes(size_t transaction, const std::string& value, const std::string& key = "");
  // It transforms the input offsets [from, to), and commits `to`.
  void consumes(size_t transaction, Offset from, Offset to);
  void commit_sent(size_t transaction) { transactions_.at(transaction).commit_sent = true; }
  void commit_acknowledged(size_t transaction);

  // A read_committed consumer got `value`, and adds it to those that it has `seen`.
  void read(const std::string& value, Values& seen);
  // After all transactions have ended: `seen` is all that one consumer of every partition has read.
  void judge(const Values& seen);
  // Likewise, with the group's committed offset.
  void judge_offset(Offset committed);

  uint64_t acknowledged() const { return acknowledged_; }
  uint64_t begun() const { return transactions_.size(); }

 private:
  struct Transaction {
    std::vector<std::pair<std::string, std::string>> records;  // value, key
    std::optional<std::pair<Offset, Offset>> input;
    bool commit_sent = false;
    bool committed = false;  // acknowledged, or read
  };

  Findings& findings_;
  std::vector<Transaction> transactions_;
  std::map<std::string, size_t> written_by_;
  uint64_t acknowledged_ = 0;
};

}  // namespace barnabas::simulation
