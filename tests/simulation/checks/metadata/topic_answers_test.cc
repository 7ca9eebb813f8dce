#include "tests/simulation/checks/metadata/topic_answers.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

using Answer = TopicAnswers::Answer;

class TopicAnswersTest : public ::testing::Test {
 protected:
  std::string creation(Answer answer, bool perhaps_done = false) {
    const bool sound = check_.to_creation("t", answer, perhaps_done, "error");
    EXPECT_EQ(sound, !findings_.any());
    return findings_.text();
  }
  std::string deletion(Answer answer, bool perhaps_done = false) {
    const bool sound = check_.to_deletion("t", answer, perhaps_done, "error");
    EXPECT_EQ(sound, !findings_.any());
    return findings_.text();
  }
  Findings findings_;
  TopicAnswers check_{findings_};
};

TEST_F(TopicAnswersTest, AcceptWhatAnEarlierAttemptMayHaveDone) {
  for (const Answer answer : {Answer::kDone, Answer::kNothingDone, Answer::kUnknown}) {
    EXPECT_EQ(creation(answer), "");
    EXPECT_EQ(deletion(answer), "");
  }
  EXPECT_EQ(creation(Answer::kThereAlready, /*perhaps_done=*/true), "");
  EXPECT_EQ(deletion(Answer::kNotThere, /*perhaps_done=*/true), "");
}

TEST_F(TopicAnswersTest, ATopicThatOutlivesItsDeletionIsReported) {
  EXPECT_NE(creation(Answer::kThereAlready).find("I54"), std::string::npos);
}

TEST_F(TopicAnswersTest, ATopicThatWasCreatedAndIsMissingIsReported) {
  EXPECT_NE(deletion(Answer::kNotThere).find("I54"), std::string::npos);
}

TEST_F(TopicAnswersTest, ARefusedCreationIsReported) {
  EXPECT_NE(creation(Answer::kRefused, /*perhaps_done=*/true).find("I53"), std::string::npos);
}

TEST_F(TopicAnswersTest, ARefusedDeletionIsReported) {
  EXPECT_NE(deletion(Answer::kRefused, /*perhaps_done=*/true).find("I53"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
