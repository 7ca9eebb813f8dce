#include "broker/partition/log_directory.h"

#include "broker/partition/shell/kept_tail.h"
#include "broker/partition/testing/one_broker.h"

namespace barnabas::partition {
namespace {

class LogDirectoryTest : public OneBroker {};

TEST_F(LogDirectoryTest, KeepsTheFirstFailure) {
  log_directory->fail(absl::OkStatus());
  EXPECT_TRUE(log_directory->failed().ok());
  log_directory->fail(absl::InternalError("first"));
  log_directory->fail(absl::InternalError("second"));
  log_directory->fail(absl::OkStatus());
  EXPECT_EQ(log_directory->failed(), absl::InternalError("first"));
}

TEST_F(LogDirectoryTest, CountsKeptReplicasAndTails) {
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
