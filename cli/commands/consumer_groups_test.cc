// How `barnabas group` and `barnabas doctor` show consumer groups and streams groups.

#include <gmock/gmock.h>

#include "cli/commands/doctor/doctor_groups.h"
#include "cli/commands/group/group_verbs.h"
#include "cli/commands/testing/verb_test.h"

namespace barnabas::cli {
namespace {

class ConsumerGroupVerbs : public VerbTest {
 protected:
  static constexpr int64_t kRebalanceStart = 1'000'000;

  ConsumerGroupVerbs() : group(brokers.groups["readers"]) {
    group.state = "Reconciling";
    group.type = group.protocol_type = "consumer";
    group.group_epoch = group.assignment_epoch = 5;
    group.details.last_rebalance = {"member_joined", "member b joined", kRebalanceStart, 4, 2};
    group.members = {
        {"a", {}, "slow", "/10.0.0.1", {{"t", 0}, {"t", 1}}, 4, {{"t", 0}}, {"t"}, "", true},
        {"b", {}, "fast", "/10.0.0.2", {}, 5, {{"t", 1}}, {}, "t.*", true}};
    brokers.groups["old"].state = "Empty";
  }

  GroupView& group;
};

TEST_F(ConsumerGroupVerbs, DescribeShowsEpochsAndTargets) {
  ASSERT_EQ(group_describe(brokers, output(), {{"readers"}}, kRebalanceStart), 0);
  EXPECT_THAT(out.str(), testing::HasSubstr("consumer protocol   epoch 5"));
  EXPECT_THAT(out.str(), testing::ContainsRegex("a +slow +/10.0.0.1 +4 +t:0,1 +t:0\n"));
  EXPECT_THAT(out.str(), testing::ContainsRegex("b +fast +/10.0.0.2 +5 +nothing +t:1\n"));
  ASSERT_EQ(group_describe(brokers, output(Format::kJson), {{"readers"}}, kRebalanceStart), 0);
  EXPECT_THAT(out.str(),
              testing::HasSubstr(R"("epoch":5,"protocol":"consumer","topics":[],"regex":"t.*")"));
}

TEST_F(ConsumerGroupVerbs, ListFiltersByType) {
  EXPECT_EQ(group_list(brokers, output(Format::kTable, true), {{}, {"Consumer"}}), 0);
  EXPECT_EQ(out.str(), "readers\n");
}

TEST_F(ConsumerGroupVerbs, DoctorNamesTheMemberThatHoldsUpARebalance) {
  EXPECT_TRUE(advise_groups(brokers, kRebalanceStart + 10'000).empty());
  const std::vector<Advice> advice = advise_groups(brokers, kRebalanceStart + 90'000);
  ASSERT_EQ(advice.size(), 1U);
  EXPECT_THAT(advice[0].cause, testing::HasSubstr("member a (client slow at /10.0.0.1)"));
}

TEST_F(ConsumerGroupVerbs, DoctorNamesAnUnfinishedMigration) {
  group.state = "Stable";
  group.members[1].upgraded = false;
  const std::vector<Advice> advice = advise_groups(brokers, kRebalanceStart);
  ASSERT_EQ(advice.size(), 1U);
  EXPECT_EQ(advice[0].met, "group readers has 1 member on the classic protocol");
}

TEST_F(ConsumerGroupVerbs, AStreamsGroupShowsItsTasksAndWhyItIsNotReady) {
  group.state = "NotReady";
  group.type = group.protocol_type = "streams";
  group.streams = client::StreamsGroupDetails();
  group.streams->not_ready_reason = "Source topics u are missing.";
  group.members.resize(1);
  group.members[0].streams = {"p", "", 0, {{{"0", 0}, {"0", 1}}, {{"1", 0}}}, {}};
  ASSERT_EQ(group_describe(brokers, output(), {{"readers"}}, kRebalanceStart), 0);
  EXPECT_THAT(out.str(), testing::HasSubstr("\nnot ready: Source topics u are missing.\n"));
  EXPECT_THAT(out.str(), testing::ContainsRegex("a +p +slow .* 4 +0_0 0_1 +1_0 +none +none\n"));
  ASSERT_EQ(group_describe(brokers, output(Format::kJson), {{"readers"}}, kRebalanceStart), 0);
  EXPECT_THAT(out.str(), testing::HasSubstr(R"("standby":[{"subtopology":"1","partition":0}])"));

  EXPECT_TRUE(advise_groups(brokers, kRebalanceStart + 10'000).empty());
  const std::vector<Advice> advice = advise_groups(brokers, kRebalanceStart + 90'000);
  ASSERT_EQ(advice.size(), 1U);
  EXPECT_EQ(advice[0].cause, "Source topics u are missing.");
}

}  // namespace
}  // namespace barnabas::cli
