// Replicas on a slow disk: the files thread waits for it, and the metadata loop does not.

#include "broker/partition/testing/one_broker.h"

namespace barnabas::partition {
namespace {

class SlowFiles : public OneBroker {
 protected:
  static constexpr Duration kLong = std::chrono::seconds(30);

  SlowFiles() {
    use_threads = true;
    restart(/*power_cut=*/false);
    disk.set_call_latency(std::chrono::milliseconds(10));
    disk.set_sync_latency(std::chrono::milliseconds(600));
  }
  Duration waited_by_loop() const { return disk.waited() - files->waited() - upkeep->waited(); }
  void write_one(const metadata::TopicPartition& id) {
    produce(id);
    run(kLong);
    ASSERT_EQ(partitions->find(id)->view().high_watermark, Offset{1});
  }
};

TEST_F(SlowFiles, TheLoopMakesNoDiskCallToCreateCheckpointOrDelete) {
  Duration before = waited_by_loop();
  const metadata::TopicPartition id = create("board");
  bool settled = false;
  partitions->when_replicas_applied([&] { settled = partitions->find(id) != nullptr; });
  EXPECT_EQ(partitions->find(id), nullptr);
  run(kLong);
  EXPECT_TRUE(settled);
  EXPECT_EQ(waited_by_loop(), before);

  write_one(id);
  before = waited_by_loop();
  tick_for(kLong);
  EXPECT_EQ(directory->high_watermarks().size(), 1u);
  remove(id);
  tick_for(kLong);
  EXPECT_EQ(waited_by_loop(), before);
  EXPECT_TRUE(directory->high_watermarks().empty());
  EXPECT_FALSE(has_name("board"));
}

TEST_F(SlowFiles, AReplicaBeginsWithTheStateThatCameWhileItWasCreated) {
  const metadata::TopicPartition id = create("board");
  bump(id);
  configure("board", "max.message.bytes", "10");
  ASSERT_EQ(partitions->find(id), nullptr);
  run(kLong);
  EXPECT_EQ(partitions->find(id)->view().leader_epoch, LeaderEpoch{epoch});
  EXPECT_EQ(produce(id), kafka::ErrorCode::kMessageTooLarge);
}

TEST_F(SlowFiles, ACleanStopCompletesTheDeletionsThatAreQueued) {
  const metadata::TopicPartition id = create("board");
  run(kLong);
  create("other");
  remove(id);
  ASSERT_TRUE(disk.exists("/data/board-0"));
  EXPECT_TRUE(partitions->stop().ok());
  EXPECT_FALSE(disk.exists("/data/board-0"));
}

TEST_F(SlowFiles, AnyOrderOfCreationsAndDeletionsEndsWithTheTopicsOfTheImage) {
  std::map<std::string, metadata::TopicPartition> topics;
  for (int i = 0; i < 300; ++i) {
    const std::string name(1, static_cast<char>('a' + random->below(4)));
    if (const auto known = topics.extract(name)) {
      remove(known.mapped());
    } else {
      topics[name] = create(name);
    }
    run(std::chrono::milliseconds(random->below(150)));
    if (i % 10 == 0) partitions->tick();
  }
  run(kLong);
  EXPECT_TRUE(proposer.lost.empty());
  EXPECT_FALSE(has_name("-stray"));
  EXPECT_EQ(partitions->all().size(), topics.size());
  const auto directories = directory->partitions().value();
  ASSERT_EQ(directories.size(), topics.size());
  for (const auto& found : directories) {
    EXPECT_EQ(found.topic_id, topics.at(found.topic).topic);
    write_one(topics.at(found.topic));
  }
}

}  // namespace
}  // namespace barnabas::partition
