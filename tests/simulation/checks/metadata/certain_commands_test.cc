#include "tests/simulation/checks/metadata/certain_commands.h"

#include <gtest/gtest.h>

#include "kafka/errors.h"

namespace barnabas::simulation {
namespace {

int32_t code(kafka::ErrorCode error) { return static_cast<int32_t>(error); }

TEST(CertainCommands, MayLackBrokersForATopicAndNothingElse) {
  Findings findings;
  CertainCommands check(findings);
  check.drained(1, 0, "");
  check.created("t", 0, "");
  check.created("t", code(kafka::ErrorCode::kInvalidReplicationFactor), "too few brokers");
  check.deleted("t", 0, "");
  EXPECT_FALSE(findings.any()) << findings.text();
}

TEST(CertainCommands, ADrainThatIsRefusedIsReported) {
  Findings findings;
  CertainCommands(findings).drained(1, code(kafka::ErrorCode::kInvalidRequest), "no");
  EXPECT_NE(findings.text().find("I53"), std::string::npos);
}

TEST(CertainCommands, ATopicThatIsCreatedTwiceIsReported) {
  Findings findings;
  CertainCommands(findings).created("t", code(kafka::ErrorCode::kTopicAlreadyExists), "exists");
  EXPECT_NE(findings.text().find("S3"), std::string::npos);
}

TEST(CertainCommands, ATopicThatIsDeletedTwiceIsReported) {
  Findings findings;
  CertainCommands(findings).deleted("t", code(kafka::ErrorCode::kUnknownTopicOrPartition), "none");
  EXPECT_NE(findings.text().find("S3"), std::string::npos);
}

TEST(CertainCommands, AProtectedTopicThatIsDeletedIsReported) {
  Findings findings;
  CertainCommands check(findings);
  check.deleted_protected("t", code(kafka::ErrorCode::kPolicyViolation), "protected");
  EXPECT_FALSE(findings.any()) << findings.text();
  check.deleted_protected("t", 0, "");
  EXPECT_NE(findings.text().find("protected"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
