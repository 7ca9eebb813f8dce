#include "tests/simulation/checks/log/unbroken_sequences.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

std::string refuse(bool next, bool alone, bool to_old_leader) {
  Findings findings;
  UnbrokenSequences(findings).out_of_order({"t-0", ProducerId{7}, 5, next, alone, to_old_leader},
                                           "4 is next");
  return findings.text();
}

TEST(UnbrokenSequences, MayBreakBehindABatchThatFailedAndAtALeaderThatWasReplaced) {
  EXPECT_EQ(refuse(/*next=*/false, /*alone=*/false, /*to_old_leader=*/false), "");
  EXPECT_EQ(refuse(/*next=*/true, /*alone=*/false, /*to_old_leader=*/false), "");
  EXPECT_EQ(refuse(/*next=*/true, /*alone=*/true, /*to_old_leader=*/true), "");
}

TEST(UnbrokenSequences, ReportsALeaderThatLacksWhatWasAcknowledged) {
  EXPECT_NE(refuse(/*next=*/true, /*alone=*/true, /*to_old_leader=*/false)
                .find("t-0: sequence 5 of producer 7 is out of order"),
            std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
