// Quiet replicas get no ticks, and every change makes them active again.

#include "broker/partition/shell/partition_shell.h"
#include "broker/partition/size_reporter.h"
#include "broker/partition/testing/one_broker.h"

namespace barnabas::partition {
namespace {

class QuietReplica : public OneBroker {
 protected:
  void start_quiet(size_t rechecks) {
    quiet_rechecks = rechecks;
    restart(/*power_cut=*/false);
    id = create("board");
    ASSERT_EQ(produce(id), kafka::ErrorCode::kNone);
    wait(8);
    ASSERT_TRUE(quiet());
  }
  void wait(int time) { tick_for(std::chrono::seconds(time)); }
  bool quiet() { return static_cast<PartitionShell&>(*partitions->find(id)).quiet(); }
  bool has_file(const std::string& part) {
    const std::vector<std::string> all = disk.list("/data/board-0").value();
    return std::ranges::any_of(all, [&](const auto& name) { return name.find(part) != name.npos; });
  }

  metadata::TopicPartition id;
};

TEST_F(QuietReplica, AnAppendReachesTheCheckpointAndTheSizeReport) {
  start_quiet(0);
  const int64_t size = partitions->size_reporter()->size(id);
  ASSERT_EQ(produce(id), kafka::ErrorCode::kNone);
  EXPECT_FALSE(quiet());
  wait(8);
  EXPECT_TRUE(quiet());
  EXPECT_EQ(partitions->size_reporter()->size(id), 2 * size);
  restart(/*power_cut=*/true);
  EXPECT_EQ(directory->recovery_points().at({"board", 0}), Offset{2});
}

TEST_F(QuietReplica, RetentionDeletesItsFilesAfterTheirDelay) {
  start_quiet(0);
  configure("board", "retention.ms", "20000");
  wait(10);
  EXPECT_TRUE(quiet());
  wait(25);
  EXPECT_EQ(partitions->find(id)->view().log_start, Offset{1});
  EXPECT_TRUE(has_file(".deleted"));
  EXPECT_FALSE(quiet());
  wait(65);
  EXPECT_FALSE(has_file(".deleted"));
  EXPECT_TRUE(quiet());
}

TEST_F(QuietReplica, ANewSettingMakesItActive) {
  start_quiet(0);
  configure("board", "segment.ms", "1000");
  wait(1);
  EXPECT_TRUE(has_file(".index")) << "the segment is older, so it is closed";
}

TEST_F(QuietReplica, ARecheckRollsItsSegmentByAge) {
  start_quiet(1);
  for (const char* other : {"a", "b", "c"}) create(other);
  configure("board", "segment.ms", "30000");
  wait(15);
  EXPECT_TRUE(quiet());
  EXPECT_FALSE(has_file(".index"));
  wait(15);
  EXPECT_TRUE(has_file(".index"));
}

}  // namespace
}  // namespace barnabas::partition
