#include "controller/sessions/large_answers.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::controller {
namespace {

TEST(LargeAnswers, LoseTheirErrorTextsFirstAndThenEverything) {
  proto::AdminAnswer answer;
  proto::CreatedTopic& topic = *answer.mutable_create_topics()->add_topics();
  topic.set_name(std::string(200, 'n'));
  topic.mutable_error()->set_code(17);
  topic.mutable_error()->set_message(std::string(500, 'm'));
  fit_answer(answer, 1000);
  EXPECT_EQ(topic.error().message().size(), 500U);
  fit_answer(answer, 300);
  EXPECT_EQ(topic.error().message(), "");
  EXPECT_EQ(topic.error().code(), 17);
  fit_answer(answer, 150);
  EXPECT_FALSE(answer.has_create_topics());
  EXPECT_EQ(answer.error().code(), -1);
}

}  // namespace
}  // namespace barnabas::controller
