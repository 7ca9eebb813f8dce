#include "common/backoff.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

TEST(Backoff, DoublesUpToTheMaximum) {
  Backoff backoff(Duration(10), Duration(50));
  EXPECT_EQ(backoff.max(), Duration(50));
  for (const int expected : {10, 20, 40, 50, 50}) {
    EXPECT_EQ(backoff.at_max(), expected == 50);
    EXPECT_EQ(backoff.peek(), Duration(expected));
    EXPECT_EQ(backoff.next(), Duration(expected));
  }
}

TEST(Backoff, GrowsByTheGivenPercentageAndRoundsDown) {
  Backoff backoff(Duration(20), Duration(100), /*growth_percent=*/150);
  for (const int expected : {20, 30, 45, 67, 100}) EXPECT_EQ(backoff.next(), Duration(expected));
}

TEST(Backoff, StartsAgainAfterAReset) {
  Backoff backoff(Duration(10), Duration(50));
  backoff.next();
  backoff.next();
  backoff.reset();
  EXPECT_EQ(backoff.next(), Duration(10));
}

}  // namespace
}  // namespace barnabas
