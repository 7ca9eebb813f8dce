#include "tests/simulation/checks/log/transaction_ledger.h"

#include <absl/strings/str_cat.h>

namespace barnabas::simulation {
namespace {

constexpr char kNoAbortedReads[] = "I45 read_committed sees no open or aborted transaction";
constexpr char kWholeCommits[] = "I45 read_committed sees all of a committed transaction, once";
constexpr char kOffsetsWithOutput[] = "I49 offsets are committed together with their output";

}  // namespace

size_t TransactionLedger::begin() {
  transactions_.emplace_back();
  return transactions_.size() - 1;
}

void TransactionLedger::writes(size_t transaction, const std::string& value,
                               const std::string& key) {
  transactions_.at(transaction).records.emplace_back(value, key);
  written_by_.emplace(value, transaction);
}

void TransactionLedger::consumes(size_t transaction, Offset from, Offset to) {
  transactions_.at(transaction).input = {from, to};
}

void TransactionLedger::commit_acknowledged(size_t transaction) {
  transactions_.at(transaction).committed = true;
  ++acknowledged_;
}

void TransactionLedger::read(const std::string& value, Values& seen) {
  const auto writer = written_by_.find(value);
  if (writer == written_by_.end() || !transactions_[writer->second].commit_sent) {
    return findings_.report(kNoAbortedReads,
                            absl::StrCat("read \"", value, "\", whose commit was never requested"));
  }
  transactions_[writer->second].committed = true;
  if (!seen.insert(value).second) {
    findings_.report(kWholeCommits, absl::StrCat("read \"", value, "\" twice"));
  }
}

void TransactionLedger::judge(const Values& seen) {
  std::set<std::string> replaced;
  for (auto one = transactions_.rbegin(); one != transactions_.rend(); ++one) {
    if (!one->committed) continue;
    for (const auto& [value, key] : one->records) {
      const bool may_be_compacted = !key.empty() && !replaced.insert(key).second;
      if (seen.contains(value) || may_be_compacted) continue;
      findings_.report(kWholeCommits, absl::StrCat("\"", value, "\" is committed, and not read"));
    }
  }
}

void TransactionLedger::judge_offset(Offset committed) {
  Offset done{0};
  for (size_t i = 0; i < transactions_.size(); ++i) {
    const Transaction& one = transactions_[i];
    if (!one.committed || !one.input.has_value()) continue;
    if (one.input->first != done) {
      findings_.report(
          kOffsetsWithOutput,
          absl::StrCat("transaction ", i, " was given input offset ", one.input->first.value(),
                       ", but the output reached ", done.value()));
    }
    done = one.input->second;
  }
  if (committed == done) return;
  findings_.report(kOffsetsWithOutput, absl::StrCat("the group is at offset ", committed.value(),
                                                    ", but the output reaches ", done.value()));
}

}  // namespace barnabas::simulation
