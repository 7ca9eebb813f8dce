#include "common/metrics/conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/metrics/metrics.h"

namespace barnabas {
namespace {

using testing::ElementsAre;
using testing::Pair;

TEST(Conditions, HoldUntilEverySubjectAndSourceHasCleared) {
  Conditions conditions;
  bool failing = true;
  conditions.watch([&](Conditions::Raise raise) {
    if (failing) raise(Condition::kJwksUnavailable, "from the source");
  });
  conditions.set(Condition::kJwksUnavailable, "a", "first");
  conditions.set(Condition::kJwksUnavailable, "a", "first again");
  EXPECT_THAT(conditions.list(),
              ElementsAre(Pair(Condition::kJwksUnavailable, "first again (and 1 more)")));
  conditions.set(Condition::kJwksUnavailable, "a", "");
  EXPECT_THAT(conditions.list(), ElementsAre(Pair(Condition::kJwksUnavailable, "from the source")));
  Exposition metrics;
  conditions.collect(metrics);
  EXPECT_THAT(metrics.text(),
              testing::AllOf(testing::HasSubstr("\"jwks_unavailable\",severity=\"warning\"} 1"),
                             testing::HasSubstr("\"voters_differ\",severity=\"warning\"} 0")));
  failing = false;
  EXPECT_THAT(conditions.list(), testing::IsEmpty());
}

TEST(Conditions, TellRulesFromOtherSettingsAndKeepTextShortAndPrintable) {
  Conditions conditions;
  conditions.set_setting_warnings({"a: NOT ENFORCED", "\x1b\xff" + std::string(5000, 'x')});
  auto listed = conditions.list();
  EXPECT_EQ(listed[Condition::kSettingNotEnforced], "a: NOT ENFORCED");
  EXPECT_THAT(listed[Condition::kSettingIgnored], testing::MatchesRegex("[ -~]{390,420}"));
}

}  // namespace
}  // namespace barnabas
