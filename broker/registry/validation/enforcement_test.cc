#include "broker/registry/validation/enforcement.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

class EnforcementTest : public testing::Test, public TestRegistry {
 protected:
  void add_pattern(const std::string& subject, const std::string& pattern) {
    set_level(subject, "NONE");
    const std::string text = R"({"properties":{"code":{"pattern":")" + pattern + R"("}}})";
    ASSERT_EQ(add(subject, schema_body(text, R"("schemaType":"JSON")")).code, 200);
  }
  StrictSubjects subjects() const {
    return {store, {std::make_shared<ValidatedTopic>(ValidatedTopic{"t", rules})}};
  }
  std::string finding() {
    survey.start(store, subjects());
    for (steps = 0; !survey.is_done(); ++steps) survey.step(store);
    return survey.finding();
  }

  metadata::SchemaRules rules{.value = metadata::SubjectStrategy::kTopicName, .is_strict = true};
  EnforcementSurvey survey;
  int steps = 0;
};

TEST_F(EnforcementTest, FindsTheLiveVersionsOfStrictTopics) {
  add_pattern("t-value", "(?=a)");
  add_pattern("t-key", "a++");
  EXPECT_EQ(finding(), "");
  add_pattern("t-value", "a++");
  EXPECT_THAT(finding(), testing::StartsWith(
                             R"(version 2 of 't-value': the property "code" has "pattern": a++)"));
  append({schema_record("t-value", 3, {9, {.text = std::make_shared<std::string>("{")}})});
  EXPECT_THAT(finding(), testing::StartsWith("2 versions, such as version 2"));
  rules.is_strict = false;
  EXPECT_EQ(finding(), "");
  rules.is_strict = true;
  remove("/subjects/t-value");
  EXPECT_EQ(finding(), "");
}

TEST_F(EnforcementTest, FollowsStrategiesContextsAndAliases) {
  call("PUT", "/config/t-value", R"({"alias":"shared"})");
  EXPECT_TRUE(subjects().contains("shared"));
  rules.value = metadata::SubjectStrategy::kTopicRecordName;
  EXPECT_TRUE(subjects().contains("t-shop.Order"));
  EXPECT_FALSE(subjects().contains("shop.Order") || subjects().contains("t-old-value"));
  rules.value = metadata::SubjectStrategy::kRecordName;
  add_pattern(":.eu:shop.Order", "a++");
  EXPECT_EQ(finding(), "");
  rules.context = ".eu";
  EXPECT_THAT(finding(), testing::HasSubstr("':.eu:shop.Order'"));
}

TEST_F(EnforcementTest, ParsesInStepsAndOnlyOnce) {
  for (int number = 1; number <= 3; ++number) {
    const auto text = std::make_shared<std::string>(
        R"("int")" + std::string(EnforcementSurvey::kBytesPerStep + number, ' '));
    append({schema_record("t-value", number, {number, {.text = text}})});
  }
  EXPECT_EQ(finding(), "");
  EXPECT_EQ(steps, 3);
  EXPECT_EQ(finding(), "");
  EXPECT_EQ(steps, 1);
}

}  // namespace
}  // namespace barnabas::registry
