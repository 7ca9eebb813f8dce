#include "metadata/settings/source_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "metadata/mirrors.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

constexpr char kLargestLong[] = "9223372036854775807";

std::string translated_value(const std::string& key, const std::string& value) {
  const auto translated = translate_source_settings({{key, value}});
  return translated.ok() ? translated->values.at(key) : std::string(translated.status().message());
}

TEST(SourceSettingsTest, RedpandasValuesKeepTheirMeaning) {
  EXPECT_EQ(translated_value("delete.retention.ms", "-1"), kLargestLong);
  EXPECT_EQ(translated_value("segment.ms", "-1"), kLargestLong);
  EXPECT_EQ(translated_value("min.cleanable.dirty.ratio", "-1"), "0");
  EXPECT_EQ(translated_value("retention.bytes", "-2"), "-1");
  EXPECT_EQ(translated_value("segment.bytes", "4294967296"), "2147483647");
  EXPECT_EQ(translated_value("compression.type", "none"), "producer");
  const TopicSettings none =
      topic_settings(translate_source_settings({{"cleanup.policy", "none"}})->values, {});
  EXPECT_FALSE(none.deletes || none.compacted);
}

TEST(SourceSettingsTest, AValueWithoutAnEquivalentIsNamed) {
  EXPECT_THAT(translated_value("cleanup.policy", "archive"), testing::HasSubstr("'archive' for"));
  EXPECT_THAT(translated_value("retention.ms", std::string(200, '1')),
              testing::HasSubstr("too long"));
  EXPECT_FALSE(
      translate_source_settings({{"min.compaction.lag.ms", "9"}, {"max.compaction.lag.ms", "5"}})
          .ok());
}

TEST(SourceSettingsTest, TheTimestampDifferenceLimitsBothSidesUnlessTheyHaveALimit) {
  const auto limits = [](const ConfigMap& described) {
    const TopicSettings settings = topic_settings(translate_source_settings(described)->values, {});
    return std::pair(settings.timestamp_before_max_ms, settings.timestamp_after_max_ms);
  };
  const std::string difference = "message.timestamp.difference.max.ms";
  const std::string after = "message.timestamp.after.max.ms";
  EXPECT_EQ(limits({}), std::pair(INT64_MAX, INT64_MAX));
  EXPECT_EQ(limits({{difference, kLargestLong}}), std::pair(INT64_MAX, INT64_MAX));
  EXPECT_EQ(limits({{difference, "7"}, {after, kLargestLong}}), std::pair(int64_t{7}, int64_t{7}));
  EXPECT_EQ(limits({{difference, "7"}, {after, "9"}}), std::pair(int64_t{7}, int64_t{9}));
  EXPECT_EQ(limits({{after, "3600000"}}), std::pair(INT64_MAX, int64_t{3'600'000}));
}

TEST(SourceSettingsTest, TombstonesExpireOnlyInACompactedTopicWithALimit) {
  const auto kept = [](const char* policy, const char* ms) {
    return source_tombstone_ms({{"cleanup.policy", policy}, {"delete.retention.ms", ms}});
  };
  EXPECT_EQ(kept("compact,delete", "5"), 5);
  EXPECT_EQ(kept("compact", "-1"), INT64_MAX);
  EXPECT_EQ(kept("none", "5"), INT64_MAX);
  EXPECT_EQ(source_tombstone_ms({{"cleanup.policy", "compact"}}), INT64_MAX);
}

TEST(SourceSettingsTest, ATranslationIsValidAndNeedsNoSecondOne) {
  constexpr const char* kValues[] = {"-2",   "-1",  "0",       "1",          "4096", "0.5",
                                     "none", "lz4", "compact", kLargestLong, "",     " 20 "};
  const std::vector<std::string_view> keys = source_keys();
  int accepted = 0;
  for (uint32_t seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    ConfigMap described = {{"min.insync.replicas", "2"}};
    for (int i = 0; i < 2; ++i) {
      const std::string key(keys[random() % keys.size()]);
      described[key] = kValues[random() % std::size(kValues)];
    }
    const auto first = translate_source_settings(described);
    if (!first.ok()) continue;
    ++accepted;
    for (const auto& [key, value] : first->values) {
      EXPECT_TRUE(is_mirrored_key(key) && check_topic_config(key, value).ok()) << key;
    }
    const auto second = translate_source_settings(first->values);
    ASSERT_TRUE(second.ok()) << seed;
    EXPECT_EQ(second->values, first->values) << seed;
    EXPECT_THAT(second->changed, testing::IsEmpty()) << seed;
  }
  EXPECT_GT(accepted, 30);
}

}  // namespace
}  // namespace barnabas::metadata
