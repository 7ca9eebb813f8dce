#include "controller/decide/topics/controller_file.h"

#include <gtest/gtest.h>

#include "controller/decide/features.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/configs.h"
#include "metadata/baseline.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {
namespace {

class PublishedFiles : public ::testing::Test {
 protected:
  ~PublishedFiles() override { EXPECT_EQ(cluster_.broken(), ""); }

  void create(const metadata::ConfigMap& file) {
    cluster_.commit(decide_bootstrap(cluster_.image(), file));
    for (const int broker : {1, 2, 3}) cluster_.start(broker);
    cluster_.create("board", {{1, 2, 3}});
  }
  int replace(metadata::ResourceType type, const std::string& name,
              const metadata::ConfigMap& values) {
    proto::AlterConfigsRequest request;
    request.set_replace(true);
    proto::ConfigResource& resource = *request.add_resources();
    resource.set_type(static_cast<int32_t>(type));
    resource.set_name(name);
    for (const auto& [key, value] : values) {
      proto::ConfigChange& change = *resource.add_changes();
      change.set_key(key);
      change.set_value(value);
    }
    const auto decided = decide_alter_configs(cluster_.image(), request, cluster_.limits);
    cluster_.commit(decided.decision);
    return decided.answer.resources(0).error().code();
  }
  int publish(const std::string& broker, const metadata::ConfigMap& values) {
    return replace(metadata::ResourceType::kBrokerFile, broker, values);
  }
  std::vector<std::string> activate(const metadata::ConfigMap& file) {
    const auto change = decide_controller_file(cluster_.image(), file, {}, cluster_.limits);
    cluster_.commit(change.decision);
    return change.warnings;
  }
  metadata::TopicSettings settings() { return metadata::topic_settings(cluster_.image(), "board"); }
  const metadata::PartitionImage& partition() {
    return cluster_.image().topic_by_name("board")->partitions[0];
  }

  Cluster cluster_;
};

TEST_F(PublishedFiles, ANewClusterFollowsTheControllersFile) {
  create({{"log.retention.ms", "5"}});
  EXPECT_EQ(cluster_.image().configs(metadata::ResourceType::kBroker, ""), nullptr);
  EXPECT_EQ(settings().retention_ms, 5);
  EXPECT_TRUE(activate({{"min.insync.replicas", "2"}}).empty());
  EXPECT_EQ(settings().retention_ms, 604'800'000);
  EXPECT_EQ(settings().min_in_sync_replicas, 2);
}

TEST_F(PublishedFiles, AnUpgradeChangesNoEffectiveValue) {
  // The first release copied its file into the cluster's defaults.
  proto::Decision founding;
  *founding.add_records() = metadata::migration_record();
  add_config(founding, proto::RESOURCE_BROKER, "", "log.retention.ms").set_value("5");
  cluster_.commit(founding);
  create({});
  const metadata::ConfigMap edited = {{"log.retention.ms", "-1"}, {"log.retention.bytes", "7"}};
  const metadata::TopicSettings before = settings();
  const std::vector<std::string> warnings = activate(edited);
  EXPECT_EQ(settings(), before);
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_TRUE(warnings[0].starts_with("log.retention.bytes=7 has no effect"));
  EXPECT_TRUE(warnings[1].ends_with("barnabas config set --cluster --unset log.retention.ms"));

  EXPECT_EQ(replace(metadata::ResourceType::kBroker, "", {}), 0);
  activate(edited);
  EXPECT_EQ(settings().retention_ms, -1);
  EXPECT_EQ(settings().retention_bytes, -1);
}

TEST_F(PublishedFiles, PublishingChangesPartitionsInTheSameDecision) {
  create({});
  EXPECT_EQ(publish("3", {{"min.insync.replicas", "3"}, {"acks.durability", "replicated"}}), 0);
  EXPECT_EQ(partition().durability, metadata::Durability::kReplicated);  // S11
  cluster_.fence(2);
  ASSERT_FALSE(partition().eligible.empty());
  EXPECT_EQ(publish("3", {{"min.insync.replicas", "1"}}), 0);
  EXPECT_TRUE(partition().eligible.empty());  // S19
  EXPECT_EQ(partition().durability_wanted, metadata::Durability::kDurable);
}

TEST_F(PublishedFiles, AnUnregisteredBrokersFileNoLongerCounts) {
  create({});
  cluster_.start(4);
  EXPECT_EQ(publish("4", {{"min.insync.replicas", "3"}}), 0);
  cluster_.fence(4);
  cluster_.fence(2);
  ASSERT_FALSE(partition().eligible.empty());
  proto::UnregisterBrokerRequest request;
  request.set_broker(4);
  cluster_.commit(decide_unregister_broker(cluster_.image(), request).decision);
  EXPECT_EQ(settings().min_in_sync_replicas, 1);
  EXPECT_TRUE(partition().eligible.empty());
  for (const char* name : {"4", "", "controller"}) EXPECT_NE(publish(name, {}), 0) << name;
}

}  // namespace
}  // namespace barnabas::controller
