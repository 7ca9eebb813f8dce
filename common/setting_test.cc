#include "common/setting.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

struct SampleSettings {
  SETTING(std::chrono::microseconds, retention, "retention.minutes", kInt, "2", "Help.", .min = 1);
  SETTING_KEY(kParsedElsewhere, "parsed.elsewhere", kString, "a", "Help.");
  SETTING(int64_t, rate, "rate", kDouble, "1.7976931348623157E308", "Help.");
  SETTING(std::vector<std::string>, names, "names", kList, "a, b,", "Help.");
  SETTING(bool, enabled, "enabled", kBool, "true", "Help.");
};

TEST(DeclaredSetting, FieldsStartWithTheirDefaults) {
  const SampleSettings settings;
  EXPECT_EQ(settings.retention, std::chrono::minutes(2));
  EXPECT_EQ(settings.rate, INT64_MAX);
  EXPECT_EQ(settings.names, (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(settings.enabled);
}

TEST(DeclaredSetting, RowsAreListedInOrder) {
  std::vector<std::string_view> names;
  for (const ConfigKey& key : declared_keys<SampleSettings>()) names.push_back(key.name);
  EXPECT_EQ(names, (std::vector<std::string_view>{"retention.minutes", "parsed.elsewhere", "rate",
                                                  "names", "enabled"}));
  EXPECT_EQ(SampleSettings::retention_row.min, 1);
}

TEST(DeclaredSetting, AValueIsAssignedByItsKey) {
  SampleSettings settings;
  EXPECT_TRUE(assign_declared(settings, "rate", "2.5e3"));
  EXPECT_EQ(settings.rate, 2500);
  EXPECT_TRUE(assign_declared(settings, "retention.minutes", "9223372036854775807"));
  EXPECT_GT(settings.retention, std::chrono::hours(1'000'000));
  EXPECT_FALSE(assign_declared(settings, "parsed.elsewhere", "b"));
  EXPECT_FALSE(assign_declared(settings, "unknown", "b"));
}

}  // namespace
}  // namespace barnabas
