// Walks, patches and rewrites on a real log, with an undamaged copy of its batches as the peer.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/scrub/patch.h"
#include "broker/scrub/segment_rewrite.h"
#include "common/random.h"
#include "storage/log/segment/segment_walk.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::scrub {
namespace {

using storage::Gap;
using storage::SegmentSnapshot;

// Two offsets a batch, about six batches a segment, and a new epoch every seventh batch.
class SegmentRepair : public storage::Logs {
 protected:
  static constexpr int kBatches = 16;

  SegmentRepair() {
    for (int i = 0; i < kBatches; ++i) {
      append(2, 40, i / 7);
      flush();
      peer_.push_back(read(int64_t{2} * i, 1));
    }
    EXPECT_TRUE(log_->close().ok());
    open({.clean = true, .recovery_point = kEnd});
  }

  SegmentSnapshot segment(int64_t offset) { return *log_->damage().segment_at(Offset{offset}); }
  SegmentSnapshot check(int64_t offset) {
    storage::SegmentWalk walk(disk_, segment(offset), storage::SegmentWalk::Source::kDevice);
    while (!walk.done()) CHECK(walk.next().ok());
    log_->damage().set_gaps(walk.segment().base, walk.gaps());
    return segment(offset);
  }
  std::string peer_from(Offset offset) const {
    std::string bytes;
    for (auto i = static_cast<size_t>(offset.value() / 2); i < peer_.size(); ++i) bytes += peer_[i];
    return bytes;
  }
  void install(const SegmentSnapshot& damaged, const std::vector<Patch>& patches) {
    const auto left = write_repaired_copy(disk_, damaged, patches, [] { return false; });
    ASSERT_TRUE(left.ok()) << left.status();
    ASSERT_TRUE(log_->damage().replace_segment(damaged, *left).value());
  }
  void repair(const SegmentSnapshot& damaged) {
    std::vector<Patch> patches;
    for (const Gap& gap : damaged.gaps) {
      ASSERT_TRUE(patches.emplace_back(damaged, gap).add(peer_from(gap.begin.offset)).ok());
    }
    install(damaged, patches);
  }
  // Checks the bytes of every readable batch, and returns the first offsets of the others.
  std::vector<int64_t> unreadable() {
    std::vector<int64_t> offsets;
    for (size_t i = 0; i < peer_.size(); ++i) {
      const Offset offset{static_cast<int64_t>(2 * i)};
      const auto got = log_->read(offset, 100'000, kEnd, /*at_least_one=*/true);
      if (!got.ok()) offsets.push_back(offset.value());
      EXPECT_TRUE(!got.ok() || (!got->empty() && peer_from(offset).starts_with(got->view())));
    }
    return offsets;
  }
  uint64_t batch_size() const { return peer_[0].size(); }

  static constexpr Offset kEnd{int64_t{2} * kBatches};
  std::vector<std::string> peer_;
};

TEST_F(SegmentRepair, S25_AnyFlippedByteCostsOneBatchAndIsRepaired) {
  const std::string original = *storage::read_file(disk_, file(0));
  for (uint64_t at = 0; at < original.size(); ++at) {
    SCOPED_TRACE(at);
    disk_.flip_bit(file(0), at, static_cast<int>(at % 8));
    const SegmentSnapshot damaged = check(0);
    ASSERT_EQ(unreadable(), std::vector<int64_t>{static_cast<int64_t>(at / batch_size() * 2)});
    ASSERT_TRUE(log_->damage().take_suspects().empty());
    repair(damaged);
    ASSERT_EQ(*storage::read_file(disk_, file(0)), original);
  }
  EXPECT_TRUE(unreadable().empty());
}

TEST_F(SegmentRepair, RandomDamageIsRepairedToTheSameBytes) {
  const std::string original = *storage::read_file(disk_, file(0));
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    const auto random = seeded_random(seed);
    for (uint64_t flips = random->below(5); flips > 0; --flips) {
      disk_.flip_bit(file(0), random->below(original.size()), static_cast<int>(random->below(8)));
    }
    if (random->chance(20)) disk_.zero_tail(file(0), random->below(original.size()));
    if (random->chance(20)) disk_.cut_tail(file(0), 1 + random->below(original.size()));
    if (random->chance(5)) {
      ASSERT_TRUE(disk_.unlink(file(0)).ok());
    }
    const SegmentSnapshot damaged = check(0);
    EXPECT_EQ(unreadable().empty(), damaged.gaps.empty());
    repair(damaged);
    ASSERT_EQ(*storage::read_file(disk_, file(0)), original);
  }
}

TEST_F(SegmentRepair, AFailedReadNamesItsSegment) {
  const Offset second = segment(0).end.offset;
  disk_.flip_bit(file(second.value()), 70, 1);
  EXPECT_FALSE(unreadable().empty());
  EXPECT_EQ(log_->damage().take_suspects(), std::vector<Offset>{second});
}

TEST_F(SegmentRepair, AGapWithoutAPatchKeepsItsBytes) {
  disk_.flip_bit(file(0), 70, 1);
  disk_.flip_bit(file(0), 3 * batch_size() + 70, 1);
  const SegmentSnapshot damaged = check(0);
  std::vector<Patch> patches;
  ASSERT_TRUE(patches.emplace_back(damaged, damaged.gaps[0]).add(peer_[0]).ok());
  install(damaged, patches);
  EXPECT_EQ(unreadable(), std::vector<int64_t>{6});
  disk_.flip_bit(file(0), 3 * batch_size() + 70, 1);
  EXPECT_TRUE(check(0).gaps.empty());
}

TEST_F(SegmentRepair, ADiscardedGapBecomesOneEmptyBatchForEachEpoch) {
  const int64_t base = segment(14).base.value();  // epoch 1 begins at 14
  ASSERT_LE(base, 12);
  for (const int64_t offset : {12, 14}) {
    disk_.flip_bit(file(base), static_cast<uint64_t>(offset - base) / 2 * batch_size() + 70, 1);
  }
  const SegmentSnapshot damaged = check(12);
  std::vector<Patch> patches;
  patches.emplace_back(damaged, damaged.gaps.at(0)).discard_rest();
  install(damaged, patches);
  EXPECT_TRUE(check(12).gaps.empty());
  EXPECT_EQ(read(12, 1), kafka::empty_batch(Offset{12}, Offset{14}, LeaderEpoch{0}));
  EXPECT_EQ(read(14, 1), kafka::empty_batch(Offset{14}, Offset{16}, LeaderEpoch{1}));
  EXPECT_EQ(read(16, 1), peer_[8]);
}

TEST_F(SegmentRepair, APatchFollowsAPeerThatHasCompactedFurther) {
  const SegmentSnapshot whole = segment(0);
  const Gap gap{{0, Offset{2}}, {0, Offset{8}}};
  Patch skipped(whole, gap);
  ASSERT_TRUE(skipped.add(peer_[2] + peer_[5]).ok());
  EXPECT_EQ(skipped.bytes(), kafka::empty_batch(Offset{2}, Offset{4}, LeaderEpoch{0}) + peer_[2] +
                                 kafka::empty_batch(Offset{6}, Offset{8}, LeaderEpoch{0}));
  Patch joined(whole, gap);
  ASSERT_TRUE(joined.add(kafka::empty_batch(Offset{0}, Offset{10}, LeaderEpoch{0})).ok());
  EXPECT_EQ(joined.bytes(), kafka::empty_batch(Offset{2}, Offset{8}, LeaderEpoch{0}));
}

TEST_F(SegmentRepair, APatchRejectsOtherEpochsAndDamagedBatches) {
  const SegmentSnapshot whole = segment(0);
  Patch patch(whole, {{0, Offset{2}}, {0, Offset{4}}});
  EXPECT_TRUE(absl::IsFailedPrecondition(patch.add(storage::stored(peer_[1], 2, 5))));
  std::string damaged = peer_[1];
  damaged.back() ^= 1;
  EXPECT_FALSE(patch.add(damaged).ok());
  EXPECT_FALSE(patch.add("").ok());
  EXPECT_TRUE(patch.empty());
}

TEST_F(SegmentRepair, ACopyOfATruncatedLogIsNotInstalled) {
  const SegmentSnapshot before = segment(0);
  ASSERT_TRUE(write_repaired_copy(disk_, before, {}, [] { return false; }).ok());
  ASSERT_TRUE(log_->truncate(Offset{20}).ok());
  EXPECT_FALSE(log_->damage().replace_segment(before, {}).value());
}

TEST_F(SegmentRepair, RecoveryKeepsTheRecordsAroundDamageInTheLastSegment) {
  const int64_t base = last_segment();
  const uint64_t size = segment(base).end.position;
  const auto image = disk_.image();
  for (const bool clean : {true, false}) {
    for (uint64_t at = 70; at < size; at += batch_size()) {
      SCOPED_TRACE(testing::Message() << clean << " " << at);
      log_.reset();
      disk_.restore(image);
      disk_.flip_bit(file(base), at, 1);
      open({.clean = clean, .recovery_point = kEnd, .keep_gaps = true});
      ASSERT_NE(log_, nullptr);
      EXPECT_EQ(log_->end(), kEnd);
      check(base);
      EXPECT_EQ(unreadable(),
                std::vector<int64_t>{base + static_cast<int64_t>(at / batch_size() * 2)});
      append(1, 40, 3);
    }
  }
}

TEST_F(SegmentRepair, RecoveryDoesNotInventACutTail) {
  disk_.cut_tail(file(last_segment()), 10);
  for (const bool clean : {true, false}) {
    EXPECT_TRUE(absl::IsDataLoss(
        reopen_status({.clean = clean, .recovery_point = kEnd, .keep_gaps = true})));
  }
}

}  // namespace
}  // namespace barnabas::scrub
