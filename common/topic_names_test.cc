#include "common/topic_names.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas {
namespace {

TEST(TopicNames, EachBrokenRuleHasItsError) {
  EXPECT_TRUE(is_topic_name("Orders_2.eu-west"));
  EXPECT_TRUE(is_topic_name("..."));
  EXPECT_TRUE(is_topic_name(std::string(249, 'a')));
  EXPECT_EQ(topic_name_error(""), TopicNameError::kEmpty);
  EXPECT_EQ(topic_name_error("."), TopicNameError::kDots);
  EXPECT_EQ(topic_name_error(".."), TopicNameError::kDots);
  EXPECT_EQ(topic_name_error(std::string(250, 'a')), TopicNameError::kTooLong);
  EXPECT_EQ(topic_name_error("a/b"), TopicNameError::kIllegalCharacter);
  EXPECT_EQ(topic_name_error("caf\xc3\xa9"), TopicNameError::kIllegalCharacter);
}

TEST(TopicNames, OnlyTheCoordinatorsTopicsAreInternal) {
  EXPECT_TRUE(is_internal_topic("__consumer_offsets"));
  EXPECT_TRUE(is_internal_topic("__transaction_state"));
  EXPECT_TRUE(is_internal_topic("__share_group_state"));
  EXPECT_FALSE(is_internal_topic("__cluster_metadata"));
  EXPECT_FALSE(is_internal_topic("_schemas"));
}

}  // namespace
}  // namespace barnabas
