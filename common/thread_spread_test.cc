#include "common/thread_spread.h"

#include <gtest/gtest.h>

#include <set>

namespace barnabas {
namespace {

TEST(ThreadSpread, GroupsThatArriveInTurnEachUseEveryThread) {
  ThreadSpread spread(4);
  std::set<size_t> used[2];
  for (int item = 0; item < 8; ++item) used[item % 2].insert(spread.place(item % 2));
  EXPECT_EQ(used[0].size(), 4u);
  EXPECT_EQ(used[1].size(), 4u);
}

TEST(ThreadSpread, SmallGroupsShareNoThreadWhileOneIsFree) {
  ThreadSpread spread(8);
  std::set<size_t> used;
  for (int item = 0; item < 8; ++item) used.insert(spread.place(item / 2));
  EXPECT_EQ(used.size(), 8u);
}

TEST(ThreadSpread, AReleasedThreadIsUsedNext) {
  ThreadSpread spread(4);
  for (int item = 0; item < 4; ++item) spread.place(1);
  spread.release(1, 2);
  EXPECT_EQ(spread.place(7), 2u);
}

}  // namespace
}  // namespace barnabas
