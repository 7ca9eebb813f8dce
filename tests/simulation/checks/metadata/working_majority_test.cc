#include "tests/simulation/checks/metadata/working_majority.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

TEST(WorkingMajority, AcknowledgesRecordsWhenItIsReady) {
  Findings findings;
  WorkingMajority majority(findings);
  EXPECT_FALSE(majority.look(/*ready=*/false, 7));
  EXPECT_FALSE(majority.look(/*ready=*/true, 8));
  EXPECT_TRUE(majority.look(/*ready=*/true, 9));
  majority.judge("fine");
  EXPECT_EQ(findings.text(), "");
}

TEST(WorkingMajority, I25_OneThatIsNeverReadyIsReported) {
  Findings findings;
  WorkingMajority majority(findings);
  majority.look(/*ready=*/false, 7);
  majority.look(/*ready=*/false, 8);  // by a leader that it had all along
  majority.judge("no controller");
  EXPECT_EQ(findings.what(), "no controller");
}

TEST(WorkingMajority, I25_OneThatAcknowledgesNothingMoreIsReported) {
  Findings findings;
  WorkingMajority majority(findings);
  majority.look(/*ready=*/true, 8);
  majority.look(/*ready=*/true, 8);
  majority.judge("no producer gets through");
  EXPECT_TRUE(findings.any());
}

}  // namespace
}  // namespace barnabas::simulation
