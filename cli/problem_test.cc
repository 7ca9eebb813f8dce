#include <gtest/gtest.h>

#include "cli/output/problem_text.h"
#include "client/text/json.h"

namespace barnabas::cli {
namespace {

TEST(Problem, HasFourPartsWithCodeAndNumber) {
  const Problem problem = problem_of(ErrorCode::kTopicAlreadyExists, "topic board exists",
                                     "create topic board", "board");
  EXPECT_EQ(
      to_text(problem),
      "barnabas: could not create topic board\n"
      "  came back: TOPIC_ALREADY_EXISTS 36: topic board exists\n"
      "  cause:     it was created before\n"
      "  next:      barnabas topic describe board   (--if-not-exists makes this a success)\n");
}

TEST(Problem, IsOneLineOfJsonWhereJsonWasAskedFor) {
  const Problem problem{ExitCode::kTimedOut, "x", "said \"no\"", "", "y"};
  EXPECT_EQ(client::to_json(problem),
            R"({"error":{"exit":7,"tried":"x","came_back":"said \"no\"","cause":"","next":"y"}})");
}

TEST(Problem, ARefusedRuntimeChangeIsNotCalledMalformed) {
  const Problem problem = problem_of(ErrorCode::kInvalidRequest, "Cannot update it dynamically",
                                     "change the cluster", "");
  EXPECT_EQ(problem.cause.find("malformed"), std::string::npos) << problem.cause;
  EXPECT_NE(problem.next.find("barnabas config explain"), std::string::npos) << problem.next;
}

TEST(Problem, ExitCodesAreThoseOfTheCode) {
  EXPECT_EQ(exit_of(ErrorCode::kNone), ExitCode::kOk);
  EXPECT_EQ(exit_of(ErrorCode::kUnknownTopicOrPartition), ExitCode::kNotFound);
  EXPECT_EQ(exit_of(ErrorCode::kTopicAlreadyExists), ExitCode::kExists);
  EXPECT_EQ(exit_of(ErrorCode::kTopicAuthorizationFailed), ExitCode::kUnauthorised);
  EXPECT_EQ(exit_of(ErrorCode::kClusterAuthorizationFailed), ExitCode::kUnauthorised);
  EXPECT_EQ(exit_of(ErrorCode::kInvalidReplicationFactor), ExitCode::kPrecondition);
  EXPECT_EQ(exit_of(ErrorCode::kNotEnoughReplicas), ExitCode::kPrecondition);
  EXPECT_EQ(exit_of(ErrorCode::kRequestTimedOut), ExitCode::kTimedOut);
  EXPECT_EQ(exit_of(ErrorCode::kInvalidTopicException), ExitCode::kFailed);
  EXPECT_EQ(exit_of(ErrorCode::kUnknownServerError), ExitCode::kFailed);
}

TEST(Problem, ACodeOfLaterTimesHasAllFourPartsToo) {
  const Problem problem = problem_of(ErrorCode{9999}, "oops", "do it", "");
  EXPECT_EQ(problem.came_back, "UNKNOWN_SERVER_ERROR 9999: oops");
  EXPECT_FALSE(problem.cause.empty());
  EXPECT_FALSE(problem.next.empty());
}

}  // namespace
}  // namespace barnabas::cli
