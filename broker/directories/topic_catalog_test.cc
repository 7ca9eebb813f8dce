#include "broker/directories/topic_catalog.h"

#include <gtest/gtest.h>

#include "common/sim/simulation.h"
#include "metadata/tiered_store.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::directories {
namespace {

class TopicCatalogTest : public ::testing::Test {
 protected:
  static constexpr char kPath[] = "/data/topic-catalog";

  TopicCatalogTest() {
    EXPECT_TRUE(disk.make_directories("/data").ok());
    restart();
  }

  proto::Inventory restart() {
    catalog.emplace(disk, "/data", files);
    catalog->load();
    proto::Inventory inventory;
    catalog->add_to(inventory);
    return inventory;
  }
  // Without `seen`, the broker is down.
  void commit(const proto::Decision& decision, bool seen = true) {
    const metadata::Delta delta = image.apply(image.index().next(), decision);
    if (seen) catalog->image_changed(image, delta);
    simulation.run_for(std::chrono::milliseconds(1));
  }
  // The id consists of the name's last character.
  void create(const std::string& name, int32_t partitions) {
    proto::Decision decision;
    proto::Topic& topic = *decision.add_records()->mutable_topic();
    topic.set_name(name);
    topic.set_id(std::string(16, name.back()));
    proto::Config& config = *decision.add_records()->mutable_config();
    config.set_type(proto::RESOURCE_TOPIC);
    config.set_name(name);
    config.set_key("segment.bytes");
    config.set_value("2000000");
    for (int32_t index = 0; index < partitions; ++index) {
      proto::Partition& partition = *decision.add_records()->mutable_partition();
      partition.set_topic_id(topic.id());
      partition.set_index(index);
      partition.add_replicas(1);
      partition.add_directories(std::string(16, 'd'));
      partition.add_eligible(1);
      partition.set_leader(-1);
      partition.set_leader_epoch(7);
      partition.set_lineage(index);
    }
    commit(decision);
  }
  void remove(char id, bool seen) {
    proto::Decision decision;
    decision.add_records()->mutable_remove_topic()->set_id(std::string(16, id));
    commit(decision, seen);
  }

  Simulation simulation{1};
  storage::MemoryDisk disk;
  partition::FileWorker files{nullptr, simulation.start_node("broker")};
  metadata::Image image;
  std::optional<TopicCatalog> catalog;
};

TEST_F(TopicCatalogTest, RecordsTopicsAndDeletions) {
  create("a", 1);
  create("b", 1);
  create("__consumer_offsets", 2);
  remove('a', /*seen=*/true);
  EXPECT_EQ(restart().catalog().deleted_size(), 1);
  remove('b', /*seen=*/false);
  create("c", 1);
  const proto::TopicCatalog stored = restart().catalog();
  EXPECT_EQ(stored.index(), image.index().value());
  ASSERT_EQ(stored.deleted_size(), 2);
  EXPECT_EQ(stored.deleted(1), std::string(16, 'b'));
  ASSERT_EQ(stored.topics_size(), 2);
  EXPECT_TRUE(stored.topics(0).configs().empty());
  const proto::TopicCatalog::Topic& offsets = stored.topics(1);
  EXPECT_EQ(offsets.partitions(), 2);
  ASSERT_EQ(offsets.configs_size(), 1);
  EXPECT_EQ(offsets.configs(0).value(), "2000000");
  ASSERT_EQ(offsets.lineages_size(), 1);
  EXPECT_EQ(offsets.lineages(0).partition(), 1);
  EXPECT_EQ(offsets.lineages(0).leader_epoch(), 7);
}

TEST_F(TopicCatalogTest, RecordsTheFoldersOfTieredTopics) {
  create("a", 1);
  create("b", 1);
  const Uuid id = image.topic_by_name("b")->id;
  proto::Decision decision;
  proto::PartitionChange& change = *decision.add_records()->mutable_partition_change();
  change.set_topic_id(id.bytes());
  change.set_partition_epoch(1);
  change.mutable_tier()->set_generation(8);
  commit(decision);
  const proto::TopicCatalog stored = restart().catalog();
  EXPECT_TRUE(stored.topics(0).has_tier_folder());
  EXPECT_EQ(stored.topics(0).tier_folder(), "");
  EXPECT_EQ(stored.topics(1).tier_folder(), metadata::tier_folder(Uuid().text(), id, 8));
}

TEST_F(TopicCatalogTest, RecordsTheSettingsThatGovernDeletion) {
  const auto set = [&](proto::ResourceType type, const char* name, const char* key,
                       const char* value) {
    proto::Decision decision;
    proto::Config& config = *decision.add_records()->mutable_config();
    config.set_type(type);
    config.set_name(name);
    config.set_key(key);
    if (value != nullptr) config.set_value(value);
    commit(decision);
  };
  create("a", 1);
  set(proto::RESOURCE_TOPIC, "a", "retention.ms", "5");
  set(proto::RESOURCE_BROKER, "", "num.partitions", "3");
  set(proto::RESOURCE_BROKER, "2", "log.retention.ms", "7");
  const proto::TopicCatalog stored = restart().catalog();
  EXPECT_TRUE(stored.records_deletion_settings());
  ASSERT_EQ(stored.topics(0).configs_size(), 1);
  EXPECT_EQ(stored.topics(0).configs(0).value(), "5");
  ASSERT_EQ(stored.defaults_size(), 1);
  EXPECT_EQ(stored.defaults(0).name(), "2");
  EXPECT_EQ(stored.defaults(0).value(), "7");

  commit({});
  set(proto::RESOURCE_TOPIC, "a", "retention.ms", nullptr);
  EXPECT_TRUE(restart().catalog().topics(0).configs().empty());
}

TEST_F(TopicCatalogTest, KeepsTheFolderOfATieredTopicThatGoesToTheTrash) {
  create("a", 1);
  create("b", 1);
  const Uuid id = image.topic_by_name("b")->id;
  proto::Decision tiering;
  proto::PartitionChange& change = *tiering.add_records()->mutable_partition_change();
  change.set_topic_id(id.bytes());
  change.set_partition_epoch(1);
  change.mutable_tier()->set_generation(8);
  commit(tiering);
  proto::Decision deletion;
  for (const char name : {'a', 'b'}) {
    proto::RemoveTopic& removal = *deletion.add_records()->mutable_remove_topic();
    removal.set_id(std::string(16, name));
    removal.mutable_grace()->set_length_ms(1000);
  }
  commit(deletion);
  const proto::TopicCatalog stored = restart().catalog();
  EXPECT_EQ(stored.deleted_size(), 2);
  ASSERT_EQ(stored.trashed_size(), 1);
  EXPECT_EQ(stored.trashed(0).partitions(), 1);
  EXPECT_EQ(stored.trashed(0).tier_folder(), metadata::tier_folder(Uuid().text(), id, 8));
}

TEST_F(TopicCatalogTest, ADamagedFileIsNotReportedAndIsRebuilt) {
  create("a", 1);
  const std::string sound = storage::read_file(disk, kPath).value();
  for (size_t i = 0; i < sound.size(); ++i) {
    std::string flipped = sound;
    flipped[i] ^= 1;
    for (const std::string& damaged : {flipped, sound.substr(0, i)}) {
      ASSERT_TRUE(storage::replace_file(disk, kPath, damaged).ok());
      EXPECT_FALSE(restart().has_catalog()) << i;
    }
  }
  commit({});
  EXPECT_EQ(restart().catalog().topics_size(), 1);
}

}  // namespace
}  // namespace barnabas::directories
