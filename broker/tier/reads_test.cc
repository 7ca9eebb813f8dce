#include <gmock/gmock.h>

#include <deque>

#include "broker/tier/read/reader.h"
#include "broker/tier/testing/tiered_nodes.h"

namespace barnabas::tier {
namespace {

using kafka::ErrorCode;
using Kind = partition::ListOffsetsKind;
using TierReads = TieredNodes;

TEST_F(TierReads, AConsumerReadsBothTiersInOrder) {
  produce_records(25);
  tier_all(a);
  produce_records(5);
  ASSERT_EQ(a.partition->view().local_start, Offset{25});
  ASSERT_GT(manifest->objects_size(), 2);
  EXPECT_EQ(consume_all(a).values(), "012345678901234567890123456789");
  EXPECT_EQ(a.fetch(27).log_start, Offset{0});
  EXPECT_EQ(list(Kind::kEarliest).offset, Offset{0});
  EXPECT_EQ(list(Kind::kEarliest).leader_epoch, image.leader_epoch);
  EXPECT_EQ(list(Kind::kEarliestLocal).offset, Offset{25});
  EXPECT_EQ(list(Kind::kLatestTiered).offset, Offset{24});
  EXPECT_EQ(list(Kind::kEarliestPendingUpload).offset, Offset{25});
}

TEST_F(TierReads, S45_AnOutageParksTheFetchUntilTheStoreIsBack) {
  produce_records(10);
  tier_all(a);
  bucket.failure = absl::UnavailableError("down");
  const Consumed during = consume_all(a);
  EXPECT_EQ(during.error, ErrorCode::kNone);
  EXPECT_EQ(during.values(), "");
  const partition::ListOffsetsResult search = list(Kind::kTimestamp, 0);
  EXPECT_TRUE(search.awaits_store && kafka::is_retriable(search.error));
  EXPECT_EQ(list(Kind::kEarliest).offset, Offset{0});

  bucket.failure = absl::OkStatus();
  partition::FetchArgs args;
  args.offset = Offset{0};
  const auto waiter = std::make_shared<partition::CountingWaiter>();
  // The manifest, the footer and the block each end one wait.
  for (int wakes = 0; !a.partition->watch(args, waiter); wakes = waiter->wakes) {
    run(std::chrono::seconds(1));
    loader.tick();
    ASSERT_GT(waiter->wakes, wakes);
    ASSERT_LT(wakes, 10);
  }
  EXPECT_FALSE(a.fetch(0).records.empty());
}

TEST_F(TierReads, S45_EveryDamagedByteOfTheRecordsIsDetected) {
  produce_records(6);
  tier_all(a);
  const proto::TierObject& entry = manifest->objects(0);
  const std::string key = key_of_object(0);
  const auto read_whole = [&]() -> absl::Status {
    const absl::StatusOr<proto::TierFooter> footer = read_footer(store, key, entry);
    absl::Status status = footer.status();
    for (int i = 0; status.ok() && i < footer->blocks_size(); ++i) {
      status = read_block(store, key, *footer, i).status();
    }
    return status;
  };
  ASSERT_TRUE(read_whole().ok());
  for (char& byte : bucket.objects[key]) {
    byte ^= 1;
    ASSERT_TRUE(absl::IsDataLoss(read_whole()));
    byte ^= 1;
  }
  std::string bytes = bucket.objects[manifest->key()];
  for (char& byte : bytes) {
    byte ^= 1;
    ASSERT_FALSE(parse_manifest(bytes, manifest->key()).ok());
    byte ^= 1;
  }
}

TEST_F(TierReads, S45_AMissingObjectIsAnErrorUntilItsRecordsAreDeleted) {
  produce_records(25);
  tier_all(a);
  bucket.objects.erase(key_of_object(1));
  const Consumed consumed = consume_all(a);
  EXPECT_EQ(consumed.error, ErrorCode::kCorruptMessage);
  EXPECT_EQ(consumed.records.rbegin()->first + 1, manifest->objects(1).first());
  EXPECT_THAT(loader.take_suspects({}), testing::Contains(key_of_object(1)));

  const int64_t end = manifest->objects(1).end();
  commit_start(Offset{end});
  EXPECT_EQ(a.fetch(end - 1).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(std::ssize(consume_all(a, end).records), 25 - end);
}

TEST_F(TierReads, AFollowerSendsATieredReadToTheLeader) {
  produce_records(10);
  replicate(a, b);
  tier_all(a);
  replicate(a, b);
  ASSERT_EQ(b.partition->view().local_start, Offset{10});
  EXPECT_EQ(consume(b, Offset{3}).error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(TierReads, S39_AnOpenTransactionStaysLocalAndAnAbortedOneStaysHidden) {
  ASSERT_EQ(write(a, {1, 0, 0, "x"}), ErrorCode::kNone);
  produce_records(20);
  a.partition->check_retention();
  EXPECT_EQ(TierSource(a.partition).work().upload_end, Offset{0});
  ASSERT_EQ(write(a, {2, 0, 0, "c"}), ErrorCode::kNone);
  ASSERT_EQ(mark(a, marker_of(1, 0, /*commit=*/false)), ErrorCode::kNone);
  ASSERT_EQ(mark(a, marker_of(2, 0, /*commit=*/true)), ErrorCode::kNone);
  run();
  tier_all(a);
  ASSERT_GT(manifest->objects_size(), 1) << "the marker must be in a later object";
  EXPECT_EQ(consume_all(a).values(), "12345678901234567890c");
}

TEST_F(TierReads, EpochsEndWhereTheyDidBeforeTheirRecordsLeftTheDisk) {
  for (int i = 0; i < 3; ++i) {
    produce_records(9);
    image.leader_epoch = image.leader_epoch.next();  // an epoch without records
    lead(partition::kSelf);
  }
  const auto ends = [&] {
    std::vector<storage::EpochEnd> out;
    for (int32_t epoch = 0; epoch <= image.leader_epoch.value(); ++epoch) {
      out.push_back(a.partition->epoch_end(LeaderEpoch{epoch}, kNoLeaderEpoch).end);
    }
    return out;
  };
  const std::vector<storage::EpochEnd> before = ends();
  tier_all(a);
  a.partition->tick();
  consume_all(a);
  ASSERT_EQ(a.partition->view().local_start, Offset{27});
  EXPECT_EQ(ends(), before);
}

TEST_F(TierReads, SearchesByTimeMatchAScanOfAllRecords) {
  std::vector<int64_t> times;
  const auto add_batches = [&](int count) {
    for (int i = 0; i < count; ++i, run()) {
      kafka::BatchBuilder builder;
      for (uint64_t n = 1 + random->below(3); n > 0; --n) {
        times.push_back(1000 + std::ssize(times) + static_cast<int64_t>(random->below(60)));
        if (random->chance(5)) times.back() = 2000 - std::ssize(times);  // later ones are smaller
        builder.append(times.back(), "k", "v");
      }
      ASSERT_EQ(a.produce_bytes(Buffer::own(builder.finish()), 1, Duration(1))->error,
                ErrorCode::kNone);
    }
  };
  add_batches(50);
  tier_all(a);
  add_batches(5);
  for (int64_t start = 0; start < std::ssize(times);
       start += 1 + static_cast<int64_t>(random->below(4))) {
    commit_start(Offset{start});
    const auto from = times.begin() + start;
    EXPECT_EQ(list(Kind::kMaxTimestamp).offset.value(),
              std::max_element(from, times.end()) - times.begin());
    for (const int64_t time : {int64_t{0}, *from + 1, *from + 40, int64_t{1900}, int64_t{3000}}) {
      const auto hit = std::find_if(from, times.end(), [&](int64_t at) { return at >= time; });
      EXPECT_EQ(list(Kind::kTimestamp, time).offset.value(),
                hit == times.end() ? -1 : hit - times.begin());
    }
  }
}

TEST_F(TierReads, TheFootersOfFinishedObjectsDoNotStallAReader) {
  produce_records(150);
  tier_all(a);
  constexpr size_t kCacheBytes = 8'000;  // an entry takes over 1,000
  ASSERT_GT(manifest->objects_size(), 10);
  std::deque<Task> jobs;
  Loader small({&store, a.loop,
                [&](Task read, Task then) {
                  jobs.push_back(std::move(read));
                  jobs.push_back(std::move(then));
                },
                [](const TopicPartition&) {}, kCacheBytes});
  // No time passes, so only a release makes room.
  Offset next{0};
  for (int i = 0; i < 1000 && next < image.tier->end; ++i) {
    if (const auto read = Reader(small, {}, *image.tier).read(next, 1 << 20, image.tier->end, true);
        read.ok()) {
      kafka::BatchStream batches(read->batches.view());
      while (const auto batch = batches.next()) next = batch->next_offset();
    }
    for (; !jobs.empty(); jobs.pop_front()) jobs.front()();
  }
  EXPECT_EQ(next, Offset{150});
}

TEST(PieceCacheTest, UnreadBlocksStayWithinTheLimit) {
  constexpr size_t kBlock = 100'000;
  PieceCache cache(4 * kBlock + 10'000);
  const PieceCache::Piece bytes = std::make_shared<const int>(0);
  Instant now{};
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(cache.begin_load({"ahead", i}, kBlock, /*ahead=*/true, now), i < 2);
  }
  ASSERT_TRUE(cache.begin_load({"a", 0}, kBlock, false, now));
  ASSERT_TRUE(cache.begin_load({"b", 0}, kBlock, false, now));
  cache.end_load({"a", 0}, bytes, now);
  cache.end_load({"b", 0}, bytes, now);
  now += 2 * PieceCache::kUsedFor;
  EXPECT_FALSE(cache.begin_load({"c", 0}, kBlock, false, now)) << "nobody has read a or b yet";
  cache.release({"b", 0});
  EXPECT_TRUE(cache.begin_load({"c", 0}, kBlock, false, now));
  EXPECT_TRUE(cache.contains({"a", 0}) && !cache.contains({"b", 0}));
  EXPECT_TRUE(cache.begin_load({"d", 0}, kBlock, false, now + PieceCache::kUnusedFor));
  EXPECT_LE(cache.bytes(), 4 * kBlock + 10'000);
}

TEST(PieceCacheTest, DamageIsReportedOnceHoweverLateTheReaderReturns) {
  PieceCache cache(1 << 20);
  ASSERT_TRUE(cache.begin_load({"a", 0}, 100, false, Instant{}));
  cache.end_load({"a", 0}, absl::DataLossError("gone"), Instant{});
  const Instant later = Instant{} + 10 * PieceCache::kRetryAfter;
  EXPECT_TRUE(absl::IsDataLoss(cache.use({"a", 0}, later).value().status()));
  EXPECT_FALSE(cache.use({"a", 0}, later).has_value());
  EXPECT_EQ(cache.bytes(), 0);
}

}  // namespace
}  // namespace barnabas::tier
