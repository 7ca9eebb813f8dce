#include "common/config/config_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas {
namespace {

struct ReadSettings {
  SETTING(int32_t, count, "count", kInt, "3", "Help.", .min = 1);
  SETTING(bool, enabled, "enabled", kBool, "false", "Help.");
  SETTING(double, share, "share", kDouble, "0.5", "Help.", .min = 0, .max = 1);
  SETTING(std::string, mode, "mode", kString, "a", "Help.", .allowed = "a,b");
  bool operator==(const ReadSettings&) const = default;
};

// Returns the errors.
std::vector<std::string> read_rows_from(std::string_view text, ReadSettings& settings) {
  const Properties properties = Properties::parse(text, "f").value();
  ConfigReader reader(properties);
  reader.read_all(settings);
  std::vector<std::string> errors;
  for (const ConfigFinding& finding : reader.findings()) errors.push_back(finding.text);
  return errors;
}

TEST(ConfigReader, StoresEachLineInTheFieldOfItsRow) {
  ReadSettings settings;
  EXPECT_THAT(read_rows_from("count=7\nenabled=TRUE\nshare=0.25\nmode=b\n", settings),
              testing::IsEmpty());
  EXPECT_TRUE((settings == ReadSettings{.count = 7, .enabled = true, .share = 0.25, .mode = "b"}));
}

TEST(ConfigReader, AnInvalidLineIsReportedAndKeepsTheDefault) {
  ReadSettings settings;
  EXPECT_THAT(read_rows_from("count=2147483648\nenabled=yes\nshare=nan\nmode=c\n", settings),
              testing::ElementsAre("f:1: count=2147483648: must be between 1 and 2147483647",
                                   "f:2: enabled=yes: must be true or false",
                                   "f:3: share=nan: must be a number from 0 to 1",
                                   "f:4: mode=c: must be one of a,b"));
  EXPECT_TRUE(settings == ReadSettings());
}

}  // namespace
}  // namespace barnabas
