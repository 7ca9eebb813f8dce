#include "tests/simulation/checks/log/equal_replicas.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

class EqualReplicasTest : public ::testing::Test {
 protected:
  std::string difference() {
    Findings findings;
    judge_replica("r", replica_, leader_, findings);
    return findings.what();
  }

  ReplicaState leader_{
      .log_start = Offset(2),
      .log_end = Offset(9),
      .last_stable = Offset(7),
      .records = {{Offset(2), {"a", "1"}}, {Offset(3), {"b", "2"}}, {Offset(5), {"a", "3"}}},
      .open_transactions = {{1, Offset(7)}},
      .producers = {{1, {0, 4}}, {2, {0, 0}}},
      .writers = {1}};
  ReplicaState replica_ = leader_;
};

TEST_F(EqualReplicasTest, AProducerBelowTheLogStartMayBeUnknown) {
  replica_.producers.erase(2);
  EXPECT_EQ(difference(), "");
  replica_.producers.erase(1);
  EXPECT_EQ(difference(), "r has nothing for producer 1; the leader has epoch 0, sequence 4");
}

TEST_F(EqualReplicasTest, ReportsALogStartATransactionAndARecord) {
  replica_.records[Offset(4)] = {"b", "aborted"};
  EXPECT_EQ(difference(), "r differs in the committed record at offset 4");
  replica_.open_transactions[2] = Offset(8);
  EXPECT_EQ(difference(), "r differs in the open transaction of producer 2");
  replica_.log_start = Offset(3);
  EXPECT_TRUE(difference().starts_with("r has log start 3,")) << difference();
}

TEST_F(EqualReplicasTest, APartlyTrimmedTransactionMayBeginLaterButMustBeKnown) {
  leader_.open_transactions[1] = Offset(1);
  leader_.last_stable = leader_.log_start;
  leader_.records.clear();
  EXPECT_EQ(difference(), "");
  replica_.open_transactions.clear();
  EXPECT_EQ(difference(), "r differs in the open transaction of producer 1");
}

TEST_F(EqualReplicasTest, CompactionMayRemoveReplacedRecordsAndTombstonesOnly) {
  leader_.records[Offset(6)] = {"b", std::nullopt};
  leader_.keep_latest_of_each_key();
  replica_.records.erase(Offset(2));
  replica_.keep_latest_of_each_key();
  EXPECT_EQ(difference(), "r differs in the committed record at offset 3");
  replica_.records.erase(Offset(3));
  EXPECT_EQ(difference(), "");
}

}  // namespace
}  // namespace barnabas::simulation
