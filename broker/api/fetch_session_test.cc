#include "broker/api/fetch_session.h"

#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::api {
namespace {

TEST(FetchSessions, OnlyTheFirstRefusalSearchesAFullCache) {
  constexpr Duration kIdle = std::chrono::minutes(1);
  const Instant start{};
  for (const size_t slots : {size_t{10}, size_t{100}}) {
    const auto random = seeded_random(1);
    FetchSessions sessions(slots, kIdle, 0, *random);
    for (size_t i = 0; i < slots; ++i) sessions.finish(sessions.open({}, start, "ann"), start);
    for (int i = 0; i < 50; ++i) EXPECT_EQ(sessions.open({}, start + kIdle / 2, "ann"), nullptr);
    EXPECT_EQ(sessions.visited(), slots);
    EXPECT_NE(sessions.open({}, start + kIdle / 2, "bob"), nullptr) << "ann has the most";
    EXPECT_EQ(sessions.open({}, start + kIdle / 2, "ann"), nullptr);
    EXPECT_NE(sessions.open({}, start + kIdle, "ann"), nullptr) << "a session is idle";
  }
}

}  // namespace
}  // namespace barnabas::api
