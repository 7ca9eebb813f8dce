#include "broker/partition/log_dir_storage.h"

#include "broker/partition/shell/kept_tail.h"
#include "broker/partition/testing/one_broker.h"

namespace barnabas::partition {
namespace {

class LogDirStorageTest : public OneBroker {};

TEST_F(LogDirStorageTest, KeepsTheFirstFailure) {
  log_directory->fail(absl::OkStatus());
  EXPECT_TRUE(log_directory->failed().ok());
  log_directory->fail(absl::InternalError("first"));
  log_directory->fail(absl::InternalError("second"));
  log_directory->fail(absl::OkStatus());
  EXPECT_EQ(log_directory->failed(), absl::InternalError("first"));
}

TEST_F(LogDirStorageTest, AFullDiskStaysFullUntilFreeSpaceIsATenthAboveTheLimit) {
  down();
  disk.kill();
  loop = &simulation.start_node("broker");
  log_directory = LogDirStorage::open({.path = kPath, .self = kSelf, .free_bytes_min = 1000}, disk,
                                      *loop, *random)
                      .value();
  const auto is_full_with = [&](uint64_t free_bytes) {
    const storage::Space space = disk.space(kPath).value();
    disk.set_capacity(space.total_bytes - space.free_bytes + free_bytes);
    log_directory->check_free_space();
    run();
    return log_directory->state().full.load();
  };
  EXPECT_FALSE(is_full_with(1000));
  EXPECT_TRUE(is_full_with(999));
  EXPECT_TRUE(is_full_with(1099));
  EXPECT_FALSE(is_full_with(1100));
  EXPECT_FALSE(is_full_with(1000));
}

TEST_F(LogDirStorageTest, CountsKeptReplicasAndTails) {
  create("board");
  ASSERT_TRUE(disk.make_directories("/data/a-0.x-kept").ok());
  ASSERT_TRUE(disk.make_directories(std::string("/data/b-0.x") + kKeptTailSuffix).ok());
  FileWorker worker(nullptr, *loop);
  log_directory->count_kept_replicas(worker);
  run();
  EXPECT_EQ(log_directory->state().kept_replicas.load(), 2);
  EXPECT_EQ(log_directory->state().kept_tails.load(), 1);
}

}  // namespace
}  // namespace barnabas::partition
