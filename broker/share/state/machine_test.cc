#include "broker/share/state/machine.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include <set>

#include "broker/share/state/encoding.h"
#include "broker/share/state/records.h"
#include "common/sim/probes.h"

namespace barnabas::share {
namespace {

using kafka::ErrorCode;
using Kind = Command::Kind;
using Stage = Progress::Stage;
using Log = std::vector<coordinator::LogRecord>;

const Key kKey{{Uuid({0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7}), PartitionIndex{3}}, "g"};
constexpr Progress kComplete{.stage = Stage::kComplete};

// Keeps the last record of each key below `end`, as compaction does.
Log compacted(const Log& log, size_t end) {
  std::map<std::string, size_t> last;
  for (size_t i = 0; i < end; ++i) last[log[i].key] = i;
  Log out;
  for (size_t i = 0; i < log.size(); ++i) {
    if (i >= end || last[log[i].key] == i) out.push_back(log[i]);
  }
  return out;
}

class ShareCoordinatorTest : public ::testing::Test {
 protected:
  ShareCoordinatorTest() { reload(); }

  void reload() {
    machine.emplace(MachineOptions{2, [this](auto&) { return topic_exists; }}, *random);
    for (const auto& record : log) ASSERT_TRUE(machine->replay(record.key, record.value).ok());
    Machine::Effects effects;
    machine->loaded(now, effects);
  }
  void commit(Machine::Effects& effects) {
    for (const coordinator::Append& append : std::exchange(effects.appends, {})) {
      log.insert(log.end(), append.records.begin(), append.records.end());
      machine->committed(append.id, now, effects);
    }
  }
  Result run(Command command) {
    Machine::Effects effects;
    machine->handle(1, std::move(command), now, effects);
    EXPECT_TRUE(effects.appends.empty() || effects.answers.empty());
    commit(effects);
    return effects.answers.at(0).result;
  }
  ErrorCode initialize(int64_t start = -1, int32_t epoch = -1, const Key& key = kKey) {
    Command command(Kind::kInitialize, key);
    command.start = start;
    command.state_epoch = epoch;
    return run(command).error;
  }
  Result read(int32_t leader_epoch, std::vector<EpochBoundary> boundaries = {}) {
    Command command(Kind::kRead, kKey);
    command.boundaries = std::move(boundaries);
    command.leader_epoch = leader_epoch;
    return run(command);
  }
  static Command change(const Result& by, int64_t start, std::vector<StateBatch> batches = {}) {
    Command command(Kind::kWrite, kKey);
    command.leader_epoch = by.leader_epoch;
    command.state_epoch = by.state_epoch;
    command.start = start;
    command.batches = std::move(batches);
    return command;
  }
  Result summary() { return run(Command(Kind::kSummarize, kKey)); }

  const std::unique_ptr<Random> random = seeded_random(1);
  coordinator::Now now{Instant(), WallTime(std::chrono::milliseconds(1000))};
  bool topic_exists = true;
  Log log;
  std::optional<Machine> machine;
};

TEST_F(ShareCoordinatorTest, InitializeLeavesExistingStateAlone) {
  EXPECT_EQ(read(1).error, ErrorCode::kGroupIdNotFound);
  ASSERT_EQ(initialize(), ErrorCode::kNone);
  const Result leader = read(1);
  EXPECT_EQ(leader.start, -1);
  ASSERT_EQ(run(change(leader, 40)).error, ErrorCode::kNone);
  ASSERT_EQ(initialize(), ErrorCode::kNone);
  EXPECT_EQ(run(change(leader, 30)).error, ErrorCode::kNone);
  EXPECT_EQ(summary().start, 40);
}

TEST_F(ShareCoordinatorTest, ReadFencesEarlierLeadersAcrossAReload) {
  initialize(0);
  const Result old = read(1);
  read(2);
  reload();
  EXPECT_EQ(read(1).error, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(run(change(old, 5)).error, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(summary().start, 0);
  const Planted bug("share: a deposed leader may write");
  EXPECT_EQ(run(change(old, 5)).error, ErrorCode::kNone);
}

TEST_F(ShareCoordinatorTest, ResetAndDeletionFenceDelayedWrites) {
  initialize(0);
  const Result before_reset = read(1);
  run(change(before_reset, 50));
  ASSERT_EQ(initialize(10, before_reset.state_epoch + 1), ErrorCode::kNone);
  EXPECT_EQ(initialize(10, before_reset.state_epoch + 1), ErrorCode::kFencedStateEpoch);
  const Result before_deletion = read(1);
  EXPECT_EQ(before_deletion.start, 10);
  EXPECT_EQ(run(change(before_reset, 60)).error, ErrorCode::kFencedStateEpoch);

  ASSERT_EQ(run(Command(Kind::kDelete, kKey)).error, ErrorCode::kNone);
  reload();
  EXPECT_EQ(summary().state_epoch, -1);
  initialize();
  read(1);
  EXPECT_EQ(run(change(before_reset, 60)).error, ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(run(change(before_deletion, 60)).error, ErrorCode::kFencedStateEpoch);
}

TEST_F(ShareCoordinatorTest, FailedAppendFailsItsResultsAndReloads) {
  initialize(0);
  Machine::Effects effects;
  machine->handle(1, change(read(1), 5), now, effects);
  machine->handle(2, Command(Kind::kSummarize, kKey), now, effects);
  ASSERT_TRUE(effects.answers.empty());
  machine->append_failed(effects.appends.at(0).id, ErrorCode::kRequestTimedOut, effects);
  EXPECT_TRUE(effects.reload);
  ASSERT_EQ(effects.answers.size(), 2u);
  for (const auto& answer : effects.answers) EXPECT_NE(answer.result.error, ErrorCode::kNone);
}

TEST_F(ShareCoordinatorTest, SummarizesRetriesAndBlockedDeadLetters) {
  initialize(0);
  Command command = change(read(1), 0,
                           {{0, 2, {.stage = Stage::kArchiving, .delivery_count = 1}},
                            {2, 5, {.delivery_count = 1, .retry_at_ms = 2000}},
                            {5, 6, {.delivery_count = 1, .retry_at_ms = 900}},
                            {10, 20, kComplete}});
  command.dead_letter_error = "blocked";
  run(command);
  reload();
  EXPECT_EQ(summary().complete, 10);
  EXPECT_EQ(summary().status, (kafka::ShareStatus{3, 2, "blocked"}));
}

TEST_F(ShareCoordinatorTest, ForgetsAHeldKeyThatTheLeaderNoLongerReports) {
  initialize(0);
  Command command = change(read(1), 0);
  command.held = {3, 9000};
  run(command);
  EXPECT_EQ(summary().status.held, command.held);
  now.steady += 2 * Machine::kHeldKeyLifetime;
  EXPECT_EQ(summary().status.held, kafka::HeldKey{});
}

TEST_F(ShareCoordinatorTest, RefusesInvalidCommandsAndTooManyStates) {
  EXPECT_EQ(initialize(-2), ErrorCode::kInvalidRequest);
  EXPECT_EQ(initialize(INT64_MAX), ErrorCode::kInvalidRequest);
  EXPECT_EQ(initialize(0, -1, {kKey.partition, ""}), ErrorCode::kInvalidRequest);
  EXPECT_TRUE(log.empty());
  EXPECT_EQ(initialize(0, -1, {kKey.partition, "a"}), ErrorCode::kNone);
  EXPECT_EQ(initialize(0, -1, {kKey.partition, "b"}), ErrorCode::kNone);
  EXPECT_EQ(initialize(), ErrorCode::kPolicyViolation);
}

TEST_F(ShareCoordinatorTest, DeletedTopicLeavesOnlyTombstones) {
  initialize(0);
  topic_exists = false;
  Machine::Effects effects;
  machine->topics_changed({kKey.partition.topic}, false, now, effects);
  commit(effects);
  for (const auto& record : compacted(log, log.size())) EXPECT_FALSE(record.value.has_value());
  EXPECT_EQ(initialize(), ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(ShareCoordinatorTest, ADeletionChecksNoOtherTopic) {
  for (const int topics : {10, 100}) {
    int checks = 0;
    machine.emplace(MachineOptions{101, [&checks](auto&) { return ++checks > 0; }}, *random);
    Machine::Effects effects;
    machine->loaded(now, effects);
    ASSERT_EQ(initialize(), ErrorCode::kNone);
    for (int i = 0; i < topics; ++i) {
      ASSERT_EQ(initialize(0, -1, {{Uuid::make(*random), PartitionIndex{0}}, "g"}),
                ErrorCode::kNone);
    }
    checks = 0;
    machine->topics_changed({kKey.partition.topic}, true, now, effects);
    EXPECT_EQ(checks, 1);
    EXPECT_TRUE(effects.appends.empty()) << "a topic in the trash keeps its states";
  }
}

TEST_F(ShareCoordinatorTest, AReconciliationChecksEachTopicOnce) {
  for (const int32_t states : {10, 100}) {
    int checks = 0;
    machine.emplace(MachineOptions{100, [&checks](auto&) { return ++checks > 0; }}, *random);
    Machine::Effects effects;
    machine->loaded(now, effects);
    for (int32_t i = 0; i < states; ++i) {
      ASSERT_EQ(initialize(0, -1, {{kKey.partition.topic, PartitionIndex{i}}, "g"}),
                ErrorCode::kNone);
    }
    checks = 0;
    machine->reconcile_topics(now, effects);
    EXPECT_EQ(checks, 1);
    EXPECT_TRUE(effects.appends.empty());
  }
}

TEST_F(ShareCoordinatorTest, CompactionAtAnyPointLosesNothing) {
  initialize(0);
  const Result leader = read(1);
  StoredState expected;
  size_t updates = 0;
  for (int step = 0; step < 600; ++step) {
    const int64_t start = expected.start() + (random->chance(10) ? 1 : 0);
    const int64_t first = start + static_cast<int64_t>(random->below(300));
    Progress progress{.delivery_count = static_cast<int16_t>(1 + random->below(4)),
                      .retry_at_ms = static_cast<int64_t>(random->below(3))};
    if (random->chance(20)) progress = {Stage::kArchiving, 2, 0, Cause::kExhausted};
    if (random->chance(20)) progress = kComplete;
    const std::vector<StateBatch> batches = {{first, first + 2, progress}};
    ASSERT_EQ(run(change(leader, start, batches)).error, ErrorCode::kNone);
    expected.merge(start, batches);
    updates += log.back().key[1] == 1 ? 1 : 0;
    if (!random->chance(15)) continue;
    log = compacted(log, random->below(log.size() + 1));
    reload();
    const Result loaded = read(1);
    ASSERT_EQ(loaded.start, expected.start()) << step;
    ASSERT_EQ(loaded.batches, expected.batches()) << step;
  }
  EXPECT_GT(updates, 400u) << "a large state is not written whole each time";
  EXPECT_LE(compacted(log, log.size()).size(), 2u);
}

TEST(ShareRecords, HaveKafkasLayout) {
  const StateRecord record{RecordType::kUpdate, kKey,
                           RecordValue{.snapshot_epoch = 1,
                                       .leader_epoch = 2,
                                       .start = 3,
                                       .batches = {{4, 6, {.delivery_count = 7}}}}};
  const coordinator::LogRecord bytes = encode_record(record);
  EXPECT_EQ(absl::BytesToHexString(bytes.key),
            "00010001670000000000000000000000000000000700000003");
  EXPECT_EQ(absl::BytesToHexString(*bytes.value),
            "000000000001000000020000000000000003"
            "02000000000000000400000000000000050000070000");
  EXPECT_EQ(decode_record(bytes.key, bytes.value).value(), record);
}

TEST(ShareRecords, DamagedRecordsAreRefusedOrLoadSafely) {
  const auto random = seeded_random(2);
  const coordinator::LogRecord sound = encode_record(
      {RecordType::kSnapshot, kKey,
       RecordValue{.start = 3,
                   .batches = {{4, 6, {Stage::kAvailable, 1, 99}}, {8, 9, kComplete}}}});
  for (size_t size = 0; size < sound.value->size(); ++size) {
    EXPECT_FALSE(decode_record(sound.key, sound.value->substr(0, size)).ok()) << size;
  }
  std::set<bool> outcomes;
  for (int i = 0; i < 3000; ++i) {
    std::string value = *sound.value;
    value[random->below(value.size())] = static_cast<char>(random->next());
    outcomes.insert(Machine({}, *random).replay(sound.key, value).ok());
  }
  EXPECT_EQ(outcomes.size(), 2u);
}

TEST_F(ShareCoordinatorTest, ANewLeaderDropsTheStateOfOffsetsThatLaterEpochsWrote) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    const auto dice = seeded_random(seed);
    log.clear();
    reload();
    ASSERT_EQ(initialize(0), ErrorCode::kNone);
    const Result old = read(3);
    const auto start = static_cast<int64_t>(dice->below(20));
    const auto cut = static_cast<int64_t>(dice->below(60));
    std::vector<StateBatch> kept;
    for (int64_t first = start + 1; first < 50; first += 4) {
      ASSERT_EQ(run(change(old, start, {{first, first + 2, kComplete}})).error, ErrorCode::kNone);
      if (first < cut) kept.push_back({first, std::min(first + 2, cut), kComplete});
    }
    // Epoch 3 ends at `cut`. The log has grown since, in epochs 4 to 7.
    const int32_t known = dice->chance(50) ? 2 : 4;
    const std::vector<EpochBoundary> boundaries = {{6, 900}, {known, cut}};
    EXPECT_EQ(read(8, boundaries).batches, kept);
    EXPECT_EQ(run(change(old, 55)).error, ErrorCode::kFencedLeaderEpoch);
    log = compacted(log, dice->below(log.size() + 1));
    reload();
    const Result current = read(8, boundaries);
    EXPECT_EQ(current.start, std::min(start, cut));
    EXPECT_EQ(current.batches, kept);
    // Its own progress survives a repeated read and a clean election.
    ASSERT_EQ(run(change(current, 950)).error, ErrorCode::kNone);
    EXPECT_EQ(read(8, boundaries).start, 950);
    EXPECT_EQ(read(9, {{8, 950}, {6, 900}, {known, cut}}).start, 950);
  }
}

TEST(EpochBoundaries, RoundTripAndAreValidated) {
  const auto decodes = [](const std::string& bytes) {
    std::vector<EpochBoundary> read;
    return decode_boundaries(bytes, read) && encode_boundaries(read) == bytes;
  };
  const std::string bytes = encode_boundaries({{7, 90}, {0, 0}});
  for (size_t size = 0; size <= bytes.size(); ++size) {
    EXPECT_EQ(decodes(bytes.substr(0, size)), size % 12 == 0) << size;
  }
  EXPECT_FALSE(decodes(encode_boundaries({{1, 5}, {2, 4}})));
  EXPECT_FALSE(decodes(encode_boundaries({{2, 4}, {1, 5}})));
  EXPECT_FALSE(decodes(encode_boundaries({{2, -1}})));
}

}  // namespace
}  // namespace barnabas::share
