#include "common/net/frame_memory.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/random.h"

namespace barnabas {
namespace {

TEST(FrameMemory, AnAddressAtItsShareLeavesRoomForOthers) {
  FrameMemory memory(/*limit=*/2000, /*limit_per_ip=*/1000);
  FrameMemory::Charge first, overdraft, refused, other;
  EXPECT_TRUE(memory.grow(first, "greedy", 900, 500));
  EXPECT_TRUE(memory.grow(overdraft, "greedy", 900, 100));
  EXPECT_TRUE(memory.grow(other, "modest", 900, 100));
  EXPECT_FALSE(memory.grow(refused, "greedy", 900, 100));
  EXPECT_TRUE(memory.grow(other, "modest", 900, 400));
  EXPECT_FALSE(memory.blocks_others(other, "modest"));
  EXPECT_TRUE(memory.blocks_others(first, "greedy"));
  EXPECT_FALSE(memory.blocks_others(first, "greedy")) << "no new refusal";
}

TEST(FrameMemory, RandomFramesAllCompleteWithinTheLimitPlusOneFrame) {
  constexpr size_t kPool = 1000, kLongest = 1500;
  struct Frame {
    std::string ip;
    size_t length;
    FrameMemory::Charge charge;
  };
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const auto random = seeded_random(seed);
    FrameMemory memory(2 * kPool, kPool);
    std::vector<Frame> frames;
    for (int i = 0; i < 20; ++i) {
      frames.push_back({std::to_string(random->below(3)), 1 + random->below(kLongest), {}});
    }
    for (int step = 0; step < 100'000 && !frames.empty(); ++step) {
      const auto frame = frames.begin() + static_cast<ptrdiff_t>(random->below(frames.size()));
      const size_t bytes = std::min(frame->length, frame->charge.bytes + 1 + random->below(200));
      if (!memory.grow(frame->charge, frame->ip, frame->length, bytes)) continue;
      ASSERT_LE(memory.held_bytes(), kPool + kLongest) << seed;
      if (bytes < frame->length) continue;
      memory.release(frame->charge, frame->ip);
      frames.erase(frame);
    }
    EXPECT_TRUE(frames.empty()) << "deadlock with seed " << seed;
    EXPECT_EQ(memory.held_bytes(), 0U);
  }
}

}  // namespace
}  // namespace barnabas
