#include "storage/log/log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <limits>

#include "common/random.h"
#include "common/sim/probes.h"
#include "storage/log/resources.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/segment_index.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

TEST_F(Logs, ALeaderStampsOffsetsAndEpochAndStoresTheRestAsItCame) {
  const std::string one = client_batch(3, "abc");
  const std::string two = client_batch(2, "de");
  const auto appended = log_->append_as_leader(one + two, LeaderEpoch{7}, wall(1000));
  ASSERT_TRUE(appended.ok());
  EXPECT_EQ(appended->first, Offset{0});
  EXPECT_EQ(appended->next, Offset{5});
  EXPECT_EQ(read(0), stored(one, 0, 7) + stored(two, 3, 7));
  EXPECT_EQ(*read_file(disk_, file(0)), stored(one, 0, 7) + stored(two, 3, 7));
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{7});
}

TEST_F(Logs, APartialBatchIsRefusedAndChangesNothing) {
  const std::string batch = client_batch(1, "x");
  for (const std::string& bad :
       {std::string(), batch.substr(0, batch.size() - 1), batch + "tail", std::string(100, '\0')}) {
    EXPECT_TRUE(
        absl::IsInvalidArgument(log_->append_as_leader(bad, LeaderEpoch{0}, wall(0)).status()));
  }
  append(1, 10, 5);
  EXPECT_TRUE(
      absl::IsFailedPrecondition(log_->append_as_leader(batch, LeaderEpoch{4}, wall(0)).status()));
  EXPECT_EQ(log_->end(), Offset{1});
}

TEST_F(Logs, AFollowerTakesOnlyWhatContinuesItsLogAndIgnoresACutOffTail) {
  const std::string batch = stored(client_batch(2, "x"), 0, 3);
  const std::string next = stored(client_batch(1, "y"), 2, 4);
  ASSERT_TRUE(log_->append_as_follower(batch + next.substr(0, 30), wall(0)).ok());
  EXPECT_EQ(log_->end(), Offset{2});
  EXPECT_TRUE(absl::IsInvalidArgument(log_->append_as_follower(batch, wall(0)).status()));
  std::string damaged = next;
  damaged.back() ^= 1;
  EXPECT_TRUE(absl::IsInvalidArgument(log_->append_as_follower(damaged, wall(0)).status()));
  const std::string older = stored(client_batch(1, "y"), 2, 2);
  EXPECT_TRUE(absl::IsInvalidArgument(log_->append_as_follower(older, wall(0)).status()));
  ASSERT_TRUE(log_->append_as_follower(next, wall(0)).ok());
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{3}), (EpochEnd{LeaderEpoch{3}, Offset{2}}));
}

TEST_F(Logs, TheRaftLogTakesOneBatchPerAppend) {
  options_.one_batch_per_append = true;
  log_->set_options(options_);
  const std::string batch = client_batch(1, "x");
  EXPECT_TRUE(absl::IsInvalidArgument(
      log_->append_as_leader(batch + batch, LeaderEpoch{0}, wall(0)).status()));
  EXPECT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(0)).ok());
}

TEST_F(Logs, AnOlderLogGetsItsEpochChecksum) {
  append(1);
  ASSERT_TRUE(log_->save_index(0).ok());  // writes the epoch checkpoint
  const auto has_checksum = [&] {
    const std::string directory = file(0).substr(0, file(0).rfind('/'));
    return std::ranges::any_of(*disk_.list(directory), is_epoch_checksum_name);
  };
  EXPECT_FALSE(has_checksum());
  EXPECT_TRUE(log_->close().ok());
  options_.checksums = true;
  open({});
  EXPECT_TRUE(log_->close().ok());
  EXPECT_TRUE(has_checksum());
  log_.reset();
}

TEST_F(Logs, AReadHonoursItsBounds) {
  append(2);
  append(2);
  append(2);
  const size_t one = read(0).size() / 3;
  EXPECT_EQ(read(0, one * 2).size(), one * 2);
  EXPECT_EQ(read(0, one * 2 - 1).size(), one);
  EXPECT_EQ(read(1, 1).size(), one) << "the batch that holds the offset, even if it is larger";
  EXPECT_EQ(read(1, 1, false).size(), 0u);
  EXPECT_EQ(log_->read(Offset{0}, 100000, Offset{3}, true)->size(), one);
  EXPECT_EQ(log_->read(Offset{0}, 100000, Offset{1}, true)->size(), 0u);
  EXPECT_EQ(read(6).size(), 0u);
  EXPECT_TRUE(absl::IsOutOfRange(log_->read(Offset{7}, 1, Offset{9}, true).status()));
}

TEST_F(Logs, BytesBetweenTwoOffsetsAreThoseOfTheBatchesThere) {
  constexpr int64_t kBatches = 30;
  std::vector<uint64_t> below = {0};
  for (int64_t i = 0; i < kBatches; ++i) {
    append(2, static_cast<size_t>(20 + 10 * i));
    flush();
    below.push_back(below.back() + read(2 * i).size());
  }
  ASSERT_GT(last_segment(), 0);
  for (int64_t from = 0; from < 2 * kBatches; ++from) {
    for (int64_t to = from; to <= 2 * kBatches; ++to) {
      const auto expected =
          below[static_cast<size_t>(to / 2)] - below[static_cast<size_t>(from / 2)];
      EXPECT_EQ(*log_->bytes_between(Offset{from}, Offset{to}), expected) << from << " " << to;
    }
  }
  EXPECT_EQ(*log_->bytes_between(Offset{0}, Offset{1000}), below.back());
  EXPECT_EQ(*log_->bytes_between(Offset{3}, Offset{2}), 0u);
}

TEST_F(Logs, S17_ATruncationLowersTheDurableEndAndVoidsTheRoundThatIsOut) {
  append(2);
  append(2);
  const auto round = log_->begin_flush(0);
  ASSERT_TRUE(round.has_value());
  ASSERT_TRUE(log_->truncate(Offset{2}).ok());
  append(2, 50, 1);
  EXPECT_FALSE(log_->complete_flush(round->ticket, absl::OkStatus()));
  EXPECT_TRUE(reached_branches().contains("storage: a flush completion was too old to count"));
  EXPECT_EQ(log_->durable_end(), Offset{0});
  ASSERT_TRUE(flush());
  EXPECT_EQ(log_->durable_end(), Offset{4});
  ASSERT_TRUE(log_->truncate(Offset{2}).ok());
  EXPECT_EQ(log_->durable_end(), Offset{2});
}

// What a follower has copied and synced needs no memory, except near its end, and unless somebody
// reads it. 20 MiB and 10 more, in pieces of 1 MiB.
TEST_F(Logs, OnlyAFollowersPagesThatNobodyReadsAreGivenBack) {
  options_.segment_bytes = 1 << 30;
  log_->set_options(options_);
  const std::string value(size_t{1} << 20, 'v');
  const auto grow = [&](int count, bool as_follower) {
    for (int i = 0; i < count; ++i) {
      const std::string batch = stored(client_batch(1, value), log_->end().value(), 1);
      ASSERT_TRUE(as_follower ? log_->append_as_follower(batch, wall(0)).ok()
                              : log_->append_as_leader(batch, LeaderEpoch{1}, wall(0)).ok());
    }
  };
  const auto given_back = [&] {
    const std::optional<FlushWork> work = log_->begin_flush(0);
    EXPECT_TRUE(work.has_value());
    EXPECT_TRUE(log_->complete_flush(work->ticket, absl::OkStatus()));
    EXPECT_EQ(work->unread.to % (2 << 20), 0U) << "a large page that is cut stays in memory";
    return work->unread.file == nullptr ? 0 : (work->unread.to - work->unread.from) >> 20;
  };
  grow(20, /*as_follower=*/true);
  EXPECT_EQ(given_back(), 4U);
  grow(10, true);
  EXPECT_EQ(given_back(), 10U);
  grow(10, /*as_follower=*/false);
  EXPECT_EQ(given_back(), 0U);
  grow(10, true);
  read(0);
  EXPECT_EQ(given_back(), 0U);
  grow(10, true);
  EXPECT_EQ(given_back(), 10U);
}

// What the journal has of a namesake is void from its first offset on; once it has something of
// this log, to say so would take that back.
TEST_F(Logs, S22_JournaledBatchesAreNotVoidedAfterwards) {
  append(1);
  ASSERT_TRUE(flush());  // without a journal
  append(1);
  std::optional<FlushWork> work = log_->begin_flush(10'000);
  ASSERT_TRUE(work.has_value() && work->ticket.journaled);
  EXPECT_TRUE(log_->complete_flush(work->ticket, absl::OkStatus()));
  append(1, 600);
  work = log_->begin_flush(100);
  ASSERT_TRUE(work.has_value());
  EXPECT_FALSE(work->ticket.journaled) << "there was room for it";
  EXPECT_FALSE(work->journal.has_value());
}

TEST_F(Logs, S17_ARoundOfTheLogThatWasHereBeforeCountsForNothing) {
  append(2);
  const auto round = log_->begin_flush(0);
  ASSERT_TRUE(round.has_value());
  ASSERT_TRUE(disk_.remove_directory(kDirectory).ok());
  open({});
  EXPECT_FALSE(log_->complete_flush(round->ticket, absl::OkStatus()));
  EXPECT_EQ(log_->durable_end(), Offset{0});
}

TEST_F(Logs, S17_AnAppendWaitsUntilTheTruncationIsDurable) {
  append(2, 50, 1);
  append(2, 50, 1);
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log_->truncate(Offset{2}).ok());
  const uint64_t before = disk_.syncs_completed();
  append(2, 50, 2);
  EXPECT_EQ(disk_.syncs_completed(), before + 1) << "no round has been there: it waits";
  ASSERT_TRUE(log_->truncate(Offset{2}).ok());
  flush();
  const uint64_t again = disk_.syncs_completed();
  append(2, 50, 3);
  EXPECT_EQ(disk_.syncs_completed(), again);
}

TEST_F(Logs, P13_AFailedFlushEndsTheLog) {
  append(1);
  const auto work = log_->begin_flush(0);
  EXPECT_FALSE(log_->complete_flush(work->ticket, absl::InternalError("EIO")));
  EXPECT_EQ(log_->durable_end(), Offset{0});
  EXPECT_FALSE(log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
}

TEST_F(Logs, F33_AFullDiskRefusesAppendsAndTheLogGoesOnWithSpace) {
  append(1);
  const std::string before = read(0);
  disk_.set_capacity(disk_.space("/")->total_bytes - disk_.space("/")->free_bytes + 60);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(absl::IsResourceExhausted(
        log_->append_as_leader(client_batch(1, std::string(500, 'x')), LeaderEpoch{0}, wall(0))
            .status()));
  }
  EXPECT_EQ(read(0), before);
  EXPECT_EQ(disk_.open(file(0), OpenMode::kRead)->get()->size(), before.size());
  disk_.set_capacity(1 << 20);
  append(1);
  EXPECT_EQ(log_->end(), Offset{2});
  EXPECT_TRUE(flush());
}

TEST_F(Logs, F33_ATruncationOnAFullDiskIsWholeAndOnlyTheNextAppendWaitsForSpace) {
  append(2, 50, 1);
  append(2, 50, 5);
  ASSERT_TRUE(log_->snapshots().write(Offset{4}, "of what goes", Offset{4}).ok());
  ASSERT_TRUE(flush());
  disk_.set_capacity(1);
  EXPECT_TRUE(log_->truncate(Offset{2}).ok());
  EXPECT_EQ(log_->end(), Offset{2});
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{1});
  EXPECT_FALSE(log_->snapshots().latest(Offset{9})->has_value());
  EXPECT_TRUE(absl::IsResourceExhausted(
      log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{6}, wall(0)).status()));
  disk_.set_capacity(1 << 20);
  append(4, 50, 6);
  ASSERT_TRUE(flush());
  // The recovery point has passed what the file said of the epoch that was cut off.
  disk_.crash(*seeded_random(1));
  open({.clean = false, .recovery_point = Offset{6}});
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{5}), (EpochEnd{LeaderEpoch{1}, Offset{2}}));
}

TEST_F(Logs, F33_ARestartOnAFullDiskIsWholeAndOnlyTheNextAppendWaitsForSpace) {
  append(2, 50, 1);
  ASSERT_TRUE(flush());
  disk_.set_capacity(1);
  EXPECT_TRUE(log_->restart_at(Offset{100}).ok());
  EXPECT_EQ(log_->local_start(), Offset{100});
  EXPECT_EQ(log_->end(), Offset{100});
  EXPECT_TRUE(absl::IsResourceExhausted(
      log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{2}, wall(0)).status()));
  disk_.set_capacity(1 << 20);
  append(1, 50, 2);
  EXPECT_EQ(log_->end(), Offset{101});
}

TEST_F(Logs, F32_AnyOtherWriteErrorEndsTheLog) {
  append(1);
  disk_.fail_writes(".log");
  EXPECT_FALSE(log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
  disk_.fail_writes("");
  EXPECT_FALSE(log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
}

TEST_F(Logs, F32_AReadErrorDuringATruncationIsNoDamage) {
  append(2);
  append(2);
  disk_.fail_reads(".log");
  EXPECT_TRUE(absl::IsInternal(log_->truncate(Offset{2})));
  disk_.fail_reads("");
  EXPECT_TRUE(log_->truncate(Offset{2}).ok()) << "nothing had been changed";
  EXPECT_EQ(log_->end(), Offset{2});
}

TEST_F(Logs, SegmentsRollBySizeAndReadsGoOnInTheNext) {
  append_segments(10);
  EXPECT_GT(last_segment(), 0);
  int64_t at = 0;
  std::string all;
  while (at < log_->end().value()) {
    const std::string got = read(at, 300);
    ASSERT_FALSE(got.empty());
    kafka::BatchStream batches(got);
    while (const auto batch = batches.next()) at = batch->next_offset().value();
    all += got;
  }
  EXPECT_EQ(all.size(), log_->size_bytes());
}

TEST_F(Logs, ASegmentHoldsNoMoreOffsetsThanItsIndexCanName) {
  constexpr int32_t kMost = std::numeric_limits<int32_t>::max();
  append(5, 30);
  flush();
  ASSERT_TRUE(log_->append_as_leader(batch_up_to(kMost - 1), LeaderEpoch{0}, wall(1000)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{5});
  flush();
  append(1);
  EXPECT_EQ(log_->active_segment_base(), Offset{5}) << "the last one that it can name";
  append(1);
  EXPECT_EQ(log_->active_segment_base(), Offset{6 + int64_t{kMost}});
  flush();
  for (const bool from_disk : {false, true}) {
    if (from_disk) {
      ASSERT_TRUE(log_->close().ok());
      open({.clean = true});
    }
    for (const auto& [from, base] : std::vector<std::pair<int64_t, int64_t>>{
             {4, 0}, {5, 5}, {kMost, 5}, {int64_t{kMost} + 5, int64_t{kMost} + 5}}) {
      const std::string got = read(from, 1);
      ASSERT_FALSE(got.empty()) << from;
      EXPECT_EQ(kafka::BatchView::parse(got)->base_offset(), Offset{base});
    }
  }
}

TEST_F(Logs, AFollowerTakesWhatASegmentCanNameAndTheRestWithTheNextFetch) {
  constexpr int32_t kMost = std::numeric_limits<int32_t>::max();
  const std::string first = stored(batch_up_to(kMost - 1), 0, 1);
  const std::string second = stored(client_batch(2, "x"), kMost, 1);
  ASSERT_TRUE(log_->append_as_follower(first + second, wall(0)).ok());
  EXPECT_EQ(log_->end(), Offset{kMost});
  flush();
  ASSERT_TRUE(log_->append_as_follower(second, wall(0)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{kMost});
  EXPECT_EQ(read(kMost), second);
}

TEST_F(Logs, IndexesInKafkasFormatAreWrittenWhenASegmentIsClosed) {
  append_segments(3);
  ASSERT_EQ(last_segment(), 4);
  // Two batches of 510 bytes or so: the second one gets an entry, of its last offset and position.
  const std::string index = *read_file(disk_, file(0, kOffsetIndexSuffix));
  ASSERT_EQ(index.size(), 8u);
  EXPECT_EQ(load_big_endian<int32_t>(index.data()), 3);
  EXPECT_EQ(load_big_endian<int32_t>(index.data() + 4),
            static_cast<int32_t>(read_file(disk_, file(0))->size() / 2));
  const std::string times = *read_file(disk_, file(0, kTimeIndexSuffix));
  ASSERT_EQ(times.size(), 12u);
  EXPECT_EQ(load_big_endian<int64_t>(times.data()), 1000);
  EXPECT_EQ(load_big_endian<int32_t>(times.data() + 8), 1);
}

TEST_F(Logs, EpochsAnswerWhereEachOfThemEnds) {
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{0}), EpochEnd{});
  append(2, 50, 2);
  append(2, 50, 2);
  append(1, 50, 5);
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{2}), (EpochEnd{LeaderEpoch{2}, Offset{4}}));
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{3}), (EpochEnd{LeaderEpoch{2}, Offset{4}}));
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{5}), (EpochEnd{LeaderEpoch{5}, Offset{5}}));
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{6}), EpochEnd{});
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{1}), (EpochEnd{LeaderEpoch{1}, Offset{0}}));
  EXPECT_EQ(log_->epoch_before(Offset{4}), LeaderEpoch{2});
  EXPECT_EQ(log_->epoch_before(Offset{5}), LeaderEpoch{5});
  EXPECT_EQ(log_->epoch_before(Offset{0}), kNoLeaderEpoch);
  ASSERT_TRUE(log_->begin_epoch(LeaderEpoch{8}).ok());
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{5}), (EpochEnd{LeaderEpoch{5}, Offset{5}}));
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{8}), (EpochEnd{LeaderEpoch{8}, Offset{5}}));
  EXPECT_FALSE(log_->begin_epoch(LeaderEpoch{7}).ok());
  ASSERT_TRUE(log_->truncate(Offset{4}).ok());
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{2});
}

// A replica that led for a moment and wrote nothing follows the next leader, whose log goes on with
// records of an older epoch.
TEST_F(Logs, AFollowerForgetsAnEpochThatItBeganAndWroteNothingIn) {
  const std::string first = stored(client_batch(5, "x"), 0, 1);
  const std::string second = stored(client_batch(3, "y"), 5, 1);
  const std::string third = stored(client_batch(1, "z"), 8, 3);
  ASSERT_TRUE(log_->append_as_follower(first, wall(0)).ok());
  ASSERT_TRUE(log_->begin_epoch(LeaderEpoch{2}).ok());
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{2});
  ASSERT_TRUE(log_->append_as_follower(second, wall(0)).ok());
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{1});
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{1}).end, Offset{8});
  ASSERT_TRUE(log_->append_as_follower(third, wall(0)).ok());
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{3});
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{2}).end, Offset{8});
}

TEST_F(Logs, TheStartAdvancesByWholeSegmentsAndNeverGoesBack) {
  append_segments(10);
  const uint64_t size = log_->size_bytes();
  ASSERT_TRUE(log_->advance_start(Offset{9}).ok());
  EXPECT_EQ(log_->local_start(), Offset{9});
  EXPECT_LT(log_->size_bytes(), size);
  ASSERT_TRUE(log_->advance_start(Offset{3}).ok());
  EXPECT_EQ(log_->local_start(), Offset{9});
  EXPECT_TRUE(absl::IsOutOfRange(log_->read(Offset{8}, 1, Offset{99}, true).status()));
  EXPECT_FALSE(read(9).empty());
  EXPECT_TRUE(absl::IsOutOfRange(log_->advance_start(Offset{21})));
  EXPECT_EQ(remove_deleted(1), 1u);
  EXPECT_GT(remove_deleted(100), 0u);
  for (const std::string& name : names()) EXPECT_FALSE(name.ends_with(".deleted"));
  open({.clean = true, .recovery_point = Offset{20}, .local_start = Offset{9}});
  EXPECT_EQ(log_->local_start(), Offset{9});
}

TEST_F(Logs, ARestartDropsEverythingAndRemembersWhereItGoesOn) {
  append_segments(5);
  ASSERT_TRUE(log_->restart_at(Offset{1000}).ok());
  EXPECT_EQ(log_->local_start(), Offset{1000});
  EXPECT_EQ(log_->end(), Offset{1000});
  EXPECT_EQ(log_->durable_end(), Offset{1000});
  flush();
  disk_.crash(*seeded_random(1));
  open({});
  EXPECT_EQ(log_->local_start(), Offset{1000});
  append(2);
  EXPECT_EQ(log_->end(), Offset{1002});
}

TEST_F(Logs, SnapshotsAreFoundByOffsetAndGoWithTheirRecords) {
  append(4);
  EXPECT_FALSE(log_->snapshots().latest(Offset{9})->has_value());
  ASSERT_TRUE(log_->snapshots().write(Offset{1}, "one", Offset{1}).ok());
  ASSERT_TRUE(log_->snapshots().write(Offset{3}, "three", Offset{3}).ok());
  ASSERT_TRUE(log_->snapshots().write(Offset{4}, "four", Offset{4}).ok());
  EXPECT_EQ((*log_->snapshots().latest(Offset{3}))->second, "three");
  EXPECT_FALSE(log_->snapshots().latest(Offset{2})->has_value()) << "the two newest are kept";
  EXPECT_TRUE(flush());
  open({});
  EXPECT_EQ((*log_->snapshots().latest(Offset{9}))->first, Offset{4});
  ASSERT_TRUE(log_->truncate(Offset{0}).ok());
  EXPECT_FALSE(log_->snapshots().latest(Offset{9})->has_value());
}

// A truncation would otherwise have the log read from its start.
TEST_F(Logs, OfSnapshotsOneStaysThatNoTruncationTakes) {
  for (int i = 0; i < 40; ++i) append(1);
  for (int64_t at = 1; at < 40; ++at) {
    ASSERT_TRUE(log_->snapshots().write(Offset{at}, "state", Offset{3}).ok());
  }
  ASSERT_TRUE(log_->truncate(Offset{3}).ok());
  EXPECT_EQ((*log_->snapshots().latest(Offset{9}))->first, Offset{3});
}

TEST_F(Logs, AnIdlePartitionKeepsNoDescriptorBeyondTheLimit) {
  auto resources = std::make_shared<LogResources>(ResourceLimits{.open_files = 3});
  options_.resources = resources;
  std::vector<std::unique_ptr<Log>> logs;
  for (int i = 0; i < 20; ++i) {
    auto log = *Log::open(disk_, "/data/many-" + std::to_string(i), options_, {});
    EXPECT_EQ(disk_.list(log->directory())->size(), 0u) << "files come with the first append";
    ASSERT_TRUE(log->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
    EXPECT_LE(resources->files().open_files(), 3u);
    logs.push_back(std::move(log));
  }
  for (const auto& log : logs) {
    ASSERT_TRUE(log->append_as_leader(client_batch(1, "y"), LeaderEpoch{0}, wall(0)).ok());
    const auto work = log->begin_flush(0);
    EXPECT_EQ(work->set.files.size(), 1u) << "an unsynced file is not opened again";
    ASSERT_TRUE(disk_.sync_and_wait(work->set).ok());
    EXPECT_FALSE(log->read(Offset{0}, 1, Offset{2}, true)->empty());
  }
  logs.clear();
  EXPECT_EQ(resources->files().open_files(), 0u);
}

TEST_F(Logs, TheIndexOfAnIdleLogLiesInItsFilesUntilTheNextAppend) {
  options_.segment_bytes = 1 << 20;
  options_.idle_index_bytes = 100;
  log_->set_options(options_);
  for (int i = 0; i < 50; ++i) append(2, 200);
  ASSERT_TRUE(log_->drop_idle_index().ok());
  EXPECT_FALSE(disk_.exists(file(0, kOffsetIndexSuffix))) << "there was an append since the last";
  ASSERT_TRUE(log_->drop_idle_index().ok());
  EXPECT_EQ(read_file(disk_, file(0, kOffsetIndexSuffix))->size(), 49 * OffsetEntry::kSize);
  EXPECT_EQ(log_->begin_flush(0)->set.files.size(), 3u) << "the log and both indexes";
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(log_->roll_if_old(wall(1000)).ok());
  EXPECT_EQ(kafka::BatchView::parse(read(51, 1))->base_offset(), Offset{50});
  append(2, 200);
  EXPECT_EQ(kafka::BatchView::parse(read(51, 1))->base_offset(), Offset{50});
  EXPECT_EQ(kafka::BatchView::parse(read(100, 1))->base_offset(), Offset{100});
  EXPECT_EQ(log_->active_segment_base(), Offset{0});
  ASSERT_TRUE(log_->close().ok());
  EXPECT_EQ(read_file(disk_, file(0, kOffsetIndexSuffix))->size(), 50 * OffsetEntry::kSize);
  // A start needs none of it in memory, and the next stop writes none of it again.
  open({.clean = true});
  const uint64_t changes = disk_.changes();
  EXPECT_EQ(kafka::BatchView::parse(read(51, 1))->base_offset(), Offset{50});
  ASSERT_TRUE(log_->close().ok());
  EXPECT_EQ(disk_.changes(), changes);
}

TEST_F(Logs, TailReadsNeedNoSystemCallAndMemoryIsBounded) {
  append(2);
  append(2);
  const uint64_t before = disk_.reads();
  const Buffer kept = *log_->read(Offset{0}, 100000, Offset{4}, true);
  EXPECT_EQ(disk_.reads(), before);
  ASSERT_TRUE(log_->truncate(Offset{0}).ok());
  append(4, 50, 1);
  EXPECT_EQ(kept.view().substr(0, 12).size(), 12u) << "what was given out stays whole";
  options_.resources = std::make_shared<LogResources>(
      ResourceLimits{.open_files = 10, .tail_cache_bytes = TailCache::kSmallestChunkBytes});
  auto one = *Log::open(disk_, "/data/one", options_, {});
  auto two = *Log::open(disk_, "/data/two", options_, {});
  for (Log* log : {one.get(), two.get()}) {
    ASSERT_TRUE(log->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
  }
  const uint64_t reads = disk_.reads();
  EXPECT_FALSE(one->read(Offset{0}, 1, Offset{1}, true)->empty());
  EXPECT_EQ(disk_.reads(), reads);
  EXPECT_FALSE(two->read(Offset{0}, 1, Offset{1}, true)->empty());
  EXPECT_EQ(disk_.reads(), reads + 1) << "no room for a second cache";
}

// A fetch from the middle of a segment holds what it reads until the answer is sent.
TEST_F(Logs, AReadTakesLittleMoreThanWasAskedForHoweverThinTheIndexMayBe) {
  options_.segment_bytes = 64 << 20;
  options_.index_interval_bytes = INT32_MAX;
  options_.resources = std::make_shared<LogResources>(ResourceLimits{.tail_cache_bytes = 0});
  open({});
  for (int i = 0; i < 20; ++i) append(1, 500'000);
  ASSERT_TRUE(flush());
  const uint64_t before = disk_.bytes_read();
  EXPECT_FALSE(read(9, 1024).empty());
  EXPECT_LT(disk_.bytes_read() - before, 2u << 20);
}

}  // namespace
}  // namespace barnabas::storage
