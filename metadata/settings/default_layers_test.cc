#include "metadata/default_layers.h"

#include <gtest/gtest.h>

#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

constexpr auto kOfFile = ResourceType::kBrokerFile;

TEST(DefaultLayers, EachLayerAppliesWhenThoseAboveItAreUnset) {
  const std::string key = "log.retention.ms";
  ConfigResources configs = {{{ResourceType::kBroker, "1"}, {{key, "1"}}},
                             {{ResourceType::kBroker, ""}, {{key, "2"}}},
                             {{kOfFile, kControllerFile}, {{key, "4"}}},
                             {{kOfFile, "1"}, {{key, "10"}}},  // before its restart
                             {{kOfFile, "2"}, {{key, "20"}}}};
  ConfigMap file = {{key, "3"}};
  const auto retention = [&] {
    return topic_settings({}, broker_defaults(configs, BrokerId{1}, file)).retention_ms;
  };
  EXPECT_EQ(retention(), 1);
  configs.erase({ResourceType::kBroker, "1"});
  EXPECT_EQ(retention(), 2);
  configs.erase({ResourceType::kBroker, ""});
  EXPECT_EQ(retention(), 3);
  file.clear();
  EXPECT_EQ(retention(), 4);
  configs.erase({kOfFile, kControllerFile});
  EXPECT_EQ(retention(), 604'800'000);
}

TEST(DefaultLayers, BrokersAndControllersAgreeOnTheSafestValueOfSharedKeys) {
  const ConfigMap safe = {{"acks.durability", "durable"},
                          {"default.replication.factor", "3"},
                          {"log.flush.interval.messages", "9"},
                          {"min.insync.replicas", "10"},
                          {"num.partitions", "12"},
                          {"unclean.leader.election.enable", "false"}};
  const ConfigMap risky = {{"acks.durability", "replicated"},
                           {"default.replication.factor", "1"},
                           {"log.flush.interval.messages", "10"},
                           {"min.insync.replicas", "9"},
                           {"num.partitions", "2"},
                           {"unclean.leader.election.enable", "true"}};
  for (const auto& [first, second] : {std::pair(safe, risky), std::pair(risky, safe)}) {
    const ConfigResources configs = {{{kOfFile, "1"}, first}, {{kOfFile, "2"}, second}};
    EXPECT_EQ(cluster_defaults(configs), safe);
    EXPECT_EQ(broker_defaults(configs, BrokerId{1}, first), safe);
  }
  EXPECT_EQ(broker_defaults({}, BrokerId{1}, risky), ConfigMap()) << "not published yet";
}

TEST(DefaultLayers, FlushingEveryRecordImpliesDurable) {
  const ConfigMap replicated = {{"acks.durability", "replicated"}};
  EXPECT_EQ(topic_settings({{"flush.messages", "1"}}, replicated).durability, Durability::kDurable);
  EXPECT_EQ(topic_settings({{"flush.messages", "2"}}, replicated).durability,
            Durability::kReplicated);
}

}  // namespace
}  // namespace barnabas::metadata
