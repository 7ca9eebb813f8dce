#include "broker/mirror/core/group_offsets.h"

#include <gtest/gtest.h>

namespace barnabas::mirror {
namespace {

// The copy has the offsets 40 to 100. -1: nothing is committed.
int64_t committed_for(int64_t source, const group::FetchedOffset& local, int64_t renew_before_ms) {
  const auto commit = offset_to_commit({0, source, 3, ""}, local,
                                       {.start = Offset{40}, .end = Offset{100}}, renew_before_ms);
  return commit.has_value() ? commit->offset : -1;
}

group::FetchedOffset copied_offset(int64_t offset, int64_t at_ms) {
  return {0, offset, -1, "", kafka::ErrorCode::kNone, /*is_copied=*/true, at_ms};
}

TEST(GroupOffsetsTest, S110_AnOffsetLiesWithinTheCopy) {
  EXPECT_EQ(committed_for(20, {}, 0), 40);
  EXPECT_EQ(committed_for(60, {}, 0), 60);
  EXPECT_EQ(committed_for(120, {}, 0), 100);
  EXPECT_EQ(committed_for(20, copied_offset(20, 5), 0), 40);
  EXPECT_EQ(committed_for(20, copied_offset(40, 5), 0), -1);
}

TEST(GroupOffsetsTest, S110_AnUnchangedOffsetIsRenewedOnlyOnceItIsOld) {
  EXPECT_EQ(committed_for(60, copied_offset(60, 5), 5), -1);
  EXPECT_EQ(committed_for(60, copied_offset(60, 5), 6), 60);
}

TEST(GroupOffsetsTest, S60_AnOffsetOfThisClusterIsNeitherRaisedNorRenewed) {
  EXPECT_EQ(committed_for(20, {0, 30, -1, ""}, 9), -1);
  EXPECT_EQ(committed_for(60, {0, 60, -1, ""}, 9), -1);
}

}  // namespace
}  // namespace barnabas::mirror
