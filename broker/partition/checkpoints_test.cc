#include "broker/partition/checkpoints.h"

#include <gtest/gtest.h>

#include <memory>

#include "common/random.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::partition {
namespace {

// Whoever asks again would cut its log, and the next start take that for damage.
TEST(Checkpoints, WhatCouldNotBeWrittenIsNotLowered) {
  const Checkpoints::Name name{"board", 0};
  storage::MemoryDisk disk;
  auto directory = *storage::DataDirectory::open(disk, "/data", 1, *seeded_random(1));
  ASSERT_TRUE(directory->write_recovery_points({{name, Offset{50}}}).ok());
  ASSERT_TRUE(directory->write_log_starts({{name, Offset{40}}}).ok());
  Checkpoints checkpoints(*directory);
  ASSERT_TRUE(checkpoints.load().ok());
  disk.set_capacity(1);
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(checkpoints.lower("board", PartitionIndex{0}, Offset{10}).ok()) << i;
  }
  disk.set_capacity(UINT64_MAX);
  EXPECT_TRUE(checkpoints.lower("board", PartitionIndex{0}, Offset{10}).ok());
  EXPECT_EQ(directory->recovery_points().at(name), Offset{10});
  EXPECT_EQ(directory->log_starts().at(name), Offset{10});
}

}  // namespace
}  // namespace barnabas::partition
