#include "tests/simulation/checks/log/transaction_ledger.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

class TransactionLedgerTest : public ::testing::Test {
 protected:
  TransactionLedgerTest() {
    ledger.writes(first, "a");
    ledger.writes(first, "b", "key");
    ledger.consumes(first, Offset{0}, Offset{4});
  }
  bool found(const char* words) const { return findings.text().find(words) != std::string::npos; }

  Findings findings;
  TransactionLedger ledger{findings};
  TransactionLedger::Values seen;
  const size_t first = ledger.begin();
};

TEST_F(TransactionLedgerTest, AcceptsEitherOutcomeOfAnUnansweredCommit) {
  ledger.commit_sent(first);
  ledger.judge(seen);
  ledger.judge_offset(Offset{0});
  ledger.read("a", seen);
  ledger.read("b", seen);
  ledger.judge(seen);
  ledger.judge_offset(Offset{4});
  EXPECT_EQ(findings.text(), "");
}

TEST_F(TransactionLedgerTest, FindsAnAbortedRead) {
  ledger.read("a", seen);
  EXPECT_TRUE(found("never requested"));
}

TEST_F(TransactionLedgerTest, FindsAPartialCommit) {
  ledger.commit_sent(first);
  ledger.read("a", seen);
  ledger.judge(seen);
  EXPECT_TRUE(found("\"b\" is committed, and not read"));
}

TEST_F(TransactionLedgerTest, FindsAnOffsetWithoutItsOutput) {
  ledger.commit_sent(first);
  ledger.judge_offset(Offset{4});
  EXPECT_TRUE(found("I49"));
}

TEST_F(TransactionLedgerTest, FindsInputThatWasProcessedTwice) {
  const size_t second = ledger.begin();
  ledger.consumes(second, Offset{0}, Offset{4});
  ledger.commit_acknowledged(first);
  ledger.commit_acknowledged(second);
  ledger.judge_offset(Offset{4});
  EXPECT_TRUE(found("was given input offset 0"));
}

}  // namespace
}  // namespace barnabas::simulation
