#include "tests/simulation/checks/metadata/namesakes.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

class NamesakesTest : public ::testing::Test {
 protected:
  NamesakesTest() {
    for (const char* value : {"1", "2"}) namesakes_.sent(before_, value);
    for (const char* value : {"3", "4"}) namesakes_.sent(now_, value);
  }
  static Uuid uuid(char id) { return *Uuid::from_bytes(std::string(16, id)); }
  bool reports(const std::string& text) { return findings_.text().find(text) != std::string::npos; }

  const Uuid before_ = uuid('b');
  const Uuid now_ = uuid('n');
  const Namesakes::Answer unknown_{ErrorCode::kUnknownTopicId, {}};
  Findings findings_;
  Namesakes namesakes_{findings_};
};

TEST_F(NamesakesTest, ReportsAnOffsetOfAnEarlierTopic) {
  namesakes_.first_offset("t", kNoOffset);
  EXPECT_FALSE(findings_.any());
  namesakes_.first_offset("t", Offset(3));
  EXPECT_TRUE(reports("the new topic t has offset 3"));
}

TEST_F(NamesakesTest, AcceptsWhatIsThereAndABrokerThatIsBehind) {
  namesakes_.answered({{before_, {ErrorCode::kNone, {"1", "2"}}}, {now_, unknown_}});
  namesakes_.answered({{before_, unknown_}, {now_, unknown_}});
  namesakes_.answered({{before_, unknown_}, {now_, {ErrorCode::kNotLeaderOrFollower, {}}}});
  namesakes_.answered({{before_, unknown_}, {now_, {ErrorCode::kNone, {"4"}}}});
  EXPECT_FALSE(findings_.any()) << findings_.text();
}

TEST_F(NamesakesTest, ReportsARecordOfTheTopicBefore) {
  namesakes_.answered({{before_, unknown_}, {now_, {ErrorCode::kNone, {"2", "3"}}}});
  EXPECT_TRUE(reports("gives '2'"));
}

TEST_F(NamesakesTest, ReportsARecordOfTheNewTopicUnderTheOldId) {
  namesakes_.answered({{before_, {ErrorCode::kNone, {"3"}}}, {now_, unknown_}});
  EXPECT_TRUE(reports("gives '3'"));
}

TEST_F(NamesakesTest, ReportsARecordThatIsThereTwice) {
  namesakes_.answered({{now_, {ErrorCode::kNone, {"3", "3"}}}});
  EXPECT_TRUE(reports("not in its place"));
}

TEST_F(NamesakesTest, ReportsWhoStillKnowsTheOldId) {
  namesakes_.answered(
      {{before_, {ErrorCode::kNotLeaderOrFollower, {}}}, {now_, {ErrorCode::kNone, {"3"}}}});
  EXPECT_TRUE(reports("several topics of one name"));
}

}  // namespace
}  // namespace barnabas::simulation
