// The promise about damage: with three replicas it loses nothing, and with one it costs only the
// damaged batches.

#include "tests/simulation/damage/damage.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <gtest/gtest.h>

#include <array>
#include <set>
#include <string>
#include <tuple>

#include "metadata/feature_levels.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/topic_catalog_file.h"
#include "storage/format/newer_formats.h"

namespace barnabas::simulation {
namespace {

using Batch = DamageTrial::StoredBatch;
using Kind = Damage::Kind;
using std::chrono::seconds;

class DamageTest : public testing::Test {
 protected:
  DamageTest() { FLAGS_minloglevel = google::GLOG_FATAL; }
};

class DamageMatrix : public DamageTest,
                     public testing::WithParamInterface<std::tuple<int, Ending>> {
 protected:
  DamageMatrix() : plan_(replicas()) { plan_.end(ending()); }
  static int replicas() { return std::get<0>(GetParam()); }
  static Ending ending() { return std::get<1>(GetParam()); }
  static void expect_kept(const Damage& damage) {
    EXPECT_EQ(trial_of(replicas(), ending(), damage), "") << damage.text();
  }

  DamageTrial plan_;  // every trial has the same files
};

TEST_P(DamageMatrix, EveryFileAndEveryKindOfDamage) {
  std::set<std::string> suffixes;
  for (const std::string& path : plan_.files()) {
    const std::string bytes = storage::read_file(plan_.disk(), path).value();
    suffixes.insert(path.substr(path.find_last_of("./") + 1));
    expect_kept({path, Kind::kMissing});
    const size_t used = bytes.find_last_not_of('\0') + 1;
    if (used == 0) continue;
    // Near the end are the last digit of a checkpoint and the last entry of an index.
    const uint64_t last = bytes.size() - (path.ends_with(".timeindex") ? 10 : 2);
    expect_kept({path, Kind::kBit, used < 4096 ? last : used / 3});
    expect_kept({path, Kind::kZeros, used / 2 / 512 * 512});
    expect_kept({path, Kind::kCut, path.ends_with("index") ? used / 48 * 24 : used / 2});
  }
  for (const char* suffix : {"log", "index", "timeindex", "txnindex", "snapshot", "crc", "copy",
                             "metadata", "properties", "topic-checkpoint"}) {
    EXPECT_TRUE(suffixes.contains(suffix)) << suffix;
  }
  EXPECT_EQ(suffixes.contains("journal"), ending() != Ending::kCleanStop);
}

TEST_P(DamageMatrix, HeaderFieldsOfBatches) {
  const auto& batches = plan_.batches();
  const auto first_recent = batches.lower_bound(plan_.recovery_point());
  for (const auto& at : {std::next(batches.begin(), 6), std::prev(first_recent), first_recent,
                         std::prev(batches.end(), 2), std::prev(batches.end())}) {
    const Batch& batch = at->second;
    // Base offset, length (twice), epoch, magic and last offset delta.
    for (const uint64_t field : {7U, 9U, 11U, 13U, 16U, 25U}) {
      expect_kept({batch.path, Kind::kBit, batch.position + field});
    }
  }
}

std::string matrix_name(const testing::TestParamInfo<std::tuple<int, Ending>>& test) {
  constexpr std::array kNames = {"CleanStop", "Kill", "PowerCut"};
  return absl::StrCat("Rf", std::get<0>(test.param),
                      kNames.at(static_cast<size_t>(std::get<1>(test.param))));
}

INSTANTIATE_TEST_SUITE_P(All, DamageMatrix,
                         testing::Combine(testing::Values(1, 3),
                                          testing::Values(Ending::kCleanStop, Ending::kKill,
                                                          Ending::kPowerCut)),
                         matrix_name);

// One schedule for each rule that the matrix relies on.
class DamageSchedule : public DamageTest {
 protected:
  static std::string in_replica(const char* name) {
    return DamageTrial::kReplica + std::string(name);
  }
  static Batch from_the_end(int count) {
    const DamageTrial trial(1);
    return std::prev(trial.batches().end(), count)->second;
  }
};

TEST_F(DamageSchedule, S35_ABadDigitInTheLogStartCheckpointDeletesNothing) {
  EXPECT_EQ(trial_of(3, Ending::kKill, {"/broker/log-start-offset-checkpoint", Kind::kBit, 8, 1}),
            "");
}

TEST_F(DamageSchedule, S35_ABadTimeIndexDeletesNothing) {
  DamageTrial trial(1);
  trial.end(Ending::kCleanStop);
  const std::string path = in_replica("00000000000000000000.timeindex");
  const size_t size = storage::read_file(trial.disk(), path)->size();
  EXPECT_EQ(trial_of(1, Ending::kCleanStop, {path, Kind::kBit, size - 10}), "");
  EXPECT_EQ(trial_of(1, Ending::kCleanStop, {path, Kind::kZeros}), "");
}

TEST_F(DamageSchedule, S35_AReplicaWithAnotherValidTopicIdIsNotRecreated) {
  DamageTrial trial(1);
  trial.end(Ending::kKill);
  const std::string path = in_replica("partition.metadata");
  std::string id =
      storage::parse_partition_metadata(*storage::read_file(trial.disk(), path))->bytes();
  id[5] ^= 1;
  const std::string text = storage::partition_metadata_text(*Uuid::from_bytes(id));
  ASSERT_TRUE(storage::replace_file(trial.disk(), path, text).ok());
  trial.start();
  EXPECT_EQ(trial.judge(), "");
}

TEST_F(DamageSchedule, S35_ABadEpochCheckpointHidesNothing) {
  // "0\n4\n0 0\n": the first epoch becomes 1.
  EXPECT_EQ(trial_of(1, Ending::kCleanStop, {in_replica("leader-epoch-checkpoint"), Kind::kBit, 4}),
            "");
}

TEST_F(DamageSchedule, S35_AMissingFirstSegmentIsNoTrim) {
  for (const int replicas : {1, 3}) {
    const Damage damage{in_replica("00000000000000000000.log"), Kind::kMissing};
    EXPECT_EQ(trial_of(replicas, Ending::kKill, damage), "");
  }
}

TEST_F(DamageSchedule, S35_SoundBatchesStayBehindAReportedGap) {
  const Batch batch = from_the_end(2);
  EXPECT_EQ(trial_of(1, Ending::kKill, {batch.path, Kind::kBit, batch.position + 100}), "");
}

TEST_F(DamageSchedule, S35_AnImpossibleEpochInTheLastBatchLeavesThePartitionWritable) {
  const Batch batch = from_the_end(1);
  EXPECT_EQ(trial_of(1, Ending::kKill, {batch.path, Kind::kBit, batch.position + 13}), "");
}

TEST_F(DamageSchedule, S35_ABadVersionDigitIsNoNewerFormat) {
  DamageTrial trial(1);
  trial.end(Ending::kCleanStop);
  Damage{"/broker/broker-epoch", Kind::kBit, 0}.apply(trial.disk());
  Damage{in_replica("partition.metadata"), Kind::kBit, 9}.apply(trial.disk());
  constexpr auto kRecorded = metadata::kNewestMetadataVersion;
  EXPECT_TRUE(storage::check_formats(trial.disk(), "/broker", kRecorded).ok());
  EXPECT_FALSE(storage::check_formats(trial.disk(), "/broker", kRecorded - 1).ok());
}

TEST_F(DamageSchedule, S35_ADamagedJournalDoesNotStopTheBroker) {
  DamageTrial trial(1);
  trial.end(Ending::kKill);
  for (const std::string& path : trial.files()) {
    if (path.ends_with(".journal")) Damage{path, Kind::kBit, 60}.apply(trial.disk());
  }
  trial.start();
  ASSERT_EQ(trial.judge(), "");
  EXPECT_EQ(trial.damaged_files(), 1U);
}

// Recovery skips what the saved index covers, so the producer state meets this damage first.
TEST_F(DamageSchedule, S35_DamageBehindTheLastSnapshotLeavesThePartitionWritable) {
  DamageTrial trial(1);
  trial.end(Ending::kKill);
  for (const std::string& path : trial.files()) {
    if (path.ends_with(".snapshot")) Damage{path, Kind::kMissing}.apply(trial.disk());
  }
  const auto [offset, batch] = *std::next(trial.batches().begin(), 3);
  Damage{batch.path, Kind::kBit, batch.position + 100}.apply(trial.disk());
  trial.start();
  EXPECT_EQ(trial.judge({offset}), "");
}

// Without its transaction index, the replica reads the producers from the damaged log.
TEST_F(DamageSchedule, S32_ARepairBringsTheLatestSequenceOfAProducerBack) {
  const Batch batch = DamageTrial(3).batches().rbegin()->second;
  const Damage damage{batch.path, Kind::kBit, batch.position + 100};
  EXPECT_EQ(trial_of(3, Ending::kCleanStop, damage, ".txnindex"), "");
}

TEST_F(DamageSchedule, ASoleReplicaWhoseDirectoryIsGoneKeepsItsOffsetsAndReportsTheLoss) {
  DamageTrial trial(1);
  trial.end(Ending::kCleanStop);
  ASSERT_TRUE(trial.disk().remove_directory("/broker/t-0").ok());
  std::set<Offset> all;
  for (const auto& [offset, batch] : trial.batches()) all.insert(offset);
  trial.start();
  EXPECT_EQ(trial.judge(all), "");
}

TEST_F(DamageSchedule, TheScrubberRestoresEveryFileWithoutRecords) {
  DamageTrial trial(1);
  trial.run(seconds(60));
  EXPECT_EQ(trial.damaged_files(), 0U);
  const std::string active = trial.batches().rbegin()->second.path;
  for (const std::string& path : trial.files()) {
    const absl::StatusOr<std::string> bytes = storage::read_file(trial.disk(), path);
    const bool active_index =
        path.ends_with("index") && path.starts_with(active.substr(0, active.size() - 3));
    if (!bytes.ok() || bytes->empty() || active_index || path.ends_with(".log") ||
        path.ends_with(".journal")) {
      continue;
    }
    const uint64_t before = trial.damaged_files();
    trial.disk().flip_bit(path, bytes->size() - 2, 6);
    trial.run(seconds(10));
    EXPECT_EQ(trial.damaged_files(), before + 1) << path;
    if (path.ends_with(storage::kTopicCatalogFile)) {  // it has a newer metadata index now
      EXPECT_TRUE(storage::unseal_topic_catalog(*storage::read_file(trial.disk(), path)).ok());
      continue;
    }
    // A damaged snapshot gives way to one at the log end.
    EXPECT_EQ(
        storage::read_file(trial.disk(), path).value_or(path.ends_with(".snapshot") ? *bytes : ""),
        *bytes)
        << path;
  }
  EXPECT_EQ(trial.judge(), "");
}

}  // namespace
}  // namespace barnabas::simulation
