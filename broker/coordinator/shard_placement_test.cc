#include "broker/coordinator/shard_placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace barnabas::coordinator {
namespace {

TEST(ShardPlacement, TheShardsOfABrokerAreEvenForAnyNumberOfBrokersAndLoops) {
  constexpr int32_t kInternalPartitions = 50;
  for (int32_t brokers = 1; brokers <= 32; ++brokers) {
    for (size_t loops = 1; loops <= 32; ++loops) {
      // Broker 0 leads only its own partitions, or has led all while the others were down.
      for (const int32_t step : {brokers, 1}) {
        ShardPlacement placement(loops, seeded_random(loops));
        for (int32_t partition = 0; partition < kInternalPartitions; partition += step) {
          placement.place(partition, BrokerId{partition % brokers});
        }
        std::vector<int> shards(loops);
        for (int32_t partition = 0; partition < kInternalPartitions; partition += brokers) {
          ++shards[placement.loop_of(partition)];
        }
        EXPECT_LE(std::ranges::max(shards) - std::ranges::min(shards), 1)
            << brokers << " brokers, " << loops << " loops";
      }
    }
  }
}

TEST(ShardPlacement, APartitionKeepsItsLoop) {
  ShardPlacement placement(8, seeded_random(1));
  placement.place(3, BrokerId{1});
  const size_t loop = placement.loop_of(3);
  for (const int32_t leader : {1, 2}) {
    placement.place(3, BrokerId{leader});
    EXPECT_EQ(placement.loop_of(3), loop);
  }
}

}  // namespace
}  // namespace barnabas::coordinator
