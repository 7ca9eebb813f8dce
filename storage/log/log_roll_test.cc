// Rolling in bursts and after restarts.

#include <algorithm>

#include "common/random.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

class LogRolling : public Logs {
 protected:
  LogRolling() {
    options_.segment_age = std::chrono::milliseconds(100);
    log_->set_options(options_);
  }
  // Each record is due for a segment of its own.
  void burst(int records) {
    for (int i = 0; i < records; ++i) {
      const std::string batch = record_at(1000 * (log_->end().value() + 1), "v");
      ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
    }
  }
};

TEST_F(LogRolling, ABurstIntoANewLogRollsAndIsDurableAfterTwoRounds) {
  burst(5);
  EXPECT_EQ(log_->active_segment_base(), Offset{4});
  flush();
  EXPECT_EQ(log_->durable_end(), Offset{1});
  EXPECT_TRUE(log_->has_staged_segments());
  flush();
  EXPECT_EQ(log_->durable_end(), Offset{5});
  EXPECT_EQ(last_segment(), 4);
  burst(5);
  flush();
  EXPECT_EQ(log_->durable_end(), Offset{10});
  EXPECT_EQ(*log_->retention_start({.keep_ms = 3500}, Offset{10}, wall(10'000)), Offset{6});
}

TEST_F(LogRolling, StagedSegmentsSurviveAKillAndACleanStop) {
  burst(5);
  ASSERT_TRUE(reopen_status({}).ok());
  open({});
  EXPECT_EQ(log_->end(), Offset{5});
  ASSERT_TRUE(log_->restart_at(Offset{20}).ok());
  burst(5);
  ASSERT_TRUE(log_->close().ok());
  EXPECT_EQ(last_segment(), 24);
}

TEST_F(LogRolling, APowerCutDuringABurstLeavesAPrefixOfTheLog) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    const auto random = seeded_random(seed);
    MemoryDisk disk;
    ASSERT_TRUE(disk.make_directories("/data").ok());
    ASSERT_TRUE(disk.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    log_ = *Log::open(disk, kDirectory, options_, {});
    for (uint64_t rounds = 1 + random->below(3); rounds > 0; --rounds) {
      burst(static_cast<int>(1 + random->below(4)));
      const auto work = log_->begin_flush(0);
      if (rounds > 1) log_->complete_flush(work->ticket, disk.sync_and_wait(work->set));
    }
    const Offset durable = log_->durable_end();
    log_.reset();
    disk.crash(*random);
    const auto opened = Log::open(disk, kDirectory, options_, {.recovery_point = durable});
    ASSERT_TRUE(opened.ok()) << seed << ": " << opened.status();
    EXPECT_EQ((*opened)->local_start(), Offset{0}) << seed;
    EXPECT_GE((*opened)->end(), durable) << seed;
  }
}

TEST_F(LogRolling, UnflushedSegmentsAreLimited) {
  burst(300);
  EXPECT_EQ(log_->active_segment_base(), Offset{128});
}

TEST_F(LogRolling, AnIdleSegmentKeepsItsAgeAcrossARestart) {
  disk_.set_wall(wall(1050));
  burst(1);
  ASSERT_TRUE(log_->close().ok());
  open({.clean = true, .recovery_point = Offset{1}});
  ASSERT_TRUE(log_->roll_if_old(wall(1100)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{0});
  ASSERT_TRUE(log_->roll_if_old(wall(1101)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{1});
}

TEST_F(Logs, TheMaxTimestampAfterATrimIsThatOfARemainingRecord) {
  const std::vector<int64_t> stamps = {10, 90, 20, 80, 30, 50, 70, 60};
  for (const auto& part : {std::vector(stamps.begin(), stamps.begin() + 5),
                           std::vector(stamps.begin() + 5, stamps.end())}) {
    ASSERT_TRUE(log_->append_as_leader(client_batch(part, "v"), LeaderEpoch{0}, wall(1)).ok());
  }
  for (int64_t start = 0; start < 8; ++start) {
    ASSERT_TRUE(log_->advance_start(Offset{start}).ok());
    const auto newest = std::max_element(stamps.begin() + start, stamps.end());
    const TimestampHit hit = log_->max_timestamp(log_->end())->value_or(TimestampHit{});
    EXPECT_EQ(hit.offset, Offset{newest - stamps.begin()});
    EXPECT_EQ(hit.timestamp_ms, *newest);
  }
}

TEST_F(Logs, AnAppendCannotOverflowTheLogEndOffset) {
  ASSERT_TRUE(log_->restart_at(Offset{INT64_MAX - 10}).ok());
  const auto appended = log_->append_as_leader(client_batch(1, "v"), LeaderEpoch{0}, wall(1000));
  EXPECT_TRUE(absl::IsInvalidArgument(appended.status()));
}

}  // namespace
}  // namespace barnabas::storage
