#include "broker/share/delivery/timed_out_acks.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <utility>

namespace barnabas::share {
namespace {

std::vector<Ack> draw_acks(Random& random) {
  std::vector<Ack> acks;
  for (int64_t from = 0; from < 40;) {
    const int64_t end = from + 1 + static_cast<int64_t>(random.below(8));
    if (random.chance(70)) acks.push_back({from, end, static_cast<AckType>(random.below(5))});
    from = end;
  }
  return acks;
}

std::vector<std::pair<int64_t, AckType>> each_offset(std::span<const Ack> acks) {
  std::vector<std::pair<int64_t, AckType>> offsets;
  for (const Ack& ack : acks) {
    EXPECT_LT(ack.first, ack.end);
    for (int64_t offset = ack.first; offset < ack.end; ++offset) {
      offsets.emplace_back(offset, ack.type);
    }
  }
  return offsets;
}

TEST(TimedOutAcksTest, MatchesEachOffsetByMemberAndType) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const std::unique_ptr<Random> random = seeded_random(seed);
    TimedOutAcks timed_out;
    std::map<MemberId, std::set<std::pair<int64_t, AckType>>> model;
    for (int step = 0; step < 20; ++step) {
      const MemberId member = 1 + random->below(2);
      const std::vector<Ack> acks = draw_acks(*random);
      auto expected = each_offset(acks);
      std::erase_if(expected, [&](const auto& one) { return model[member].contains(one); });
      ASSERT_EQ(each_offset(timed_out.without_retries(member, acks)), expected) << seed;
      if (random->chance(10)) {
        timed_out.forget(member);
        model.erase(member);
        continue;
      }
      timed_out.add(member, acks);
      for (const auto& one : expected) {
        if (one.second != AckType::kRenew) model[member].insert(one);
      }
    }
  }
}

TEST(TimedOutAcksTest, ForgetsTheOldestRangeAtTheLimit) {
  constexpr auto kLimit = static_cast<int64_t>(TimedOutAcks::kMaxRanges);
  TimedOutAcks timed_out;
  for (int64_t offset = 0; offset <= kLimit; ++offset) {
    timed_out.add(1, std::vector<Ack>{{offset, offset + 1}});
  }
  EXPECT_EQ(timed_out.without_retries(1, std::vector<Ack>{{0, kLimit + 1}}),
            (std::vector<Ack>{{0, 1}}));
}

}  // namespace
}  // namespace barnabas::share
