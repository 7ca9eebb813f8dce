#include "metadata/rules/write_policy.h"

#include <gtest/gtest.h>

namespace barnabas::metadata {
namespace {

TEST(WritePolicies, OnlyTheCopierWritesUntilThePromotion) {
  PartitionImage state;
  const auto allowed = [&] {
    const WritePolicy policy = write_policy(state, TopicSettings());
    EXPECT_EQ(policy.refusal.empty(), policy.allows(Writer::kProducer));
    return std::tuple(policy.allows(Writer::kProducer), policy.allows(Writer::kCoordinator),
                      policy.allows(Writer::kCopier));
  };
  EXPECT_EQ(allowed(), std::tuple(true, true, false));
  MirrorState mirror;
  state.mirror = Mirror(mirror);
  EXPECT_EQ(allowed(), std::tuple(false, false, true));
  mirror.promoted_epoch = LeaderEpoch{3};
  state.mirror = Mirror(mirror);
  EXPECT_EQ(allowed(), std::tuple(true, true, false));
}

}  // namespace
}  // namespace barnabas::metadata
