#include "controller/decide/topics/configs.h"

#include <gtest/gtest.h>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::controller {
namespace {

using metadata::Durability;

class ConfigsTest : public ::testing::Test {
 protected:
  ConfigsTest() {
    for (int broker : {1, 2, 3}) cluster_.start(broker);
    cluster_.create("board", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  }
  ~ConfigsTest() override { EXPECT_EQ(cluster_.broken(), ""); }

  proto::ConfigResource* resource(int type, const std::string& name) {
    proto::ConfigResource* out = request_.add_resources();
    out->set_type(type);
    out->set_name(name);
    return out;
  }
  void change(proto::ConfigResource* resource, const std::string& key, const std::string& value,
              proto::ConfigChange::Operation operation = proto::ConfigChange::SET) {
    proto::ConfigChange* out = resource->add_changes();
    out->set_key(key);
    out->set_value(value);
    out->set_operation(operation);
  }
  proto::AlterConfigsAnswer alter() {
    const auto decided = decide_alter_configs(cluster_.image(), request_, cluster_.limits);
    records_ = decided.decision.records_size();
    unfinished_ = decided.decision.has_unfinished();
    cluster_.commit(decided.decision);
    request_.Clear();
    return decided.answer;
  }
  int code() {
    const proto::AlterConfigsAnswer answer = alter();
    return answer.resources(0).error().code();
  }
  const metadata::ConfigMap& of_topic() {
    return *cluster_.image().configs(metadata::ResourceType::kTopic, "board");
  }

  Cluster cluster_;
  proto::AlterConfigsRequest request_;
  int records_ = 0;
  bool unfinished_ = false;
};

TEST_F(ConfigsTest, KeysAreSetAndDeletedOneByOne) {
  change(resource(2, "board"), "retention.ms", "5");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().at("retention.ms"), "5");
  EXPECT_EQ(of_topic().size(), 2u);
  change(resource(2, "board"), "retention.ms", "", proto::ConfigChange::DELETE);
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().count("retention.ms"), 0u);
}

TEST_F(ConfigsTest, GroupSettingsRespectBoundsAndALimit) {
  const auto set = [&](int type, const std::string& name, const char* key, const char* value) {
    change(resource(type, name), key, value);
    return code();
  };
  EXPECT_EQ(set(32, "", "share.delivery.count.limit", "3"), 42);
  EXPECT_EQ(set(32, "g", "retention.ms", "3"), 40);
  EXPECT_EQ(set(32, "g", "share.delivery.count.limit", "20"), 40);
  EXPECT_EQ(set(100, "1", "group.share.max.delivery.count.limit", "25"), 0);
  EXPECT_EQ(set(32, "g", "share.delivery.count.limit", "20"), 0);
  EXPECT_EQ(
      metadata::share_group_settings(cluster_.image(), "g", BrokerId{2}, {}).delivery_count_limit,
      10);

  for (size_t i = 0; i < metadata::kMaxConfiguredGroups; ++i) {
    change(resource(32, std::to_string(i)), "share.retry.backoff.ms", "1");
  }
  const proto::AlterConfigsAnswer answer = alter();
  EXPECT_EQ(static_cast<size_t>(records_), metadata::kMaxConfiguredGroups - 1);
  EXPECT_EQ(answer.resources().rbegin()->error().code(), 44);
  EXPECT_EQ(set(32, "g", "share.delivery.count.limit", "4"), 0);
}

TEST_F(ConfigsTest, SettingsUnderWhichNoDeadLetterFitsAreRefusedInAnyOrder) {
  const auto set = [&](int type, const std::string& name, const char* key, const char* value) {
    change(resource(type, name), key, value);
    return code();
  };
  const auto create = [&](const char* name, const char* key, const char* bytes) {
    return cluster_.create(name, {{1}}, {{metadata::kDeadLetterEnableKey, "true"}, {key, bytes}})
        .error()
        .code();
  };
  const std::string group(200, 'g');
  EXPECT_EQ(create("dlq.a", "max.message.bytes", "200"), 40);
  EXPECT_EQ(create("dlq.a", "segment.bytes", "200"), 40);
  EXPECT_EQ(create("__dlq", "max.message.bytes", "9000"), 40);
  EXPECT_EQ(create("dlq.a", "max.message.bytes", "400"), 0);
  EXPECT_EQ(set(32, group, metadata::kDeadLetterTopicKey, "dlq.a"), 40);
  EXPECT_EQ(set(2, "dlq.a", "max.message.bytes", "600"), 0);
  EXPECT_EQ(set(32, group, metadata::kDeadLetterTopicKey, "dlq.a"), 0);
  EXPECT_EQ(set(2, "dlq.a", "max.message.bytes", "400"), 40);
  EXPECT_EQ(set(2, "dlq.a", "cleanup.policy", "compact"), 40);
  EXPECT_EQ(set(32, group, metadata::kDeadLetterTopicKey, "dlq.later"), 0);
  EXPECT_EQ(create("dlq.later", "max.message.bytes", "400"), 40);
  EXPECT_EQ(set(4, "", "message.max.bytes", "250"), 0) << "no dead letter topic inherits it";
  EXPECT_EQ(set(4, "", "message.max.bytes", "1000"), 0);
  EXPECT_EQ(create("dlq.b", "retention.ms", "1000"), 0);
  EXPECT_EQ(set(4, "", "message.max.bytes", "250"), 40);
}

TEST_F(ConfigsTest, WhatClientsAreToldOfABrokerIsThatBrokersOwn) {
  const auto told = [&] {
    return cluster_.image()
        .configs(metadata::ResourceType::kBroker, "2")
        ->at("advertised.listeners");
  };
  const std::string listener = "INSIDE";
  cluster_.start(2, {.listener = listener});
  change(resource(4, "2"), "advertised.listeners", "broker.lan:9093");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(told(), listener + "://broker.lan:9093");
  change(resource(4, "2"), "advertised.listeners", "NOBODY://broker.lan:9094");
  change(resource(4, ""), "advertised.listeners", "broker.lan:9094");
  change(resource(4, "9"), "advertised.listeners", "broker.lan:9094");
  const proto::AlterConfigsAnswer answer = alter();
  EXPECT_EQ(records_, 0);
  EXPECT_EQ(answer.resources(0).error().code(), 40);
  EXPECT_NE(answer.resources(0).error().message().find("has no listener of that name"),
            std::string::npos);
  EXPECT_EQ(answer.resources(1).error().code(), 42);
  EXPECT_NE(answer.resources(1).error().message().find("a per-broker setting"), std::string::npos);
  EXPECT_EQ(answer.resources(2).error().code(), 102);
  EXPECT_EQ(told(), listener + "://broker.lan:9093");
  change(resource(4, "2"), "advertised.listeners", "", proto::ConfigChange::DELETE);
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(cluster_.image().configs(metadata::ResourceType::kBroker, "2"), nullptr);
}

TEST_F(ConfigsTest, WhatAFileSaysIsNotBuiltUpon) {
  cluster_.start(2, {.listener = "INSIDE"});
  change(resource(4, "2"), "advertised.listeners", "broker.lan:9093", proto::ConfigChange::APPEND);
  EXPECT_EQ(code(), 0);
  const std::string& told =
      cluster_.image().configs(metadata::ResourceType::kBroker, "2")->at("advertised.listeners");
  EXPECT_NE(told.find("://broker.lan:9093"), std::string::npos);
  EXPECT_EQ(told.find("auto"), std::string::npos);
}

TEST_F(ConfigsTest, ListsGrowAndShrink) {
  change(resource(2, "board"), "cleanup.policy", "compact", proto::ConfigChange::APPEND);
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().at("cleanup.policy"), "delete,compact");
  change(resource(2, "board"), "cleanup.policy", "delete", proto::ConfigChange::SUBTRACT);
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().at("cleanup.policy"), "compact");
  change(resource(2, "board"), "retention.ms", "1", proto::ConfigChange::APPEND);
  EXPECT_EQ(code(), 40);
}

TEST_F(ConfigsTest, SpaceAroundAValueIsNotKept) {
  proto::ConfigResource* const topic = resource(2, "board");
  change(topic, "cleanup.policy", " compact , delete");
  change(topic, "compression.type", " zstd ");
  change(topic, "unclean.leader.election.enable", "False ");
  change(topic, "retention.ms", " 7");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().at("cleanup.policy"), "compact,delete");
  EXPECT_EQ(of_topic().at("compression.type"), "zstd");
  EXPECT_EQ(of_topic().at("unclean.leader.election.enable"), "false");
  EXPECT_EQ(of_topic().at("retention.ms"), "7");
  cluster_.create("made", {{1, 2, 3}}, {{"cleanup.policy", "compact "}});
  EXPECT_EQ(cluster_.image().configs(metadata::ResourceType::kTopic, "made")->at("cleanup.policy"),
            "compact");
}

TEST_F(ConfigsTest, TwoLagsThatCannotBothHoldAreRefused) {
  constexpr int kInvalidConfig = 40;
  change(resource(2, "board"), "min.compaction.lag.ms", "1000");
  EXPECT_EQ(code(), 0);
  change(resource(2, "board"), "max.compaction.lag.ms", "999");
  EXPECT_EQ(code(), kInvalidConfig);
  change(resource(4, ""), "log.cleaner.max.compaction.lag.ms", "10");
  EXPECT_EQ(code(), 0);
  change(resource(4, ""), "log.cleaner.min.compaction.lag.ms", "11");
  EXPECT_EQ(code(), kInvalidConfig);
  // The topic's own lag is beyond the new default; that keeps nobody from changing something else.
  change(resource(2, "board"), "retention.ms", "5");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(cluster_.create("never", {{1, 2, 3}}, {{"min.compaction.lag.ms", "11"}}).error().code(),
            kInvalidConfig);
}

TEST_F(ConfigsTest, ReplacingResetsWhatIsNotNamed) {
  request_.set_replace(true);
  change(resource(2, "board"), "retention.ms", "5");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(of_topic().size(), 1u);
}

TEST_F(ConfigsTest, WhatIsWrongIsRefusedPerResource) {
  change(resource(2, "board"), "retention.ms", "5");
  change(resource(2, "missing"), "retention.ms", "5");
  change(resource(4, ""), "num.partitions", "0");
  change(resource(4, "1"), "num.partitions", "2");
  change(resource(9, ""), "num.partitions", "1");
  const proto::AlterConfigsAnswer answer = alter();
  EXPECT_EQ(answer.resources(0).error().code(), 0);
  EXPECT_EQ(answer.resources(1).error().code(), 3);
  EXPECT_EQ(answer.resources(2).error().code(), 40);
  EXPECT_EQ(answer.resources(3).error().code(), 42);
  EXPECT_EQ(answer.resources(4).error().code(), 42);
  EXPECT_EQ(records_, 1);
}

TEST_F(ConfigsTest, OneBrokerHasSettingsOfItsOwnWhereNothingElseDependsOnThem) {
  change(resource(4, "1"), "log.retention.ms", "5");
  change(resource(4, "1x"), "log.retention.ms", "5");
  change(resource(4, "9"), "log.retention.ms", "5");
  proto::AlterConfigsAnswer answer = alter();
  EXPECT_EQ(answer.resources(0).error().code(), 0);
  EXPECT_EQ(answer.resources(1).error().code(), 42);
  EXPECT_EQ(answer.resources(2).error().code(), 102);
  EXPECT_EQ(cluster_.image().configs(metadata::ResourceType::kBroker, "1")->size(), 1u);

  change(resource(4, "1"), "min.insync.replicas", "2");
  change(resource(4, "2"), "listeners", "PLAINTEXT://:1");
  change(resource(4, "3"), "log.retention.ms", "-2");
  change(resource(4, ""), "node.id", "7");
  answer = alter();
  EXPECT_EQ(answer.resources(0).error().code(), 42);
  EXPECT_EQ(answer.resources(1).error().code(), 42);
  EXPECT_EQ(answer.resources(2).error().code(), 40);
  EXPECT_EQ(answer.resources(2).error().message(),
            "Invalid value '-2' for 'log.retention.ms': it must be at least -1.");
  EXPECT_EQ(answer.resources(3).error().code(), 42);
}

TEST_F(ConfigsTest, WhatAcknowledgedRecordsDependOnIsOneForTheCluster) {
  const std::pair<const char*, const char*> settings[] = {
      {"acks.durability", "replicated"},
      {"log.cleanup.policy", "compact"},
      {"min.insync.replicas", "2"},
      {"unclean.leader.election.enable", "true"}};
  for (const auto& [key, value] : settings) {
    change(resource(4, "1"), key, value);
    EXPECT_EQ(code(), 42) << key;
    change(resource(4, ""), key, value);
    EXPECT_EQ(code(), 0) << key;
  }
}

TEST_F(ConfigsTest, AnInheritedValueIsAcceptedWhereItCannotBeStored) {
  for (const ConfigKey& key : metadata::topic_keys()) {
    change(resource(2, "board"), std::string(key.name), std::string(key.default_value));
    EXPECT_EQ(code(), 0) << key.name;
  }
  change(resource(4, "1"), "min.insync.replicas", "1");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(records_, 0);
}

TEST_F(ConfigsTest, AResourceAndAKeyAreNamedOnce) {
  proto::ConfigResource* twice = resource(2, "board");
  change(twice, "retention.ms", "5");
  change(twice, "retention.ms", "6");
  EXPECT_EQ(code(), 42);
  change(resource(2, "board"), "retention.ms", "5");
  change(resource(2, "board"), "retention.ms", "6");
  EXPECT_EQ(alter().resources(1).error().code(), 42);
}

TEST_F(ConfigsTest, ValidateOnlyChangesNothing) {
  request_.set_validate_only(true);
  change(resource(2, "board"), "retention.ms", "5");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(records_, 0);
}

TEST_F(ConfigsTest, AnUnchangedValueWritesNoRecord) {
  change(resource(2, "board"), "min.insync.replicas", "2");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(records_, 0);
}

TEST_F(ConfigsTest, S19_ChangingMinInSyncClearsTheEligibleSetInTheSameDecision) {
  cluster_.fence(2);
  cluster_.fence(3);
  ASSERT_EQ(cluster_.partition("board").eligible, brokers({3}));
  // To one, the in-sync set would be sufficient, and nobody eligible beside it anyway.
  change(resource(2, "board"), "min.insync.replicas", "3");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(records_, 2);
  EXPECT_TRUE(cluster_.partition("board").eligible.empty());
}

TEST_F(ConfigsTest, S19_TheBrokersDefaultCountsForTopicsThatHaveNoneOfTheirOwn) {
  cluster_.create("plain", {{1, 2, 3}});
  cluster_.set_config(4, "", "min.insync.replicas", "3");
  cluster_.fence(2);
  cluster_.fence(3);
  ASSERT_EQ(cluster_.partition("plain").eligible, brokers({2, 3}));
  cluster_.set_config(4, "", "min.insync.replicas", "2");
  EXPECT_TRUE(cluster_.partition("plain").eligible.empty());
  EXPECT_EQ(cluster_.partition("board").eligible, brokers({3}));
}

TEST_F(ConfigsTest, S19_OfALeaderlessPartitionTheEligibleStay) {
  for (int broker : {1, 2, 3}) cluster_.fence(broker);
  cluster_.set_config(2, "board", "min.insync.replicas", "1");
  EXPECT_EQ(cluster_.partition("board").eligible, brokers({2, 3}));
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.partition("board").leader, BrokerId{2});
  EXPECT_TRUE(cluster_.partition("board").eligible.empty());
}

TEST_F(ConfigsTest, S11_DurabilityIsPartOfThePartitionsState) {
  change(resource(2, "board"), "acks.durability", "replicated");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(records_, 2);
  EXPECT_EQ(cluster_.partition("board").durability, Durability::kReplicated);
  change(resource(2, "board"), "acks.durability", "durable");
  EXPECT_EQ(code(), 0);
  EXPECT_EQ(cluster_.partition("board").durability, Durability::kReplicated);
  EXPECT_EQ(cluster_.partition("board").durability_wanted, Durability::kDurable);
}

TEST_F(ConfigsTest, AllowingUncleanElectionElectsAtOnce) {
  cluster_.create("lost", {{1, 2}}, {{"min.insync.replicas", "2"}});
  cluster_.fence(2);
  cluster_.fence(1);
  for (int broker : {1, 2}) cluster_.register_broker(broker, {.forgot_epoch = true});
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.partition("lost").leader, kNoBroker);
  cluster_.set_config(2, "lost", "unclean.leader.election.enable", "true");
  EXPECT_EQ(cluster_.partition("lost").leader, BrokerId{2});
  EXPECT_EQ(cluster_.partition("lost").lineage, Lineage{1});
}

TEST_F(ConfigsTest, S19_AChangeOfMinInSyncTooLargeForOneDecisionIsRefusedAsAWhole) {
  cluster_.create("many", {{1, 2}, {1, 2}, {1, 2}}, {{"min.insync.replicas", "2"}});
  cluster_.fence(2);
  ASSERT_FALSE(cluster_.partition("many").eligible.empty());
  cluster_.limits.max_changes = 2;
  change(resource(2, "many"), "min.insync.replicas", "1");
  EXPECT_EQ(code(), 44);
  EXPECT_EQ(records_, 0);
}

// A default concerns every partition of the cluster.
TEST_F(ConfigsTest, S1_DurabilityAndUncleanElectionAreSetAtOnceAndTheRestIsRepaired) {
  cluster_.create("lost", {{1, 2}, {1, 2}, {1, 2}, {1, 2}}, {{"min.insync.replicas", "2"}});
  cluster_.fence(2);
  cluster_.fence(1);
  for (int broker : {1, 2}) cluster_.register_broker(broker, {.forgot_epoch = true});
  cluster_.unfence(2);
  ASSERT_EQ(cluster_.partition("lost", 3).leader, kNoBroker);
  cluster_.limits.max_changes = 2;
  for (const auto& [key, value] :
       {std::pair("unclean.leader.election.enable", "true"), {"acks.durability", "replicated"}}) {
    SCOPED_TRACE(key);
    change(resource(4, ""), key, value);
    EXPECT_EQ(code(), 0);
    EXPECT_EQ(records_, 3);
    EXPECT_TRUE(unfinished_);
    for (int i = 0; i < 5; ++i) cluster_.commit(repair(cluster_.image(), cluster_.limits));
    EXPECT_TRUE(repair(cluster_.image(), cluster_.limits).records().empty());
  }
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(cluster_.partition("lost", i).leader, BrokerId{2});
    EXPECT_EQ(cluster_.partition("lost", i).durability, Durability::kReplicated);
  }
}

}  // namespace
}  // namespace barnabas::controller
