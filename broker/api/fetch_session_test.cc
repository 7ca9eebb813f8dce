#include "broker/api/fetch_session.h"

#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::api {
namespace {

TEST(FetchSessions, AnEvictionOrARefusalDoesNotSearchAFullCache) {
  constexpr Duration kIdle = std::chrono::minutes(1);
  const Instant start{}, later = start + kIdle / 2;
  for (const size_t slots : {size_t{10}, size_t{100}}) {
    const auto random = seeded_random(1);
    FetchSessions sessions(slots, kIdle, 0, *random);
    std::vector<int32_t> ids;
    for (size_t i = 0; i < slots; ++i) {
      const auto session = sessions.open({}, start, "ann");
      ids.push_back(session->id());
      sessions.finish(session, start);
    }
    const auto used = sessions.begin(ids[0], 1, {}, later).session;
    sessions.finish(used, later);
    EXPECT_EQ(sessions.open({}, later, "ann"), nullptr);
    EXPECT_NE(sessions.open({}, later, "bob"), nullptr) << "ann has the most";
    EXPECT_EQ(sessions.begin(ids[1], 1, {}, later).session, nullptr) << "least recently used";
    EXPECT_NE(sessions.open(BrokerId{2}, later), nullptr);
    EXPECT_EQ(sessions.open({}, later, "ann"), nullptr);
    EXPECT_NE(sessions.open({}, start + kIdle, "ann"), nullptr) << "a session is idle";
    EXPECT_EQ(sessions.begin(ids[0], 2, {}, start + kIdle).session, used);
    EXPECT_EQ(sessions.size(), slots);
    EXPECT_EQ(sessions.visited(), 7U);
  }
}

TEST(FetchSessions, ABusySessionStaysEvictedWhenItsFetchCompletes) {
  const auto random = seeded_random(1);
  FetchSessions sessions(1, std::chrono::minutes(1), 0, *random);
  const Instant start{}, later = start + std::chrono::hours(1);
  const auto parked = sessions.open({}, start, "ann");
  EXPECT_EQ(sessions.open({}, later, "bob"), nullptr) << "a busy session is not idle";
  EXPECT_NE(sessions.open(BrokerId{2}, later), nullptr);
  sessions.finish(parked, start);
  EXPECT_EQ(sessions.open({}, later, "bob"), nullptr);
  EXPECT_EQ(sessions.size(), 1U);
}

}  // namespace
}  // namespace barnabas::api
