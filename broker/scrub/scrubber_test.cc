// The scrubber of broker `a`, with broker `b` as its peer.

#include "broker/scrub/scrubber.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "broker/partition/testing/two_nodes.h"
#include "storage/log/resources.h"

namespace barnabas::scrub {
namespace {

using kafka::ErrorCode;
using partition::kOther;
using partition::kSelf;
using std::chrono::seconds;

class OnePartition final : public partition::Partitions {
 public:
  explicit OnePartition(partition::Node& node) : node_(node) {}
  std::shared_ptr<partition::Partition> find(
      const metadata::TopicPartition& /*id*/) const override {
    return node_.partition;
  }
  std::vector<std::shared_ptr<partition::Partition>> all() const override {
    return {node_.partition};
  }

 private:
  partition::Node& node_;
};

struct DirectPeer final : Peers {
  DirectPeer(partition::Node& peer, Executor& loop) : peer(peer), loop(loop) {}
  View view(const metadata::TopicPartition& /*id*/) override { return {{kOther}, discarded}; }
  void fetch(BrokerId /*replica*/, const metadata::TopicPartition& /*id*/, Offset offset,
             Fetched done) override {
    partition::FetchArgs args;
    args.offset = offset;
    args.at_least_one = args.any_replica = true;
    absl::StatusOr<std::string> result = absl::UnavailableError("is not running");
    if (offset >= serves_from) result = std::string(peer.partition->fetch(args).records.view());
    loop.post([done = std::move(done), result]() mutable { done(result); });
  }

  partition::Node& peer;
  Executor& loop;
  Offset serves_from{0};
  std::vector<metadata::DiscardedOffsets> discarded;
};

class Scrubbing : public partition::TwoNodes {
 protected:
  static constexpr char kSegment[] = "/data/topic-0/00000000000000000000.log";
  static constexpr int kRecords = 5;
  static constexpr Offset kNever{INT64_MAX};

  void start(uint64_t bytes_per_second) {
    auto owned = std::make_unique<DirectPeer>(b, a.loop);
    peer_ = owned.get();
    scrubber_ = std::make_unique<Scrubber>(ScrubOptions{bytes_per_second, seconds(1)}, a.disk,
                                           std::move(owned), a.loop);
    a.close_objects();
    a.damage = scrubber_.get();
    a.options.resources =
        std::make_shared<storage::LogResources>(storage::ResourceLimits{.tail_cache_bytes = 0});
    a.reopen();
    lead(kSelf);
    for (int i = 0; i < kRecords; ++i) a.produce({.value = std::string(1000, 'v')});
    replicate(a, b);
    replicate(a, b);
    batch_size_ = a.fetch(0).records.size() / kRecords;
    scrubber_->start(partitions_);
  }
  void flip(uint64_t offset) { a.disk.flip_bit(kSegment, offset * batch_size_ + 100, 0); }
  std::vector<proto::DamagedRange> ranges() const { return scrubber_->report().ranges(); }
  void expect_repaired() {
    EXPECT_TRUE(ranges().empty());
    EXPECT_TRUE(a.fetch(0).records.view().size() == kRecords * batch_size_);
    EXPECT_TRUE(a.proposer.lost.empty());
  }

  OnePartition partitions_{a};
  DirectPeer* peer_ = nullptr;
  std::unique_ptr<Scrubber> scrubber_;
  uint64_t batch_size_ = 0;
};

TEST_F(Scrubbing, PassesKeepToTheRate) {
  constexpr uint64_t kRate = 16'000;
  start(kRate);
  run(seconds(300));
  EXPECT_GT(scrubber_->report().passes, 2U);
  EXPECT_LE(scrubber_->report().checked_bytes, 300 * kRate);
}

TEST_F(Scrubbing, APassRepairsDamageThatNoReadHasMet) {
  start(1 << 20);
  flip(1);
  flip(3);
  run(seconds(3));
  EXPECT_EQ(scrubber_->report().repaired, 2U);
  expect_repaired();
}

TEST_F(Scrubbing, S25_AFailedReadIsRetriableAndStartsARepair) {
  start(0);
  flip(2);
  EXPECT_EQ(a.fetch(2).error, ErrorCode::kKafkaStorageError);
  run(seconds(1));
  expect_repaired();
}

TEST_F(Scrubbing, ALostGapIsKeptAndRepairedWhenThePeerReturns) {
  start(1 << 20);
  peer_->serves_from = kNever;
  flip(2);
  run(seconds(3));
  EXPECT_EQ(a.fetch(2).error, ErrorCode::kKafkaStorageError);
  run(Repairer::kPatience + Repairer::kLastRetry);
  ASSERT_EQ(ranges().size(), 1U);
  EXPECT_TRUE(ranges()[0].no_good_copy());
  EXPECT_EQ(ranges()[0].detail(), "broker 2 is not running");
  EXPECT_EQ(a.fetch(2).error, ErrorCode::kCorruptMessage);
  EXPECT_EQ(a.fetch(0).records.size(), 2 * batch_size_);
  EXPECT_EQ(a.fetch(3).records.size(), 2 * batch_size_);
  EXPECT_EQ(a.produce({}, /*acks=*/1)->error, ErrorCode::kNone);
  peer_->serves_from = Offset{0};
  run(2 * Repairer::kLastRetry);
  expect_repaired();
}

TEST_F(Scrubbing, AGapIsNotLostWhileOnlyItsRewriteFails) {
  start(1 << 20);
  peer_->serves_from = kNever;
  flip(2);
  run(2 * Repairer::kPatience);
  ASSERT_TRUE(ranges().at(0).no_good_copy());
  const storage::Space space = a.disk.space("/data").value();
  a.disk.set_capacity(space.total_bytes - space.free_bytes + batch_size_);
  peer_->serves_from = Offset{0};
  run(2 * Repairer::kLastRetry);
  EXPECT_FALSE(ranges().at(0).no_good_copy());
  EXPECT_TRUE(ranges().at(0).detail().starts_with("the repair failed")) << ranges()[0].detail();
  a.disk.set_capacity(space.total_bytes);
  run(Repairer::kRewriteRetry);
  expect_repaired();
}

TEST_F(Scrubbing, ADiscardNeedsTheWholeGapNamedAndNoPeerWithItsEnd) {
  start(1 << 20);
  flip(1);
  flip(2);
  peer_->serves_from = kNever;
  peer_->discarded = {{PartitionIndex{0}, Offset{1}, Offset{1}}};
  run(2 * Repairer::kPatience);
  peer_->discarded = {{PartitionIndex{0}, Offset{0}, Offset{4}}};
  peer_->serves_from = Offset{2};
  run(Repairer::kPatience);
  EXPECT_EQ(scrubber_->report().discarded, 0U);
  peer_->serves_from = kNever;
  run(2 * Repairer::kLastRetry);
  EXPECT_EQ(scrubber_->report().discarded, 1U);
  EXPECT_TRUE(ranges().empty());
  EXPECT_EQ(a.fetch(0).records.size(), 3 * batch_size_);
}

TEST_F(Scrubbing, ALeaderThatCannotReplicateUncommittedRecordsStepsDown) {
  start(0);
  a.produce({.value = std::string(1000, 'v')});
  run();
  flip(kRecords);
  replicate(a, b);
  replicate(a, b);
  EXPECT_EQ(a.proposer.lost.size(), 1U);
}

}  // namespace
}  // namespace barnabas::scrub
