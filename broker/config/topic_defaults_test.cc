#include "broker/config/topic_defaults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::broker {
namespace {

class TopicDefaults : public testing::Test {
 protected:
  TopicDefaults() {
    config_.node = BrokerId{1};
    config_.topic_defaults = {{"log.retention.ms", "-1"}, {"min.insync.replicas", "2"}};
    config_.topic_default_lines = {{"log.retention.ms", "f:4: log.retention.hours=-1"}};
  }
  void store(proto::ResourceType type, const char* name, const char* key, const char* value) {
    proto::Decision decision;
    proto::Config& record = *decision.add_records()->mutable_config();
    record.set_type(type);
    record.set_name(name);
    record.set_key(key);
    record.set_value(value);
    image_.apply(image_.index().next(), decision);
  }

  metadata::Image image_;
  BrokerConfig config_;
};

TEST_F(TopicDefaults, TheFileIsPublishedWheneverTheImageDiffers) {
  const auto request = publish_topic_defaults(image_, config_).value().alter_configs();
  EXPECT_TRUE(request.replace());
  EXPECT_EQ(request.resources(0).type(), proto::RESOURCE_BROKER_FILE);
  EXPECT_EQ(request.resources(0).name(), "1");
  for (const proto::ConfigChange& change : request.resources(0).changes()) {
    store(proto::RESOURCE_BROKER_FILE, "1", change.key().c_str(), change.value().c_str());
  }
  EXPECT_FALSE(publish_topic_defaults(image_, config_).has_value());
  config_.topic_defaults.clear();
  EXPECT_TRUE(publish_topic_defaults(image_, config_).has_value()) << "removed lines";
}

TEST_F(TopicDefaults, TheLinesForControllersArePublished) {
  config_.delete_topics = false;
  const proto::AdminRequest request = publish_topic_defaults(image_, config_).value();
  metadata::ConfigMap values;
  for (const proto::ConfigChange& change : request.alter_configs().resources(0).changes()) {
    values[change.key()] = change.value();
  }
  EXPECT_EQ(values["log.retention.ms"], "-1");
  EXPECT_EQ(values["delete.topic.enable"], "false");
  EXPECT_EQ(values["offsets.topic.replication.factor"], "3");
  EXPECT_FALSE(values.contains("schema.registry.topic.replication.factor")) << "it has no listener";
}

TEST_F(TopicDefaults, AShadowedLineIsNamedWithTheCommandThatClearsIt) {
  EXPECT_TRUE(shadowed_lines(image_, config_).empty());
  store(proto::RESOURCE_BROKER, "", "log.retention.ms", "5000");
  store(proto::RESOURCE_BROKER, "1", "log.retention.ms", "6000");
  EXPECT_THAT(shadowed_lines(image_, config_),
              testing::ElementsAre(
                  testing::EndsWith("barnabas config set --node 1 --unset log.retention.ms"),
                  "f:4: log.retention.hours=-1 is shadowed by the cluster-wide default "
                  "log.retention.ms=5000. To clear that, run: barnabas config set --cluster "
                  "--unset log.retention.ms"));
}

}  // namespace
}  // namespace barnabas::broker
