#include "tests/simulation/checks/metadata/demotion_guards.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "proto/metadata.pb.h"

namespace barnabas::simulation {
namespace {

// Three brokers and one partition, which broker 1 leads.
struct DemotionState {
  std::set<int32_t> demoted = {};
  std::vector<int32_t> in_sync = {1, 2, 3};
  int32_t lineage = 0;
};

class DemotionGuardsTest : public ::testing::Test {
 protected:
  metadata::Image image_of(const DemotionState& state) {
    proto::Image image;
    image.set_index(++index_);
    for (const int32_t broker : {1, 2, 3}) {
      proto::RegisterBroker& record = *image.add_records()->mutable_register_broker();
      record.set_id(broker);
      record.set_epoch(broker);
      record.set_incarnation(std::string(16, 'i'));
      if (!state.demoted.contains(broker)) continue;
      proto::Sickness& sickness = *record.add_sickness();
      sickness.set_directory(Uuid().bytes());
      sickness.set_demoted(true);
    }
    proto::Topic& topic = *image.add_records()->mutable_topic();
    topic.set_name("t");
    topic.set_id(std::string(16, 't'));
    proto::Partition& partition = *image.add_records()->mutable_partition();
    partition.set_topic_id(std::string(16, 't'));
    for (const int32_t broker : {1, 2, 3}) {
      partition.add_replicas(broker);
      partition.add_directories(Uuid().bytes());
    }
    for (const int32_t broker : state.in_sync) partition.add_in_sync(broker);
    partition.set_leader(1);
    partition.set_lineage(state.lineage);
    proto::Config& config = *image.add_records()->mutable_config();
    config.set_type(proto::RESOURCE_TOPIC);
    config.set_name("t");
    config.set_key("min.insync.replicas");
    config.set_value(std::to_string(min_in_sync_));
    return metadata::Image::from_proto(image);
  }

  // The violated invariant, if any.
  std::string judge(const std::vector<DemotionState>& states, bool may_demote = true) {
    Findings findings;
    DemotionGuards guards(findings, may_demote);
    for (const DemotionState& state : states) guards.committed(image_of(state));
    return findings.invariant();
  }

  int64_t index_ = 10;
  int min_in_sync_ = 1;
};

TEST_F(DemotionGuardsTest, OneBrokerAtATimeMayLeaveAnIsrOfThree) {
  EXPECT_EQ(judge({{}, {{3}, {1, 2}}, {}, {{2}, {1, 3}}}), "");
}

TEST_F(DemotionGuardsTest, ALeaderMayDropADemotedFollowerLater) {
  EXPECT_EQ(judge({{{}, {1, 3}}, {{3}, {1, 3}}, {{3}, {1}}}), "");
}

TEST_F(DemotionGuardsTest, I68_ReportsTwoDemotedBrokersOfThree) {
  EXPECT_EQ(judge({{}, {{3}, {1, 2}}, {{2, 3}, {1, 2}}}),
            "I68 only a minority of the brokers is demoted");
}

TEST_F(DemotionGuardsTest, I68_ReportsAnIsrOfOneOrBelowMinIsr) {
  const std::string violated = "I68 a demotion leaves min ISR members, and at least two";
  EXPECT_EQ(judge({{{}, {1, 3}}, {{3}, {1}}}), violated);
  min_in_sync_ = 3;
  EXPECT_EQ(judge({{}, {{3}, {1, 2}}}), violated);
}

TEST_F(DemotionGuardsTest, I68_ReportsAnUncleanElection) {
  EXPECT_EQ(judge({{}, {{3}, {1, 2}, 1}}), "I68 a demotion elects no leader uncleanly");
}

TEST_F(DemotionGuardsTest, I68_ReportsADemotionWhileThePolicyOnlyReports) {
  EXPECT_EQ(judge({{}, {{3}, {1, 2}}}, /*may_demote=*/false),
            "I68 a policy that only reports demotes no broker");
}

}  // namespace
}  // namespace barnabas::simulation
