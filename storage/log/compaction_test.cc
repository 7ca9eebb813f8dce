// Random histories of a log that is compacted now and then, and of a follower that copies it, with
// crashes in the middle; against a twin that is a plain list of records.

#include "storage/log/compaction.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/random.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

constexpr char kLeader[] = "/data/t-0";
constexpr char kFollower[] = "/data/t-1";
constexpr int64_t kTombstonesKept = 1000;

struct Written {
  std::string key;
  std::optional<std::string> value;
  int64_t timestamp;
  friend bool operator==(const Written&, const Written&) = default;
};
using Records = std::map<int64_t, Written>;

struct Contents {
  Records records;
  std::map<int64_t, int32_t> last_sequences;  // by producer
};

// Everything in the log; checks on the way that its batches follow each other.
Contents contents_of(const Log& log) {
  Contents out;
  Offset at = log.local_start();
  while (at < log.end()) {
    const auto bytes = log.read(at, 500, log.end(), true);
    EXPECT_TRUE(bytes.ok()) << bytes.status();
    if (!bytes.ok() || bytes->empty()) break;
    kafka::BatchStream batches(bytes->view());
    while (const auto batch = batches.next()) {
      EXPECT_EQ(batch->base_offset(), at);
      at = batch->next_offset();
      if (batch->has_producer()) {
        out.last_sequences[batch->producer_id().value()] = batch->last_sequence();
      }
      std::string plain(batch->payload());
      if (batch->compressed()) plain = *kafka::decompress(batch->codec(), batch->payload());
      kafka::RecordReader records(*batch, plain);
      while (const auto record = records.next()) {
        std::optional<std::string> value;
        if (record->value.has_value()) value = std::string(*record->value);
        out.records[record->offset.value()] = {std::string(record->key.value_or("")), value,
                                               record->timestamp};
      }
      EXPECT_TRUE(records.status().ok()) << records.status();
    }
  }
  return out;
}

// Below `to` no key has two records.
void expect_one_each(const Log& log, Offset to) {
  std::map<std::string, int64_t> seen;
  for (const auto& [offset, record] : contents_of(log).records) {
    if (offset >= to.value()) break;
    EXPECT_TRUE(seen.emplace(record.key, offset).second)
        << record.key << " at " << seen[record.key] << " and " << offset;
  }
}

// Takes steps of `bytes` until the pass ends, and cancels it after `steps`.
absl::StatusOr<CompactionResult> compact(Log& log, CompactionJob job, uint64_t bytes = UINT64_MAX,
                                         uint64_t steps = UINT64_MAX) {
  Compactor pass(std::move(job));
  const auto replace = [&](const ClosedSegment& old) {
    return log.compaction().replace_segment(pass.plan(), old);
  };
  const auto deleted_below = [&] { return log.compaction().deleted_below(pass.plan()); };
  for (; steps > 0; --steps) {
    const auto stepped = pass.step(bytes, replace, deleted_below);
    if (!stepped.ok()) return stepped.status();
    if (stepped->has_value()) return **stepped;
  }
  pass.cancel();
  return CompactionResult{};
}

class History {
 public:
  explicit History(uint64_t seed) : random_(seeded_random(seed)) {
    EXPECT_TRUE(disk_.make_directories("/data").ok());
    EXPECT_TRUE(disk_.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    options_.segment_bytes = static_cast<int64_t>(400 + random_->below(2000));
    options_.index_interval_bytes = static_cast<int32_t>(random_->below(300));
    leader_ = open(kLeader, Offset{0});
    follower_ = open(kFollower, Offset{0});
  }

  void step() {
    now_ += static_cast<int64_t>(random_->below(200));
    // A replica that is away for longer than tombstones are kept may miss one, as in Kafka.
    if (now_ - caught_up_at_ > kTombstonesKept / 2) catch_up();
    switch (random_->below(10)) {
      case 0:
        return run_compaction(*leader_);
      case 1:
        return run_compaction(*follower_);
      case 2:
        return crash();
      case 3:
      case 4:
        return random_->chance(5) ? copy_again() : follow();
      default:
        return append();
    }
  }

  void finish() {
    catch_up();
    for (Log* log : {leader_.get(), follower_.get()}) check(*log);
  }

 private:
  std::unique_ptr<Log> open(const char* directory, Offset durable) {
    auto log = Log::open(disk_, directory, options_,
                         {.clean = false, .recovery_point = durable, .local_start = std::nullopt});
    EXPECT_TRUE(log.ok()) << log.status();
    return *std::move(log);
  }

  void flush(Log& log) {
    const auto work = log.begin_flush(0);
    if (work.has_value()) log.complete_flush(work->ticket, disk_.sync_and_wait(work->set));
  }

  void append() {
    kafka::BatchOptions outline;
    outline.codec = static_cast<kafka::Codec>(random_->below(kafka::kCodecCount));
    if (random_->chance(30)) {
      const auto producer = static_cast<int64_t>(random_->below(3));
      outline.producer_id = ProducerId{producer};
      outline.producer_epoch = ProducerEpoch{0};
      outline.base_sequence = sequences_[producer];
    }
    kafka::BatchBuilder batch(outline);
    const int count = 1 + static_cast<int>(random_->below(4));
    const int64_t first = leader_->end().value();
    for (int i = 0; i < count; ++i) {
      Written record{"key-" + std::to_string(random_->below(12)), std::nullopt, now_};
      if (!random_->chance(20)) record.value = std::string(random_->below(60), 'v') + record.key;
      batch.append(now_, record.key, record.value);
      written_[first + i] = record;
    }
    if (outline.producer_id != kNoProducerId) {
      sequences_[outline.producer_id.value()] += count;
      producer_ends_[outline.producer_id.value()] = Offset{first + count - 1};
    }
    if (random_->chance(10)) ++epoch_;
    ASSERT_TRUE(leader_->append_as_leader(batch.finish(), LeaderEpoch{epoch_}, wall(now_)).ok());
    flush(*leader_);
  }

  void follow() {
    const Offset from = follower_->end();
    const auto bytes = leader_->read(from, random_->below(1000), leader_->end(), true);
    ASSERT_TRUE(bytes.ok()) << bytes.status();
    const auto appended = follower_->append_as_follower(bytes->view(), wall(now_));
    ASSERT_TRUE(appended.ok()) << appended.status();
    ASSERT_TRUE(from == leader_->end() || appended->next > from);
    flush(*follower_);
    EXPECT_EQ(follower_->last_epoch(), leader_->epoch_before(follower_->end()));
  }

  void catch_up() {
    while (follower_->end() < leader_->end() && !testing::Test::HasFailure()) follow();
    caught_up_at_ = now_;
  }

  // The leader may have compacted less.
  void copy_again() {
    ASSERT_TRUE(follower_->restart_at(Offset{0}).ok());
    catch_up();
  }

  CompactionRules draw_rules() {
    return {.dirty_share = 0,
            .tombstone_keep_ms = kTombstonesKept,
            .merged_bytes_max = random_->below(4000)};
  }

  void run_compaction(Log& log) {
    const CompactionRules rules = draw_rules();
    const auto plan = log.compaction().plan(rules, log.durable_end(), wall(now_));
    ASSERT_TRUE(plan.ok()) << plan.status();
    if (!plan->has_value()) return;
    const uint64_t stop_after = random_->chance(20) ? random_->below(20) : UINT64_MAX;
    const size_t keys_bytes = 1 + random_->below(600);
    const auto result = compact(log, {disk_, **plan, rules, wall(now_), keys_bytes, producer_ends_},
                                /*bytes=*/200, stop_after);
    const std::vector<std::string> names = disk_.list(log.directory()).value();
    for (const std::string& name : names) {
      EXPECT_FALSE(name.ends_with(kCleanedSuffix)) << name;
    }
    ASSERT_TRUE(result.ok()) << result.status();
    if (result->compacted_to != kNoOffset) {
      // How long tombstones are kept takes a few bytes of their batch.
      EXPECT_LE(result->bytes_after, result->bytes_before + result->bytes_before / 10 + 20);
      EXPECT_GT(result->compacted_to, (*plan)->compacted_to);
      EXPECT_TRUE(log.compaction().compacted(**plan, result->compacted_to).ok());
      EXPECT_EQ(log.compaction().compacted_to(), result->compacted_to);
    }
    check(log);
  }

  // What is there was written, and the last record of each key is there, unless the log ends before
  // it: a follower that is behind may be given neither that record nor those that it has replaced.
  void check(const Log& log) {
    expect_one_each(log, log.compaction().compacted_to());
    const Contents found = contents_of(log);
    std::map<std::string, int64_t> last;
    for (const auto& [offset, record] : written_) last[record.key] = offset;
    std::erase_if(last, [&](const auto& entry) { return entry.second >= log.end().value(); });
    for (const auto& [offset, record] : found.records) {
      ASSERT_TRUE(written_.contains(offset)) << offset;
      EXPECT_EQ(record, written_[offset]) << offset;
    }
    for (const auto& [key, offset] : last) {
      const Written& record = written_[offset];
      const bool may_be_gone =
          !record.value.has_value() && record.timestamp < now_ - kTombstonesKept;
      if (found.records.contains(offset)) continue;
      EXPECT_TRUE(may_be_gone) << key << " at " << offset << " is missing";
      // Gone for good: nothing that it had replaced is back.
      for (const auto& [other, left] : found.records) EXPECT_NE(left.key, key) << other;
    }
    if (log.end() == leader_->end()) {
      for (const auto& [producer, next] : sequences_) {
        const auto known = found.last_sequences.find(producer);
        ASSERT_TRUE(known != found.last_sequences.end()) << "producer " << producer;
        EXPECT_EQ(known->second, next - 1) << "producer " << producer;
      }
    }
  }

  // The power goes off, perhaps between the files that one compaction has put in place.
  void crash() {
    if (random_->chance(50)) {
      Log& log = random_->chance(50) ? *leader_ : *follower_;
      const CompactionRules rules = draw_rules();
      const auto plan = log.compaction().plan(rules, log.durable_end(), wall(now_));
      ASSERT_TRUE(plan.ok()) << plan.status();
      if (plan->has_value()) {
        disk_.power_off_after(1 + random_->below(40));
        const auto result =
            compact(log, {disk_, **plan, rules, wall(now_), size_t{1} << 20, producer_ends_});
        if (result.ok()) log.compaction().compacted(**plan, result->compacted_to).IgnoreError();
      }
    }
    const Offset leader = leader_->durable_end();
    const Offset follower = follower_->durable_end();
    disk_.crash(*random_);
    leader_ = open(kLeader, leader);
    follower_ = open(kFollower, follower);
    ASSERT_EQ(leader_->end(), leader);
    ASSERT_EQ(follower_->end(), follower);
    check(*leader_);
    check(*follower_);
  }

  std::unique_ptr<Random> random_;
  MemoryDisk disk_;
  LogOptions options_;
  std::unique_ptr<Log> leader_;
  std::unique_ptr<Log> follower_;
  Records written_;
  std::map<int64_t, int32_t> sequences_;
  absl::flat_hash_map<int64_t, Offset> producer_ends_;
  int32_t epoch_ = 0;
  int64_t now_ = 10'000;
  int64_t caught_up_at_ = now_;
};

TEST(Compaction, TheLastRecordOfEachKeyStaysWhateverHappens) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    for (int i = 0; i < 150 && !testing::Test::HasFailure(); ++i) history.step();
    if (!testing::Test::HasFailure()) history.finish();
    if (testing::Test::HasFailure()) return;
  }
}

class CompactedLogs : public Logs {
 protected:
  void put(const std::string& key, std::optional<std::string> value, int64_t timestamp = 1000) {
    kafka::BatchBuilder batch;
    batch.append(timestamp, key, value);
    ASSERT_TRUE(log_->append_as_leader(batch.finish(), LeaderEpoch{0}, wall(1000)).ok());
    flush();
  }
  absl::StatusOr<CompactionResult> compact_all(const CompactionPlan& plan, int64_t now = 1000) {
    return compact(*log_, {disk_, plan, rules_, wall(now)});
  }
  // One more record of the same key, in a new segment, and a pass.
  absl::Status put_and_compact() {
    put("k", std::string(900, 'v'));
    return run_pass();
  }
  absl::Status run_pass() {
    const auto plan = log_->compaction().plan(rules_, log_->end(), wall(1000)).value();
    return plan.has_value() ? compact_all(*plan).status() : absl::OkStatus();
  }
  int64_t count_files(std::string_view suffix) {
    return std::ranges::count_if(names(), [&](const auto& name) { return name.ends_with(suffix); });
  }

  CompactionRules rules_;
};

TEST_F(CompactedLogs, EmptiedSegmentsAreMerged) {
  for (const bool only_emptied : {false, true}) {
    rules_ = {.merged_bytes_max = 1000, .merge_only_emptied = only_emptied};
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(put_and_compact().ok());
    remove_deleted(1000);
    EXPECT_LE(count_files(kLogSuffix), 4);
    EXPECT_LE(names().size(), 20U);
    EXPECT_EQ(contents_of(*log_).records.size(), 2U);
  }
}

TEST_F(CompactedLogs, RecordsThatRetentionDeletesKeepTheirOwnSegments) {
  rules_ = {.merged_bytes_max = 100'000, .merge_only_emptied = true};
  for (int i = 0; i < 5; ++i) put(std::to_string(i), std::string(900, 'v'));
  ASSERT_TRUE(run_pass().ok());
  EXPECT_EQ(count_files(kLogSuffix), 5);
  rules_.merge_only_emptied = false;
  ASSERT_TRUE(run_pass().ok());
  EXPECT_EQ(count_files(kLogSuffix), 2);
}

TEST_F(CompactedLogs, APowerCutAtAnyStepOfAMergeLosesNothing) {
  rules_.merged_bytes_max = 100'000;
  for (int i = 0; i < 5; ++i) put(std::to_string(i), std::string(900, 'v'));
  const Records written = contents_of(*log_).records;
  const MemoryDisk::Image before = disk_.image();
  const auto random = seeded_random(1);
  bool completed = false;
  for (uint64_t round = 0; !completed; ++round) {
    SCOPED_TRACE(round);
    log_.reset();
    disk_.restore(before);
    ASSERT_NO_FATAL_FAILURE(open({.recovery_point = Offset{5}}));
    disk_.power_off_after(1 + round / 8);
    completed = run_pass().ok();
    disk_.crash(*random);
    ASSERT_NO_FATAL_FAILURE(open({.recovery_point = Offset{round % 2 == 0 ? 5 : 0}}));
    ASSERT_EQ(contents_of(*log_).records, written);
    const int64_t segments = count_files(kLogSuffix);
    ASSERT_TRUE(segments == 2 || segments == 5) << segments;
  }
}

TEST_F(CompactedLogs, ASpentSegmentIsDeletedOnAFullDisk) {
  put("k", std::string(900, 'v'));
  disk_.set_capacity(0);
  ASSERT_TRUE(log_->advance_start(log_->end()).ok());
  ASSERT_TRUE(log_->roll_if_all_deleted().ok());
  flush();
  EXPECT_EQ(remove_deleted(10), 1U);
  disk_.set_capacity(1 << 20);
  put("k", "v");
  EXPECT_EQ(contents_of(*log_).records.size(), 1U);
}

TEST_F(CompactedLogs, ATrimFreesTheSegmentBeforeOneThatATruncationHasEmptied) {
  put("k", "v");
  ASSERT_TRUE(log_->roll_now().ok());
  put("k", "lost");
  flush();
  ASSERT_TRUE(log_->truncate(Offset{1}).ok());
  flush();
  ASSERT_TRUE(log_->advance_start(log_->end()).ok());
  ASSERT_TRUE(log_->roll_if_all_deleted().ok());
  flush();
  remove_deleted(10);
  EXPECT_EQ(log_->size_bytes(), 0U);
}

TEST_F(CompactedLogs, ItBeginsWhenItPaysAndEndsBelowWhatIsTooYoung) {
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'), 1000 + i);
  const auto plan = [&](const CompactionRules& rules, int64_t now = 2000) {
    return log_->compaction().plan(rules, log_->end(), wall(now)).value();
  };
  ASSERT_TRUE(plan({}).has_value());
  EXPECT_LT(plan({})->segments.back().end, log_->end());
  EXPECT_FALSE(plan({.lag_min_ms = 10'000}).has_value());
  const auto older = plan({.lag_min_ms = 980});
  ASSERT_TRUE(older.has_value());
  EXPECT_LT(older->segments.size(), plan({})->segments.size());
  EXPECT_FALSE(log_->compaction().plan({}, Offset{0}, wall(2000)).value().has_value());

  const auto done = compact_all(*plan({}));
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_TRUE(log_->compaction().compacted(*plan({}), done->compacted_to).ok());
  EXPECT_FALSE(plan({}).has_value());
  put("k", std::string(900, 'v'));
  put("k", std::string(900, 'v'));
  EXPECT_TRUE(plan({}).has_value());
  EXPECT_FALSE(plan({.dirty_share = 1}).has_value());
  EXPECT_TRUE(plan({.dirty_share = 1, .lag_max_ms = 100}).has_value());
}

TEST_F(CompactedLogs, ARecordWaitsNoLongerThanItIsToHoweverYoungItsNeighboursAre) {
  disk_.set_wall(wall(2000));
  put("k", std::string(100, 'v'), 1000);
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'), 1900);
  const auto overdue = [&](int64_t most) {
    const CompactionRules rules{.dirty_share = 2, .lag_max_ms = most};
    return log_->compaction().plan(rules, log_->end(), wall(2000)).value().has_value();
  };
  EXPECT_TRUE(overdue(999));
  EXPECT_FALSE(overdue(1000));
}

TEST_F(CompactedLogs, RecordsWithoutTimestampsWaitByTheirFilesAge) {
  disk_.set_wall(wall(2000));
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'), -1);
  EXPECT_FALSE(log_->compaction().plan({.lag_min_ms = 500}, log_->end(), wall(2100))->has_value());
  EXPECT_TRUE(log_->compaction().plan({.lag_min_ms = 500}, log_->end(), wall(2600))->has_value());
}

// Its file was written a moment ago.
TEST_F(CompactedLogs, AnEmptiedSegmentHoldsNoExpiredOneBack) {
  disk_.set_wall(wall(1000));
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'), 1000);
  put("k", "the last", 2000);
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i), std::string(100, 'v'), 2000);
  const auto plan = log_->compaction().plan({}, log_->end(), wall(3000)).value();
  disk_.set_wall(wall(3000));
  ASSERT_TRUE(compact_all(*plan).ok());
  ASSERT_EQ(contents_of(*log_).records.begin()->second.timestamp, 2000);
  const auto start = log_->retention_start({.keep_ms = 500}, log_->end(), wall(3001));
  ASSERT_TRUE(start.ok()) << start.status();
  EXPECT_GT(*start, Offset{40});
}

// By its own word it may be years old when it is written.
TEST_F(CompactedLogs, ATombstoneIsKeptFromTheFirstPassOn) {
  constexpr int64_t kDay = 24 * 3600'000;
  const auto deletes_after = [&](int64_t now) {
    for (int i = 0; i < 40; ++i) put("k" + std::to_string(i), std::string(100, 'v'), now);
    const auto plan = log_->compaction().plan({.dirty_share = 0}, log_->durable_end(), wall(now));
    const auto done = compact_all(**plan, now);
    EXPECT_TRUE(done.ok()) << done.status();
    EXPECT_TRUE(log_->compaction().compacted(**plan, done->compacted_to).ok());
    for (const auto& [offset, record] : contents_of(*log_).records) {
      if (record.key == "gone") return !record.value.has_value() && record.timestamp == 1000;
    }
    return false;
  };
  put("gone", "v");
  put("gone", std::nullopt);
  EXPECT_TRUE(deletes_after(10 * kDay));
  EXPECT_TRUE(deletes_after(10 * kDay + 15'000));
  EXPECT_FALSE(deletes_after(11 * kDay + 1));
}

TEST_F(CompactedLogs, NoCopyIsLeftOfASegmentThatStaysAsItIs) {
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i), std::string(100, 'v'));
  const auto plan = log_->compaction().plan({.dirty_share = 0}, log_->durable_end(), wall(1000));
  const auto done = compact_all(**plan);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_EQ(done->bytes_before, 0u);
  for (const std::string& name : names()) {
    EXPECT_EQ(name.find(".tmp"), std::string::npos) << name;
  }
}

TEST_F(CompactedLogs, APassThatRemovesNothingWritesNothing) {
  rules_ = {.dirty_share = 0, .merged_bytes_max = 1000};
  int keys = 0;
  for (const int segments : {10, 100}) {
    while (keys < segments) put(std::to_string(keys++), std::string(900, 'v'));
    const uint64_t changes = disk_.changes();
    const uint64_t syncs = disk_.syncs_completed();
    const uint64_t read = disk_.bytes_read();
    ASSERT_TRUE(run_pass().ok());
    EXPECT_EQ(disk_.changes(), changes);
    EXPECT_EQ(disk_.syncs_completed(), syncs + 1);
    EXPECT_LE(disk_.bytes_read() - read, 2 * log_->size_bytes());
  }
}

TEST_F(CompactedLogs, ALargeUnchangedSegmentIsNotCopiedToAbsorbSmallOnes) {
  rules_ = {.dirty_share = 0, .merged_bytes_max = 10 << 20};
  put("large", std::string(1 << 20, 'v'));
  for (int i = 0; i < 5; ++i) put(std::to_string(i), std::string(900, 'v'));
  const auto plan = log_->compaction().plan(rules_, log_->end(), wall(1000)).value();
  const auto done = compact_all(*plan);
  ASSERT_TRUE(done.ok()) << done.status();
  EXPECT_LT(done->bytes_after, 5000U);
  EXPECT_EQ(count_files(kLogSuffix), 3);
  for (int i = 0; i < 2; ++i) put("large", std::string(900, 'v'));
  ASSERT_TRUE(run_pass().ok());
  EXPECT_EQ(count_files(kLogSuffix), 2);
  EXPECT_LT(log_->size_bytes(), 10'000U);
}

TEST_F(CompactedLogs, ARepairBetweenTwoStepsKeepsItsCopyAndEndsThePass) {
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'));
  const Records written = contents_of(*log_).records;
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  const SegmentSnapshot first = log_->damage().segment_at(Offset{0}).value();
  for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
    const std::string bytes = read_file(disk_, file(0, suffix)).value();
    ASSERT_TRUE(write_file(disk_, file(0, suffix) + std::string(kTemporarySuffix), bytes).ok());
  }
  Compactor pass({disk_, *plan, rules_, wall(1000)});
  const auto replace = [&](const ClosedSegment& old) {
    return log_->compaction().replace_segment(*plan, old);
  };
  const auto deleted_below = [&] { return log_->compaction().deleted_below(*plan); };
  while (count_files(kCleanedSuffix) == 0) {
    ASSERT_FALSE(pass.step(1, replace, deleted_below).value().has_value());
  }
  ASSERT_TRUE(log_->damage().replace_segment(first, {}).value());
  EXPECT_EQ(pass.step(UINT64_MAX, replace, deleted_below).value()->compacted_to, kNoOffset);
  EXPECT_EQ(contents_of(*log_).records, written);
  EXPECT_EQ(count_files(kTemporarySuffix), 0);
}

// Retention runs just before or just after one of the pass's calls to the log, for each call.
TEST_F(CompactedLogs, APassContinuesAfterTheSegmentsThatRetentionDeletes) {
  for (int i = 0; i < 8; ++i) put(std::to_string(i % 3), std::string(900, 'v'));
  const MemoryDisk::Image before = disk_.image();
  const std::unique_ptr<Random> random = seeded_random(1);
  for (const uint64_t merged_bytes : {0, 3000}) {
    for (const int64_t start : {1, 5, 7}) {
      bool deleted = true;
      for (int moment = 0; deleted; ++moment) {
        SCOPED_TRACE(testing::Message() << merged_bytes << " " << start << " " << moment);
        log_.reset();
        disk_.restore(before);
        ASSERT_NO_FATAL_FAILURE(open({}));
        flush();
        rules_.merged_bytes_max = merged_bytes;
        const auto plan = log_->compaction().plan(rules_, log_->end(), wall(1000)).value();
        Compactor pass({disk_, *plan, rules_, wall(1000)});
        int calls = 0;
        deleted = false;
        const auto run_retention = [&] {
          if (calls++ != moment) return;
          deleted = true;
          // A merged segment is deleted only as a whole.
          Offset to{start};
          while (!disk_.open(file(to.value()), OpenMode::kRead).ok()) {
            to = advance(to, int64_t{1});
          }
          EXPECT_TRUE(log_->advance_start(to).ok());
          EXPECT_EQ(log_->compaction().deleted_below(*plan), to);
        };
        const auto replace = [&](const ClosedSegment& old) {
          run_retention();
          return log_->compaction().replace_segment(*plan, old);
        };
        const auto deleted_below = [&] {
          run_retention();
          const Offset below = log_->compaction().deleted_below(*plan);
          run_retention();
          return below;
        };
        std::optional<CompactionResult> result;
        while (!result.has_value()) {
          const auto stepped = pass.step(1, replace, deleted_below);
          ASSERT_TRUE(stepped.ok()) << stepped.status();
          result = *stepped;
        }
        EXPECT_EQ(result->compacted_to, Offset{7});
        EXPECT_EQ(count_files(kCleanedSuffix), 0);
        EXPECT_EQ(std::ranges::adjacent_find(result->without_aborts, std::greater_equal<>()),
                  result->without_aborts.end());
        // Offsets 4 to 6 are the last of their keys in the plan, and 7 is in the active segment.
        const int64_t first = std::max<int64_t>(log_->local_start().value(), 4);
        EXPECT_EQ(std::ssize(contents_of(*log_).records), 8 - first);
        disk_.crash(*random);
        ASSERT_NO_FATAL_FAILURE(open({}));
        expect_one_each(*log_, result->compacted_to);
      }
    }
  }
}

TEST_F(CompactedLogs, ATruncationVoidsAPassThoughRetentionDeletedItsSegments) {
  for (int i = 0; i < 8; ++i) put("k", std::string(900, 'v'));
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  ASSERT_TRUE(log_->advance_start(Offset{2}).ok());
  ASSERT_TRUE(log_->truncate(Offset{6}).ok());
  EXPECT_TRUE(absl::IsNotFound(compact_all(*plan).status()));
  EXPECT_EQ(contents_of(*log_).records.size(), 4U);
}

TEST_F(CompactedLogs, AMissingFileThatRetentionDidNotDeleteIsNotSkipped) {
  for (int i = 0; i < 8; ++i) put("k", std::string(900, 'v'));
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  ASSERT_TRUE(disk_.unlink(file(0)).ok());
  EXPECT_TRUE(absl::IsNotFound(compact_all(*plan).status()));
}

TEST_F(CompactedLogs, S17_APlanIsVoidOnceTheLogWasCut) {
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'));
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  ASSERT_TRUE(plan.has_value());
  ASSERT_TRUE(log_->truncate(Offset{38}).ok());
  const auto result = compact_all(*plan);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->compacted_to, kNoOffset);
  EXPECT_EQ(contents_of(*log_).records.size(), 38u);
}

TEST_F(CompactedLogs, S25_DamageIsFoundAndNotGivenANewChecksum) {
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i % 30), std::string(100, 'v'));
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  ASSERT_TRUE(plan.has_value());
  disk_.flip_bit(file(0), 100, 3);
  EXPECT_TRUE(absl::IsDataLoss(compact_all(*plan).status()));
}

TEST_F(CompactedLogs, UnreadableAndKeylessRecordsAreKept) {
  const std::string keyless = client_batch(1, "no key");
  kafka::BatchBuilder packed({.codec = kafka::Codec::kGzip});
  packed.append(1000, "k", "v");
  std::string unreadable = packed.finish();
  unreadable.replace(kafka::kBatchHeaderSize, std::string::npos, "these bytes are not gzip");
  store_big_endian<int32_t>(unreadable.data() + 8,
                            static_cast<int32_t>(unreadable.size() - kafka::kBatchPrefixSize));
  kafka::stamp_timestamps(unreadable.data(), unreadable.size(), kafka::TimestampType::kCreateTime,
                          1000);
  for (const std::string& batch : {keyless, unreadable}) {
    ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
  }
  for (int i = 0; i < 40; ++i) put("k", std::string(100, 'v'));
  const std::string before = read(0, 1000).substr(0, keyless.size() + unreadable.size());
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  ASSERT_TRUE(compact_all(*plan).ok());
  EXPECT_EQ(read(0, 1000).substr(0, before.size()), before);
}

TEST_F(CompactedLogs, WithoutSpaceTheLogIsAsItWas) {
  for (int i = 0; i < 40; ++i) put("k" + std::to_string(i % 20), std::string(100, 'v'));
  const auto plan = log_->compaction().plan({}, log_->end(), wall(1000)).value();
  const Records before = contents_of(*log_).records;
  disk_.set_capacity(1);
  EXPECT_TRUE(absl::IsResourceExhausted(compact_all(*plan).status()));
  disk_.set_capacity(UINT64_MAX);
  EXPECT_EQ(contents_of(*log_).records, before);
  EXPECT_TRUE(compact_all(*plan).ok());
}

// Ten segments with one key each, of which nine are compacted.
class CompactionMarks : public CompactedLogs {
 protected:
  CompactionMarks() {
    for (int i = 0; i < 10; ++i) put(std::to_string(i), std::string(900, 'v'));
  }

  void compact_and_flush() {
    const auto plan = log_->compaction().plan(rules_, log_->end(), wall(1000)).value();
    ASSERT_TRUE(plan.has_value());
    ASSERT_TRUE(log_->compaction().compacted(*plan, compact_all(*plan).value().compacted_to).ok());
    flush();
  }
  Offset progress_after_power_cut() {
    disk_.crash(*random_);
    open({});
    return log_->compaction().compacted_to();
  }
  std::vector<std::string> marks() {
    std::vector<std::string> found = names();
    std::erase_if(found, [](const auto& name) { return !name.starts_with(kCompactionMarkPrefix); });
    return found;
  }

  const std::unique_ptr<Random> random_ = seeded_random(1);
};

TEST_F(CompactionMarks, NoPassIsDueAfterARestart) {
  compact_and_flush();
  EXPECT_EQ(marks(), std::vector<std::string>{"compacted-to.9.1a2cc12c"});
  EXPECT_EQ(progress_after_power_cut(), Offset{9});
  EXPECT_FALSE(log_->compaction().plan({.dirty_share = 0}, log_->end(), wall(1000))->has_value());
}

TEST_F(CompactionMarks, ADamagedMarkIsRemoved) {
  compact_and_flush();
  const std::string path = std::string(kDirectory) + "/" + marks().at(0);
  std::string damaged = path;
  damaged[damaged.find(".9.") + 1] = '8';
  ASSERT_TRUE(disk_.rename(path, damaged).ok());
  open({});
  EXPECT_EQ(log_->compaction().compacted_to(), Offset{0});
  EXPECT_TRUE(marks().empty());
}

TEST_F(CompactionMarks, AMarkAboveARecoveredEndOrGapIsRemoved) {
  compact_and_flush();
  const MemoryDisk::Image before = disk_.image();
  for (const bool keep_gaps : {false, true}) {
    log_.reset();
    disk_.restore(before);
    disk_.flip_bit(file(4), 100, 3);
    ASSERT_NO_FATAL_FAILURE(open({.keep_gaps = keep_gaps}));
    EXPECT_EQ(log_->end(), Offset{keep_gaps ? 10 : 4});
    EXPECT_EQ(log_->compaction().compacted_to(), Offset{0});
    EXPECT_TRUE(marks().empty());
  }
}

TEST_F(CompactionMarks, ATruncationAboveTheMarkKeepsIt) {
  compact_and_flush();
  ASSERT_TRUE(log_->truncate(Offset{9}).ok());
  EXPECT_EQ(progress_after_power_cut(), Offset{9});
}

TEST_F(CompactionMarks, S98_DamageRevokesTheMark) {
  compact_and_flush();
  log_->damage().set_gaps(Offset{4}, {{{0, Offset{4}}, {900, Offset{5}}}});
  EXPECT_EQ(log_->compaction().compacted_to(), Offset{4});
  EXPECT_EQ(progress_after_power_cut(), Offset{0});
}

TEST_F(CompactionMarks, S98_NoPowerCutLeavesAMarkOverOtherRecords) {
  compact_and_flush();
  const MemoryDisk::Image before = disk_.image();
  for (const bool restarts : {false, true}) {
    bool completed = false;
    for (uint64_t round = 0; !completed; ++round) {
      SCOPED_TRACE(round);
      log_.reset();
      disk_.restore(before);
      ASSERT_NO_FATAL_FAILURE(open({}));
      disk_.power_off_after(1 + round / 4);
      completed = (restarts ? log_->restart_at(Offset{0}) : log_->truncate(Offset{3})).ok();
      while (completed && log_->end() < Offset{10}) {
        kafka::BatchBuilder batch;
        batch.append(1000, "same", "v");
        completed =
            log_->append_as_leader(batch.finish(), LeaderEpoch{0}, wall(1000)).ok() && flush();
      }
      const Offset progress = progress_after_power_cut();
      expect_one_each(*log_, progress);
    }
  }
}

}  // namespace
}  // namespace barnabas::storage
