// How a log loses its beginning: by age and size, with the files that go and when.

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "common/random.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class LogRetention : public Logs {
 protected:
  // Five segments, the n-th with records of the time n * 1000 only.
  void append_dated(int count) {
    options_.segment_bytes = 600;
    log_->set_options(options_);
    for (int i = 1; i <= count; ++i) {
      const auto appended = log_->append_as_leader(
          client_batch(std::vector<int64_t>{i * 1000, i * 1000}, std::string(200, 'v')),
          LeaderEpoch{0}, wall(i * 1000));
      ASSERT_TRUE(appended.ok()) << appended.status();
      flush();
    }
  }
  Offset start_by(int64_t keep_ms, int64_t keep_bytes, int64_t now, Offset limit) {
    const auto to = log_->retention_start({keep_ms, keep_bytes}, limit, wall(now));
    EXPECT_TRUE(to.ok()) << to.status();
    return to.value_or(kNoOffset);
  }
  Offset start_by(int64_t keep_ms, int64_t keep_bytes, int64_t now) {
    return start_by(keep_ms, keep_bytes, now, log_->end());
  }
  size_t count(std::string_view suffix) {
    const auto all = names();
    return static_cast<size_t>(std::count_if(
        all.begin(), all.end(), [&](const std::string& name) { return name.ends_with(suffix); }));
  }
};

TEST_F(LogRetention, SegmentsGoByTheirNewestRecordWhetherTheirIndexIsInMemoryOrOnDisk) {
  append_dated(5);
  EXPECT_EQ(start_by(2500, -1, 5000), Offset{4});
  ASSERT_TRUE(log_->close().ok());
  open({.clean = true});
  EXPECT_EQ(start_by(2500, -1, 5000), Offset{4});
  EXPECT_EQ(start_by(-1, -1, 1'000'000), Offset{0});
}

TEST_F(LogRetention, RecordsWithoutTimestampsAreAsOldAsTheirFile) {
  options_.segment_bytes = 600;
  log_->set_options(options_);
  for (int i = 1; i <= 3; ++i) {
    disk_.set_wall(wall(i * 1000));
    const std::string batch = client_batch({-1, -1}, std::string(200, 'v'));
    ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(i * 1000)).ok());
    flush();
  }
  EXPECT_EQ(start_by(1500, -1, 3000), Offset{2});
}

TEST_F(LogRetention, SegmentsGoBySize) {
  append_dated(5);
  const auto one = static_cast<int64_t>(log_->size_bytes() / 5);
  EXPECT_EQ(start_by(-1, 2 * one, 5000), Offset{6});
  EXPECT_EQ(start_by(-1, 2 * one + 1, 5000), Offset{4});
  EXPECT_EQ(start_by(-1, 0, 5000), Offset{10}) << "the active one too";
}

TEST_F(LogRetention, WhatIsNotBelowTheLimitStays) {
  append_dated(5);
  EXPECT_EQ(start_by(0, 0, 1'000'000, Offset{5}), Offset{4});
}

TEST_F(LogRetention, TheLastFileGoesOnceTheNextNameIsOnDisk) {
  append_dated(2);
  ASSERT_TRUE(log_->advance_start(start_by(0, -1, 1'000'000)).ok());
  EXPECT_EQ(log_->local_start(), log_->end());
  ASSERT_TRUE(log_->roll_if_all_deleted().ok());
  EXPECT_EQ(remove_deleted(9), 1u);
  EXPECT_EQ(count(kLogSuffix), 2u) << "the name of the new one may yet be lost";
  flush();
  EXPECT_EQ(remove_deleted(9), 1u);
  EXPECT_EQ(count(kLogSuffix), 1u);
  EXPECT_TRUE(disk_.exists(file(4)));
  append(1);
  flush();
  EXPECT_EQ(log_->end(), Offset{5});
}

TEST_F(LogRetention, ALogThatLostAllItsRecordsGoesOnWhereItWasAfterACrash) {
  const auto random = seeded_random(5);
  for (int crash_after = 0; crash_after < 4; ++crash_after) {
    SCOPED_TRACE(crash_after);
    append_dated(2);
    const Offset end = log_->end();
    ASSERT_TRUE(log_->advance_start(end).ok());
    if (crash_after > 0) {
      ASSERT_TRUE(log_->roll_if_all_deleted().ok());
    }
    if (crash_after > 1) flush();
    if (crash_after > 2) remove_deleted(9);
    log_.reset();
    disk_.crash(*random);
    open({.clean = false, .recovery_point = end, .local_start = end});
    EXPECT_EQ(log_->local_start(), end);
    EXPECT_EQ(log_->end(), end);
  }
}

TEST_F(LogRetention, AnActiveSegmentThatCanStillBeReadIsNotRolled) {
  append_dated(1);
  ASSERT_TRUE(log_->advance_start(Offset{1}).ok());
  ASSERT_TRUE(log_->roll_if_all_deleted().ok());
  EXPECT_EQ(last_segment(), 0);
}

TEST_F(LogRetention, AFileThatWasSetAsideStaysForItsTimeAndThenGoesAFewAtOnce) {
  options_.delete_delay = seconds(60);
  append_dated(5);
  ASSERT_TRUE(log_->advance_start(Offset{6}).ok());
  EXPECT_EQ(count(kDeletedSuffix), 3u);
  const Instant now{};
  EXPECT_EQ(remove_deleted(9, now), 0u);
  EXPECT_EQ(remove_deleted(9, now + seconds(59)), 0u);
  const auto taken = log_->take_deleted(2, now + seconds(60));
  ASSERT_TRUE(taken.ok()) << taken.status();
  EXPECT_EQ(taken->size(), 2u);
  EXPECT_EQ(count(kDeletedSuffix), 3u) << "whoever took them removes them, without the log's lock";
  for (const DeletedFile& file : *taken) EXPECT_TRUE(file.remove().ok());
  EXPECT_EQ(count(kDeletedSuffix), 1u);
  EXPECT_EQ(remove_deleted(2, now + seconds(60)), 1u);
  EXPECT_EQ(count(kDeletedSuffix), 0u);
}

// ---- When a segment is old enough for the next one ----

class LogAge : public Logs {
 protected:
  LogAge() {
    options_.segment_bytes = 1 << 20;
    options_.segment_age = seconds(100);
    log_->set_options(options_);
  }
  // Where the segment begins that holds it.
  Offset append_at(int64_t timestamp, int64_t now) {
    EXPECT_TRUE(log_->append_as_leader(record_at(timestamp, "v"), LeaderEpoch{0}, wall(now)).ok());
    flush();
    return log_->active_segment_base();
  }
};

TEST_F(LogAge, SegmentsRollByTheTimeThatTheirRecordsSpan) {
  EXPECT_EQ(append_at(1000, 1000), Offset{0});
  EXPECT_EQ(append_at(101'000, 101'000), Offset{0});
  EXPECT_EQ(append_at(101'001, 101'001), Offset{2});
}

TEST_F(LogAge, OldRecordsThatAreCopiedInBeginNoSegmentEach) {
  for (int i = 0; i < 5; ++i) EXPECT_EQ(append_at(1000 + i, 1'000'000'000), Offset{0});
}

TEST_F(LogAge, RecordsWithoutTimestampsRollByTheClock) {
  EXPECT_EQ(append_at(-1, 5000), Offset{0});
  EXPECT_EQ(append_at(-1, 105'000), Offset{0});
  EXPECT_EQ(append_at(-1, 105'001), Offset{2});
  EXPECT_EQ(append_at(-1, 205'001), Offset{2}) << "counted anew";
}

TEST_F(LogAge, ASegmentThatGetsNoMoreRecordsIsClosedByTheClock) {
  append_at(1000, 5000);
  ASSERT_TRUE(log_->roll_if_old(wall(105'000)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{0});
  ASSERT_TRUE(log_->roll_if_old(wall(105'001)).ok());
  EXPECT_EQ(log_->active_segment_base(), Offset{1});
}

TEST_F(LogAge, JitterRollsASegmentSoonerAndNeverLater) {
  options_.segment_jitter = seconds(50);
  std::set<int64_t> different;
  for (int i = 0; i < 20; ++i) {
    log_.reset();
    auto opened = Log::open(disk_, "/data/j-" + std::to_string(i), options_, {});
    ASSERT_TRUE(opened.ok());
    log_ = *std::move(opened);
    int64_t age = 0;
    while (append_at(1000 + age * 1000, 1000) == Offset{0}) ++age;
    EXPECT_GT(age, 49);
    EXPECT_LE(age, 101);
    different.insert(age);
  }
  EXPECT_GT(different.size(), 10u);
}

}  // namespace
}  // namespace barnabas::storage
