#include "tests/simulation/checks/metadata/metadata_history.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "proto/metadata.pb.h"

namespace barnabas::simulation {
namespace {

std::string id(char c) { return std::string(16, c); }

void add_broker(proto::Image& image, int32_t broker, bool fenced = false) {
  proto::RegisterBroker& record = *image.add_records()->mutable_register_broker();
  record.set_id(broker);
  record.set_epoch(broker);
  record.set_incarnation(id(static_cast<char>('a' + broker)));
  record.set_fenced(fenced);
}

class MetadataHistoryTest : public ::testing::Test {
 protected:
  MetadataHistoryTest() : history_(findings_) {
    state_.replicas = {BrokerId(1), BrokerId(2)};
    state_.in_sync = {BrokerId(1), BrokerId(2)};
    state_.leader = BrokerId(1);
    state_.leader_epoch = LeaderEpoch(5);
    state_.partition_epoch = PartitionEpoch(7);
  }
  // `fenced`: a broker.
  std::string look(int32_t fenced = 0) {
    proto::Image image;
    for (const int32_t broker : {1, 2, 3}) add_broker(image, broker, broker == fenced);
    for (const auto& [key, value] : settings_) {
      proto::Config& config = *image.add_records()->mutable_config();
      config.set_type(proto::RESOURCE_TOPIC);
      config.set_name("t");
      config.set_key(key);
      config.set_value(value);
    }
    history_.partition(metadata::Image::from_proto(image), "t", Place(), state_);
    return findings_.text();
  }
  void change() { state_.partition_epoch = state_.partition_epoch.next(); }
  std::string look_at(const proto::Image& image) {
    history_.committed(metadata::Image::from_proto(image));
    return findings_.text();
  }

  Findings findings_;
  MetadataHistory history_;
  metadata::PartitionImage state_;
  std::map<std::string, std::string> settings_ = {{"min.insync.replicas", "2"}};
};

proto::Image broker_with_epoch(int64_t epoch, int64_t index, char incarnation = 'i') {
  proto::Image image;
  image.set_index(index);
  proto::RegisterBroker& record = *image.add_records()->mutable_register_broker();
  record.set_id(2);
  record.set_epoch(epoch);
  record.set_incarnation(id(incarnation));
  return image;
}

proto::Image one_topic(char topic_id, int64_t index) {
  proto::Image image;
  image.set_index(index);
  proto::Topic& topic = *image.add_records()->mutable_topic();
  topic.set_name("t");
  topic.set_id(id(topic_id));
  return image;
}

TEST_F(MetadataHistoryTest, AnOfflineReplicaInTheIsrIsReported) {
  proto::Image image;
  for (const int32_t broker : {1, 2}) add_broker(image, broker);
  proto::RegisterBroker& second = *image.mutable_records(1)->mutable_register_broker();
  second.set_several_directories(true);
  second.add_directories(id('d'));
  for (const char directory : {'d', 'e'}) {
    EXPECT_EQ(findings_.text(), "");
    state_.directories.assign(2, Uuid::from_bytes(id(directory)).value_or(Uuid()));
    change();
    history_.partition(metadata::Image::from_proto(image), "t", Place(), state_);
  }
  EXPECT_TRUE(findings_.text().starts_with("S47")) << findings_.text();
}

TEST_F(MetadataHistoryTest, AcceptsALeaderChangeInANewEpoch) {
  EXPECT_EQ(look(), "");
  state_.leader = BrokerId(2);
  state_.leader_epoch = LeaderEpoch(6);
  change();
  EXPECT_EQ(look(), "");
}

TEST_F(MetadataHistoryTest, I29_ReportsABrokerEpochThatGoesBack) {
  EXPECT_EQ(look_at(broker_with_epoch(9, 10)), "");
  EXPECT_NE(look_at(broker_with_epoch(8, 20)).find("I29"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I29_ReportsANewIncarnationInTheEpochOfTheOneBefore) {
  EXPECT_EQ(look_at(broker_with_epoch(9, 10)), "");
  EXPECT_NE(look_at(broker_with_epoch(9, 20, 'j')).find("I29"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I30_ReportsATopicIdThatComesBack) {
  EXPECT_EQ(look_at(one_topic('1', 10)), "");
  EXPECT_EQ(look_at(one_topic('2', 20)), "");
  EXPECT_NE(look_at(one_topic('1', 30)).find("I30"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I30_ReportsProducerIdsThatAreGivenOutTwice) {
  proto::Image image;
  image.set_index(10);
  image.add_records()->mutable_producer_ids()->set_next(2000);
  EXPECT_EQ(look_at(image), "");
  image.set_index(20);
  image.mutable_records(0)->mutable_producer_ids()->set_next(1000);
  EXPECT_NE(look_at(image).find("I30"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I31_ReportsALeaderOutsideTheInSyncSet) {
  state_.in_sync = {BrokerId(2)};
  EXPECT_NE(look().find("I31"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I31_ReportsAnInSyncBrokerWithoutAReplica) {
  state_.in_sync.push_back(BrokerId(3));
  EXPECT_NE(look().find("I31"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I31_ReportsAChangeWithoutAnEpoch) {
  look();
  state_.in_sync = {BrokerId(1)};
  EXPECT_NE(look().find("I31"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I32_ReportsANewLeaderInTheOldEpoch) {
  look();
  state_.leader = BrokerId(2);
  change();
  EXPECT_NE(look().find("I32"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I32_ReportsEpochsThatGoBack) {
  look();
  state_.leader_epoch = LeaderEpoch(4);
  change();
  EXPECT_NE(look().find("I32"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I33_ReportsAFencedLeader) {
  EXPECT_NE(look(/*fenced=*/1).find("I33: a fenced broker leads"), std::string::npos);
}

TEST_F(MetadataHistoryTest, I33_ReportsAFencedBrokerThatStaysInSyncBesideALivingLeader) {
  EXPECT_NE(look(/*fenced=*/2).find("I33: a broker that is gone is in sync"), std::string::npos);
}

TEST_F(MetadataHistoryTest, S105_OnlyAnUnheardBrokerExcusesAMissingLeader) {
  proto::Image records = one_topic('t', 10);
  add_broker(records, 1);
  proto::Partition& partition = *records.add_records()->mutable_partition();
  partition.set_topic_id(id('t'));
  partition.add_replicas(1);
  partition.add_directories(id('d'));
  partition.add_in_sync(1);
  partition.set_leader(-1);
  metadata::Image image = metadata::Image::from_proto(records);
  image.amend(BrokerId(1)).unheard = true;
  history_.decided(image);
  EXPECT_EQ(findings_.text(), "");
  image.amend(BrokerId(1)).unheard = false;
  history_.decided(image);
  EXPECT_EQ(findings_.invariant(), "in-sync replicas without leader");
}

TEST_F(MetadataHistoryTest, P29_ReportsALeaderThatWasNeitherInSyncNorEligible) {
  state_.in_sync = {BrokerId(1)};
  look();
  state_.in_sync = {BrokerId(2)};
  state_.leader = BrokerId(2);
  state_.leader_epoch = state_.leader_epoch.next();
  change();
  EXPECT_NE(look().find("I34"), std::string::npos);
}

TEST_F(MetadataHistoryTest, P29_AnEligibleReplicaMayBeElected) {
  state_.in_sync = {BrokerId(1)};
  state_.eligible = {BrokerId(2)};
  look();
  state_.in_sync = {BrokerId(2)};
  state_.eligible = {BrokerId(1)};
  state_.leader = BrokerId(2);
  state_.leader_epoch = state_.leader_epoch.next();
  change();
  EXPECT_EQ(look(), "");
}

TEST_F(MetadataHistoryTest, I34_AnUncleanElectionIsAllowedWhereTheTopicSaysSo) {
  settings_["unclean.leader.election.enable"] = "true";
  look();
  state_.lineage = Lineage(1);
  change();
  EXPECT_EQ(look(), "");
}

TEST_F(MetadataHistoryTest, I34_ReportsAnUncleanElection) {
  look();
  state_.lineage = Lineage(1);
  change();
  EXPECT_NE(look().find("I34"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
