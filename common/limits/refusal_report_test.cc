#include "common/limits/refusal_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "common/metrics/metrics.h"
#include "common/refusals.h"

namespace barnabas {
namespace {

std::map<Condition, std::string> raised_refusals(Instant now) {
  std::map<Condition, std::string> out;
  raise_refusals(
      now, [&](Condition condition, std::string detail) { out[condition] = std::move(detail); });
  return out;
}

TEST(RefusalReport, NamesEachLimitWithItsFixAndClearsByItself) {
  note_refusal(SharedLimit::kShareSessions, "readers");
  note_refusal(SharedLimit::kGroupSize, std::string(5000, 'g'));
  const Instant last = refusals_at(SharedLimit::kGroupSize).last;
  const std::string detail = raised_refusals(last)[Condition::kLimitReached];
  EXPECT_THAT(detail, testing::HasSubstr("last readers): raise group.share.max.share.sessions"));
  EXPECT_THAT(detail, testing::HasSubstr("group_size ("));
  EXPECT_THAT(detail, testing::Not(testing::HasSubstr(std::string(200, 'g'))));
  EXPECT_THAT(raised_refusals(last + kLimitShownFor), testing::IsEmpty());
}

TEST(RefusalReport, ANodeThatRefusesEveryNewClientIsDegraded) {
  const uint64_t before = refusals_at(SharedLimit::kConnections).count;
  note_refusal(SharedLimit::kConnections, "192.0.2.1");
  Conditions conditions;
  watch_refusals(conditions);
  EXPECT_THAT(conditions.list()[Condition::kConnectionsFull], testing::HasSubstr("192.0.2.1"));
  EXPECT_EQ(type_of(Condition::kConnectionsFull).severity, Severity::kDegraded);
  Exposition metrics;
  collect_refusals(metrics);
  EXPECT_THAT(metrics.text(),
              testing::HasSubstr("{limit=\"connections\"} " + std::to_string(before + 1) + "\n"));
}

}  // namespace
}  // namespace barnabas
