#include "broker/directories/unplaced_replicas.h"

#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::directories {
namespace {

class UnplacedReplicasTest : public ::testing::Test {
 protected:
  // Broker 1 has the directories of 'a' and 'b'.
  UnplacedReplicasTest() {
    proto::Decision decision;
    proto::RegisterBroker& broker = *decision.add_records()->mutable_register_broker();
    broker.set_id(1);
    broker.set_incarnation(std::string(16, 'i'));
    broker.add_directories(std::string(16, 'a'));
    broker.add_directories(std::string(16, 'b'));
    broker.set_several_directories(true);
    commit(decision);
  }

  void commit(const proto::Decision& decision) {
    const metadata::Delta delta = image.apply(image.index().next(), decision);
    unplaced.update(image, delta, /*all=*/false);
  }
  void create_topic(char directory) {
    proto::Decision decision;
    proto::Topic& topic = *decision.add_records()->mutable_topic();
    topic.set_name("t");
    topic.set_id(topic_id);
    proto::Partition& partition = *decision.add_records()->mutable_partition();
    partition.set_topic_id(topic_id);
    partition.add_replicas(1);
    partition.add_in_sync(1);
    partition.add_directories(std::string(16, directory));
    partition.set_leader(kNoBroker.value());
    commit(decision);
  }

  const std::string topic_id = std::string(16, 't');
  metadata::Image image;
  UnplacedReplicas unplaced{BrokerId{1}};
};

TEST_F(UnplacedReplicasTest, IgnoresAReplicaInAnOnlineDirectory) {
  create_topic('a');
  EXPECT_TRUE(unplaced.empty());
}

TEST_F(UnplacedReplicasTest, ANewReplicaHoldsUpItsImageUntilItsTopicIsDeleted) {
  const LogIndex before = image.index();
  create_topic('\0');
  EXPECT_TRUE(unplaced.has_new());
  EXPECT_TRUE(unplaced.are_placed_up_to(before));
  EXPECT_FALSE(unplaced.are_placed_up_to(image.index()));

  proto::Decision decision;
  decision.add_records()->mutable_remove_topic()->set_id(topic_id);
  commit(decision);
  EXPECT_TRUE(unplaced.empty());
}

TEST_F(UnplacedReplicasTest, DescribesAReplicaInAnOfflineDirectory) {
  create_topic('c');
  EXPECT_FALSE(unplaced.has_new());
  EXPECT_EQ(unplaced.describe_offline(image),
            "1 in offline directories; t-0 has no leader to copy from");
}

}  // namespace
}  // namespace barnabas::directories
