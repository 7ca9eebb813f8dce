#include "metadata/settings/group_settings.h"

#include <gtest/gtest.h>

#include <random>

#include "metadata/settings/config_keys.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {
namespace {

using std::chrono::milliseconds;

TEST(GroupSettings, DefaultsMatchTheKeyTable) {
  EXPECT_EQ(consumer_group_settings({}, {}), ConsumerGroupSettings());
  EXPECT_EQ(share_group_settings({}, {}), ShareGroupSettings());
  EXPECT_EQ(streams_group_settings({}, {}), StreamsGroupSettings());
  for (const ConfigKey& key : group_keys()) {
    EXPECT_TRUE(check_group_config(key.name, key.default_value).ok()) << key.name;
  }
}

TEST(GroupSettings, EveryKeyWithAnEffectChangesASetting) {
  for (const ConfigKey& key : group_keys()) {
    bool changes = false;
    for (const char* value : {"true", "false", "0.5", "1", "3", "1001", "6000", "earliest",
                              "read_committed", "key", "50000"}) {
      if (!check_group_config(key.name, value).ok()) continue;
      const ConfigMap own = {{std::string(key.name), value}};
      changes |= consumer_group_settings(own, {}) != ConsumerGroupSettings() ||
                 share_group_settings(own, {}) != ShareGroupSettings() ||
                 streams_group_settings(own, {}) != StreamsGroupSettings();
    }
    EXPECT_EQ(changes, key.has_effect) << key.name;
  }
}

TEST(GroupSettings, OrderAndDelayAreValidated) {
  EXPECT_FALSE(check_group_config("share.ordering", "partition").ok());
  EXPECT_FALSE(check_group_config("share.delivery.delay.ms", "-1").ok());
  EXPECT_EQ(share_group_settings({{"share.delivery.delay.ms", "2592000000"}}, {}).delivery_delay,
            std::chrono::days(30));
}

TEST(GroupSettings, OnlyAGroupsOwnValueIsClamped) {
  const ConfigMap defaults = {{"group.share.record.lock.duration.ms", "2000"},
                              {"group.share.max.delivery.count.limit", "7"}};
  const auto settings = share_group_settings({{"share.delivery.count.limit", "9"}}, defaults);
  EXPECT_EQ(settings.record_lock_duration, milliseconds(2000));
  EXPECT_EQ(settings.delivery_count_limit, 7);
}

TEST(GroupSettings, TheHeartbeatIntervalStaysBelowTheSessionTimeout) {
  const auto settings =
      consumer_group_settings({}, {{"group.consumer.session.timeout.ms", "3000"}});
  EXPECT_EQ(settings.heartbeat_interval, milliseconds(1500));
  const ConfigMap loose = {{"group.share.min.session.timeout.ms", "1"}};
  EXPECT_FALSE(check_group_settings({}, {{"share.session.timeout.ms", "5000"}}, loose).ok());
  EXPECT_TRUE(check_group_settings({}, {{"share.session.timeout.ms", "5001"}}, loose).ok());
}

TEST(GroupSettings, BoundsApplyToChangedValuesOnly) {
  const ConfigMap low = {{"share.record.lock.duration.ms", "1000"}};
  EXPECT_EQ(check_group_settings({}, low, {}).message(),
            "Invalid value '1000' for 'share.record.lock.duration.ms': it must be between 15000 "
            "(group.share.min.record.lock.duration.ms) and 60000 "
            "(group.share.max.record.lock.duration.ms).");
  EXPECT_TRUE(check_group_settings(low, low, {}).ok());
}

TEST(GroupSettings, ADeadLetterTopicNeedsALegalNameWithThePrefix) {
  const auto valid = [](const char* name, const ConfigMap& defaults = {}) {
    return check_group_settings({}, {{kDeadLetterTopicKey, name}}, defaults).ok();
  };
  EXPECT_TRUE(valid("dlq.jobs"));
  EXPECT_TRUE(valid(""));
  EXPECT_FALSE(valid("jobs"));
  EXPECT_FALSE(valid("dlq./../x"));
  EXPECT_TRUE(valid("jobs", {{kDeadLetterPrefixKey, ""}}));
  EXPECT_FALSE(valid("__consumer_offsets", {{kDeadLetterPrefixKey, ""}}));
}

TEST(GroupSettings, ADeadLetterTopicMustOptIn) {
  Image image;
  EXPECT_TRUE(absl::IsNotFound(check_dead_letter_topic(image, "dlq.jobs")));
  proto::Decision create;
  proto::Topic& topic = *create.add_records()->mutable_topic();
  topic.set_name("dlq.jobs");
  topic.set_id(std::string(16, 'a'));
  EXPECT_FALSE(affects_group_settings(image.apply(LogIndex{1}, create)));
  EXPECT_TRUE(absl::IsFailedPrecondition(check_dead_letter_topic(image, "dlq.jobs")));
  proto::Decision enable;
  proto::Config& config = *enable.add_records()->mutable_config();
  config.set_type(proto::RESOURCE_TOPIC);
  config.set_name("dlq.jobs");
  config.set_key(kDeadLetterEnableKey);
  config.set_value("true");
  image.apply(LogIndex{2}, enable);
  EXPECT_TRUE(check_dead_letter_topic(image, "dlq.jobs").ok());
}

TEST(GroupSettings, ParsesResetDurations) {
  const auto duration = [](const std::string& text) {
    const auto reset = parse_share_offset_reset("by_duration:" + text);
    return reset.has_value() ? reset->duration.count() : -1;
  };
  EXPECT_EQ(duration("P1DT2H3M4.5S"), 93'784'500);
  EXPECT_EQ(duration("pt10m"), 600'000);
  for (const char* bad :
       {"", "P", "PT", "P1DT", "PT-1S", "PT1M1H", "P1Y", "PT1.5M", "PT1.2.3S", "1S"}) {
    EXPECT_EQ(duration(bad), -1) << bad;
  }
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (int round = 0; round < 5000; ++round) {
    std::string text = "P";
    for (size_t n = random() % 8; n > 0; --n) {
      text.append(random() % 9 == 0 ? 30 : 1, "TDHMS.-019"[random() % 10]);
    }
    EXPECT_GE(duration(text), -1) << text;
  }
}

}  // namespace
}  // namespace barnabas::metadata
