#include "metadata/settings/move_settings.h"

#include <gtest/gtest.h>

#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

TEST(MoveSettings, ReplicaListsAreCheckedAsKafkaChecksThem) {
  for (const char* good : {"", "*", "0:1", "0:1,12:3"}) {
    EXPECT_TRUE(check_topic_config(kLeaderThrottledReplicas, good).ok()) << good;
  }
  for (const char* bad : {"0", "0:1,*", "a:1", "0:-1", "0:1:2", "99999999999:1"}) {
    EXPECT_FALSE(check_topic_config(kFollowerThrottledReplicas, bad).ok()) << bad;
  }
}

TEST(MoveSettings, AListNamesPartitionsPerBroker) {
  const ThrottledPartitions listed("0:1,junk,2:1,3:2", BrokerId{1});
  EXPECT_TRUE(listed.contains(PartitionIndex{0}));
  EXPECT_TRUE(listed.contains(PartitionIndex{2}));
  EXPECT_FALSE(listed.contains(PartitionIndex{3}));
  EXPECT_TRUE(ThrottledPartitions("*", BrokerId{1}).contains(PartitionIndex{3}));
}

TEST(MoveSettings, ByDefaultNothingIsThrottledOrBalanced) {
  EXPECT_EQ(throttled_rate({}, kLeaderThrottledRate), 0);
  EXPECT_EQ(throttled_rate({{kLeaderThrottledRate, "0"}}, kLeaderThrottledRate), 1);
  EXPECT_FALSE(balance_settings(Image()).continuous);
}

}  // namespace
}  // namespace barnabas::metadata
