#include "cli/kafka_tools/perf/date_format.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <time.h>

namespace barnabas::cli::kafka_tools {
namespace {

// 2026-01-04T00:05:09.007Z, a Sunday.
constexpr WallTime kSunday{std::chrono::milliseconds(1'767'485'109'007)};

std::string date_in(const char* zone, std::string_view pattern) {
  setenv("TZ", zone, 1);
  tzset();
  const auto text = format_date(pattern, kSunday);
  return text ? *text : message_of(text.error());
}

TEST(DateFormat, FormatsAsSimpleDateFormatDoes) {
  EXPECT_EQ(date_in("UTC0", "yyyy-MM-dd HH:mm:ss:SSS"), "2026-01-04 00:05:09:007");
  EXPECT_EQ(date_in("UTC0", "EEE u, d MMMM ''yy, h a, k K S X"),
            "Sun 7, 4 January '26, 12 AM, 24 0 7 Z");
  EXPECT_EQ(date_in("IST-5:30", "D'T'HH:mm z Z X XX XXX"), "4T05:35 IST +0530 +05 +0530 +05:30");
  EXPECT_EQ(date_in("UTC0", "'o''clock' %s"), "o'clock %9");
}

TEST(DateFormat, RejectsBadPatterns) {
  EXPECT_EQ(date_in("UTC0", "yyyy-q"), "Illegal pattern character 'q'");
  EXPECT_EQ(date_in("UTC0", "'open"), "Unterminated quote");
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
