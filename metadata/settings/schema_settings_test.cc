#include "metadata/settings/schema_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::metadata {
namespace {

constexpr char kChecksValues[] = "confluent.value.schema.validation";

std::string schema_settings_error(const char* topic, const ConfigMap& values,
                                  const ConfigMap& before = {}) {
  return std::string(check_schema_settings(Image(), topic, before, values).message());
}

TEST(SchemaSettings, TakeConfluentsNames) {
  EXPECT_FALSE(schema_rules({{"schema.validation.level", "strict"}}).is_enabled());
  const SchemaRules rules =
      schema_rules({{kChecksValues, "true"},
                    {"confluent.value.subject.name.strategy",
                     "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"},
                    {"confluent.key.subject.name.strategy", "RecordNameStrategy"},
                    {"confluent.schema.validation.context.name", "test"}});
  EXPECT_EQ(rules.key, std::nullopt);
  EXPECT_EQ(rules.value, SubjectStrategy::kTopicRecordName);
  EXPECT_EQ(rules.context, ".test");
  EXPECT_EQ(schema_rules({{kChecksValues, "true"}}).context, ".");
}

TEST(SchemaSettings, AreRefusedWhereTheyCannotWork) {
  using testing::HasSubstr;
  EXPECT_EQ(schema_settings_error("t", {{kChecksValues, "true"}}), "");
  const ConfigMap strict = {{"schema.validation.level", "strict"}};
  EXPECT_THAT(schema_settings_error("t", strict), HasSubstr("checks nothing"));
  EXPECT_EQ(schema_settings_error("t", strict, strict), "");
  EXPECT_THAT(schema_settings_error("t", {{kSchemasOwnerKey, "other"}}), HasSubstr("only for"));
  EXPECT_THAT(schema_settings_error(
                  "t", {{kChecksValues, "true"}, {"errors.deadletterqueue.group.enable", "true"}}),
              HasSubstr("dead letter topic"));
  EXPECT_THAT(schema_settings_error("t", {{"confluent.schema.validation.context.name", ":.a:"}}),
              HasSubstr("without a colon"));
}

TEST(SchemaSettings, RetentionCannotBeTurnedOnForTheRegistrysTopic) {
  const ConfigMap owned = {{kSchemasOwnerKey, "builtin"}, {"cleanup.policy", "compact"}};
  EXPECT_EQ(schema_settings_error(kSchemasTopic, {{"cleanup.policy", "compact"}}, owned), "");
  EXPECT_THAT(schema_settings_error(kSchemasTopic, {}, owned), testing::HasSubstr("retention"));
}

}  // namespace
}  // namespace barnabas::metadata
