// What a start finds, believes, cuts and refuses, case by case; log_property_test.cc does it at
// random.

#include <gtest/gtest.h>

#include <array>

#include "common/random.h"
#include "storage/log/resources.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

using LogRecovery = Logs;

TEST_F(LogRecovery, S17_AnUnlinkedSegmentDoesNotComeBackUnderWhatWasReportedDurable) {
  for (uint64_t seed = 0; seed < 30; ++seed) {
    append_segments(8);
    ASSERT_TRUE(log_->truncate(Offset{2}).ok());
    append(2, 77, static_cast<int32_t>(seed) + 1);
    ASSERT_TRUE(flush());
    const std::string expected = read(0);
    const Offset end = log_->end();
    disk_.crash(*seeded_random(seed));
    open({.clean = false, .recovery_point = end, .local_start = std::nullopt});
    EXPECT_EQ(log_->end(), end);
    EXPECT_EQ(read(0), expected);
    ASSERT_TRUE(log_->truncate(Offset{0}).ok());
    ASSERT_TRUE(log_->restart_at(Offset{0}).ok());
    flush();
  }
}

TEST_F(LogRecovery, AMissingOrWrongIndexIsMadeAnew) {
  append_segments(4);
  const std::string good = *read_file(disk_, file(0, kOffsetIndexSuffix));
  const std::string expected = read(3, 1);
  for (const std::string& bad : {std::string("odd"), std::string(8, '\x7f'), std::string()}) {
    open({.clean = true, .recovery_point = Offset{0}, .local_start = std::nullopt});
    if (bad.empty()) {
      ASSERT_TRUE(disk_.unlink(file(0, kOffsetIndexSuffix)).ok());
      ASSERT_TRUE(disk_.unlink(file(0, kTimeIndexSuffix)).ok());
    } else {
      ASSERT_TRUE(replace_file(disk_, file(0, kOffsetIndexSuffix), bad).ok());
    }
    EXPECT_EQ(read(3, 1), expected);
    EXPECT_TRUE(log_->find_timestamp(1000, log_->end()).ok());
  }
  EXPECT_EQ(*read_file(disk_, file(0, kOffsetIndexSuffix)), good);
}

TEST_F(LogRecovery, S25_EpochsThatTheLazyCheckpointMissedAreDerivedFromTheBatches) {
  for (int32_t epoch = 0; epoch < 8; ++epoch) {
    append(2, 300, epoch);
    flush();
  }
  ASSERT_TRUE(disk_.unlink(std::string(kDirectory) + "/leader-epoch-checkpoint").ok());
  const Offset end = log_->end();
  ASSERT_TRUE(reopen_status({.recovery_point = end}).ok());
  open({.recovery_point = end});
  for (int32_t epoch = 0; epoch < 8; ++epoch) {
    EXPECT_EQ(log_->epoch_end(LeaderEpoch{epoch}),
              (EpochEnd{LeaderEpoch{epoch}, Offset{2 * epoch + 2}}));
  }
}

TEST_F(LogRecovery, S25_EpochsAreDerivedFromTheOnlySegmentBeforeAnEmptyOne) {
  append(2, 20, 3);
  ASSERT_TRUE(flush());
  log_.reset();
  ASSERT_TRUE(disk_.open(file(2), OpenMode::kCreate).ok());
  ASSERT_TRUE(unlink_if_exists(disk_, std::string(kDirectory) + "/leader-epoch-checkpoint").ok());
  ASSERT_NO_FATAL_FAILURE(open({.clean = true}));
  EXPECT_EQ(log_->epoch_before(Offset{2}), LeaderEpoch{3});
}

// Two segments without an epoch checkpoint. Recovery scans only the second.
class EpochsOfDamagedBatches : public Logs {
 protected:
  EpochsOfDamagedBatches() {
    for (const int32_t epoch : {3, 3, 5, 5, 7, 7, 7}) {
      if (log_->end() == Offset{5}) {
        EXPECT_TRUE(log_->roll_now().ok());
      }
      append(1, 20, epoch);
      flush();
    }
    batch_bytes_ = read(0, 1).size();
    log_.reset();
    EXPECT_TRUE(disk_.unlink(std::string(kDirectory) + "/leader-epoch-checkpoint").ok());
    image_ = disk_.image();
  }
  void flip(uint64_t batch, uint64_t byte) {
    log_.reset();
    disk_.restore(image_);
    disk_.flip_bit(file(0), batch * batch_bytes_ + byte, 0);
  }
  static RecoveryHints hints(bool clean) {
    return {.clean = clean, .recovery_point = Offset{7}, .keep_gaps = true};
  }

  static constexpr uint64_t kInBaseOffset = 3;
  static constexpr uint64_t kInEpoch = 13;
  static constexpr uint64_t kInRecords = 70;
  uint64_t batch_bytes_ = 0;
  MemoryDisk::Image image_;
};

TEST_F(EpochsOfDamagedBatches, S25_AnUncertainEpochFailsTheRecovery) {
  for (const bool clean : {false, true}) {
    for (const uint64_t batch : {0U, 2U, 4U}) {
      flip(batch, kInBaseOffset);
      EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints(clean)))) << batch;
    }
    flip(2, kInEpoch);
    EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints(clean))));
    flip(0, kInRecords);
    disk_.cut_tail(file(0), batch_bytes_);
    EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints(clean))));
  }
}

TEST_F(EpochsOfDamagedBatches, S25_TheNextBatchConfirmsTheEpochOfADamagedOne) {
  for (const auto& [batch, epoch] : {std::pair(0U, 3), std::pair(2U, 5), std::pair(4U, 7)}) {
    flip(batch, kInRecords);
    ASSERT_NO_FATAL_FAILURE(open(hints(/*clean=*/false)));
    EXPECT_EQ(log_->epoch_before(Offset{batch + 1}), LeaderEpoch{epoch});
  }
}

TEST_F(EpochsOfDamagedBatches, S25_ASoleReplicaKeepsThemInThePreviousEpoch) {
  flip(4, kInBaseOffset);
  RecoveryHints sole = hints(/*clean=*/false);
  sole.sole_replica = true;
  ASSERT_NO_FATAL_FAILURE(open(sole));
  EXPECT_EQ(log_->end(), Offset{7});
  EXPECT_EQ(log_->epoch_before(Offset{5}), LeaderEpoch{5});
}

// It led, wrote nothing, and follows a leader of a newer epoch that has more of an older one.
TEST_F(LogRecovery, S25_AnEpochWithoutRecordsIsNoWitnessAgainstWhatIsCopiedLater) {
  const auto copy = [&](int records, int64_t at) {
    const std::string bytes = stored(client_batch(records, "v"), at, 1);
    ASSERT_TRUE(log_->append_as_follower(bytes, wall(1000)).ok());
    ASSERT_TRUE(flush());
  };
  copy(5, 0);
  ASSERT_TRUE(log_->begin_epoch(LeaderEpoch{2}).ok());
  ASSERT_TRUE(log_->close().ok());
  open({.clean = true, .recovery_point = Offset{5}});
  copy(3, 5);
  disk_.kill();
  open({.recovery_point = Offset{8}});
  EXPECT_EQ(log_->end(), Offset{8});
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{1});
}

TEST_F(LogRecovery, F33_AStartWithoutRoomIsNoDamage) {
  append(5, 50, 1);
  flush();
  ASSERT_TRUE(log_->begin_epoch(LeaderEpoch{2}).ok());
  ASSERT_TRUE(log_->close().ok());
  const Offset end = log_->end();
  log_.reset();
  disk_.kill();
  disk_.set_capacity(1);
  open({.recovery_point = end});
  EXPECT_EQ(log_->end(), end);
  disk_.set_capacity(UINT64_MAX);
  append(1, 50, 3);
  ASSERT_TRUE(flush());
  const Offset now = log_->end();
  ASSERT_TRUE(reopen_status({.recovery_point = now}).ok());
}

TEST_F(LogRecovery, S25_AColdReadFindsFlippedBitsInsideAndOutsideTheChecksum) {
  append_segments(6);
  ASSERT_TRUE(log_->close().ok());
  const RecoveryHints clean{.clean = true, .recovery_point = Offset{12}};
  for (const uint64_t at : {uint64_t{7}, uint64_t{15}, uint64_t{100}}) {
    open(clean);
    EXPECT_FALSE(read(0).empty());
    disk_.flip_bit(file(0), at, 0);
    open(clean);
    EXPECT_TRUE(absl::IsDataLoss(log_->read(Offset{0}, 10000, Offset{12}, true).status())) << at;
    disk_.flip_bit(file(0), at, 0);
  }
}

// In the log of the process that wrote it, and nothing of it in memory.
TEST_F(LogRecovery, S25_WhateverBitIsFlippedARefusalOrTheTruthIsServed) {
  options_.resources = std::make_shared<LogResources>(ResourceLimits{.tail_cache_bytes = 0});
  open({});
  for (int32_t i = 0; i < 8; ++i) {
    append(2, 130, i / 3);
    flush();
  }
  const Offset end = log_->end();
  std::string whole;
  for (const std::string& name : names()) {
    if (const auto base = parse_offset_name(name, kLogSuffix)) {
      whole += *read_file(disk_, file(base->value()));
    }
  }
  ASSERT_GT(last_segment(), 0);
  size_t refusals = 0;
  for (const int64_t base : {int64_t{0}, last_segment()}) {
    const std::string content = *read_file(disk_, file(base));
    // One bit of each byte, and each bit of what lies outside the first batch's checksum.
    std::vector<std::pair<uint64_t, int>> bits;
    for (uint64_t byte = 0; byte < content.size(); ++byte) {
      for (int bit = 0; bit < 8; ++bit) {
        if (byte < 21 || bit == static_cast<int>(byte % 8)) bits.emplace_back(byte, bit);
      }
    }
    for (const auto& [byte, bit] : bits) {
      disk_.flip_bit(file(base), byte, bit);
      for (Offset from{base}; from < end; from = from.next()) {
        for (const size_t most : {size_t{1}, size_t{4000}}) {
          const auto got = log_->read(from, most, end, true);
          if (!got.ok()) {
            ASSERT_TRUE(absl::IsDataLoss(got.status())) << got.status();
            ++refusals;
            continue;
          }
          ASSERT_FALSE(got->empty()) << "an end where none is: byte " << byte << " bit " << bit;
          ASSERT_NE(whole.find(got->view()), std::string::npos)
              << "offset " << from << ", byte " << byte << " bit " << bit;
          const auto first = kafka::BatchView::parse(got->view());
          ASSERT_TRUE(first->base_offset() <= from && from <= first->last_offset());
        }
      }
      disk_.flip_bit(file(base), byte, bit);
    }
    EXPECT_EQ(*read_file(disk_, file(base)), content);
  }
  EXPECT_GT(refusals, size_t{1000});
}

TEST_F(LogRecovery, S25_ATimestampIsNotLookedUpInADamagedBatch) {
  append_segments(4);
  ASSERT_TRUE(log_->find_timestamp(1000, log_->end())->has_value());
  disk_.flip_bit(file(0), 100, 0);
  EXPECT_TRUE(absl::IsDataLoss(log_->find_timestamp(1000, log_->end()).status()));
}

// Nor is any batch passed over, or believed to be the last one, for what its damaged header says.
TEST_F(LogRecovery, S25_WhateverBitIsFlippedATimestampIsRefusedOrFoundTruly) {
  for (int i = 0; i < 8; ++i) {
    const int64_t at = 1000 + i * 100;
    ASSERT_TRUE(log_->append_as_leader(client_batch({at, at + 10}, std::string(130, 'v')),
                                       LeaderEpoch{i / 3}, wall(at))
                    .ok());
    flush();
  }
  ASSERT_GT(last_segment(), 0);
  const Offset end = log_->end();
  // Of a part of the last segment, so that what its index says of the whole is no answer.
  const Offset below(end.value() - 2);
  size_t refusals = 0;
  for (const int64_t base : {int64_t{0}, last_segment()}) {
    const std::string content = *read_file(disk_, file(base));
    for (uint64_t byte = 0; byte < content.size(); ++byte) {
      for (int bit = 0; bit < 8; ++bit) {
        if (byte % 7 != 0 && byte > 2 * kafka::kBatchHeaderSize) continue;
        disk_.flip_bit(file(base), byte, bit);
        for (int i = 0; i < 8; ++i) {
          const auto hit = log_->find_timestamp(1000 + i * 100, end);
          if (!hit.ok()) {
            ASSERT_TRUE(absl::IsDataLoss(hit.status())) << hit.status();
            ++refusals;
            continue;
          }
          ASSERT_TRUE(hit->has_value()) << i << ": byte " << byte << " bit " << bit;
          ASSERT_EQ((*hit)->offset, Offset{2 * i}) << "byte " << byte << " bit " << bit;
        }
        const auto most = log_->max_timestamp(below);
        if (most.ok()) {
          ASSERT_EQ((*most)->offset, Offset{13}) << "byte " << byte << " bit " << bit;
        } else {
          ASSERT_TRUE(absl::IsDataLoss(most.status())) << most.status();
        }
        disk_.flip_bit(file(base), byte, bit);
      }
    }
  }
  EXPECT_GT(refusals, size_t{1000});
}

TEST_F(LogRecovery, S25_AStartAfterACleanStopDoesNotBelieveADamagedTail) {
  append(2);
  append(2);
  ASSERT_TRUE(log_->close().ok());
  const size_t batch = read_file(disk_, file(0))->size() / 2;
  disk_.flip_bit(file(0), batch + 24, 0);  // how many offsets the last batch has
  EXPECT_TRUE(absl::IsDataLoss(reopen_status({.clean = true, .recovery_point = Offset{4}})));
}

TEST_F(LogRecovery, S25_ALogThatStartsInTheMiddleOfABatchIsNotDamaged) {
  append(4, 50, 1);
  append(4, 50, 2);
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log_->advance_start(Offset{2}).ok());
  ASSERT_TRUE(log_->close().ok());
  open({.clean = true, .recovery_point = Offset{8}, .local_start = Offset{2}});
  EXPECT_FALSE(read(2).empty());
  EXPECT_FALSE(read(5).empty());
}

TEST_F(LogRecovery, S18_RecoveredRecordsAreSyncedBeforeTheyCount) {
  append(2);
  append(2);
  disk_.kill();  // never flushed: all of it is in the page cache only
  open({});
  EXPECT_EQ(log_->durable_end(), Offset{4});
  for (uint64_t seed = 0; seed < 20; ++seed) {
    disk_.crash(*seeded_random(seed));
    open({});
    ASSERT_EQ(log_->end(), Offset{4}) << "reported durable, then lost";
  }
}

TEST_F(LogRecovery, S18_PagesThatAFailedSyncMarkedCleanAreNotBelieved) {
  append(2);
  ASSERT_TRUE(flush());
  append(2);
  disk_.fail_syncs(1);
  flush();
  disk_.kill();
  open({.recovery_point = Offset{2}});
  EXPECT_EQ(log_->end(), Offset{2}) << "the page cache still shows the second batch";
}

// Else what is acknowledged afterwards would be in a log of which a power cut leaves nobody's.
TEST_F(LogRecovery, S18_PartitionMetadataIsRewrittenAfterAFailedSync) {
  const std::string path = std::string(kDirectory) + "/partition.metadata";
  const std::string text = "whose it is";
  for (const bool with_records : {true, false}) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
      disk_.kill();
      for (const std::string& name : names()) {
        ASSERT_TRUE(disk_.unlink(std::string(kDirectory) + "/" + name).ok());
      }
      const FilePtr metadata = *disk_.open(path, OpenMode::kCreate);
      const std::array<std::string_view, 1> pieces = {text};
      ASSERT_TRUE(metadata->write(0, pieces).ok());
      open({});
      if (with_records) append(2);
      disk_.fail_syncs(1);
      EXPECT_FALSE(flush());
      disk_.kill();
      open({});
      append(2);
      ASSERT_TRUE(flush());
      disk_.crash(*seeded_random(seed));
      open({});
      ASSERT_EQ(log_->end(), Offset{2});
      ASSERT_EQ(*read_file(disk_, path), text) << "with seed " << seed;
    }
  }
}

TEST_F(LogRecovery, P18_DamageBelowTheRecoveryPointIsNeverCut) {
  append_segments(6);
  const std::string before = *read_file(disk_, file(0));
  const RecoveryHints hints{.recovery_point = Offset{12}};
  const int64_t last = last_segment();
  disk_.flip_bit(file(last), 80, 3);
  EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints)));
  disk_.flip_bit(file(last), 80, 3);
  ASSERT_TRUE(reopen_status(hints).ok());
  disk_.cut_tail(file(last), 10);
  EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints))) << "F38, a cut tail";
  EXPECT_TRUE(absl::IsDataLoss(reopen_status({.clean = true, .recovery_point = Offset{12}})));
  ASSERT_TRUE(disk_.unlink(file(last)).ok());
  EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints))) << "F40, a missing file";
  EXPECT_EQ(*read_file(disk_, file(0)), before);
}

TEST_F(LogRecovery, P18_ATornTailAboveTheRecoveryPointIsCutAndReported) {
  append(2);
  append(2);
  append(2);
  const size_t size = read(0).size();
  log_.reset();
  disk_.kill();
  disk_.zero_tail(file(0), size / 3 + 10);  // all of the third, the end of the second
  open({.recovery_point = Offset{2}});
  EXPECT_EQ(log_->end(), Offset{2});
  EXPECT_EQ(log_->recovery().cut_at, Offset{2});
  EXPECT_EQ(log_->recovery().cut_bytes, size / 3 * 2);
  EXPECT_FALSE(log_->recovery().sound_batches_cut);
  append(2, 50, 1);
  EXPECT_EQ(log_->end(), Offset{4});
}

TEST_F(LogRecovery, S6_SoundBatchesBehindACutAreReported) {
  append(2);
  append(2);
  append(2);
  const size_t size = read(0).size();
  disk_.kill();
  disk_.flip_bit(file(0), size / 3 + 80, 0);
  open({});
  EXPECT_EQ(log_->end(), Offset{2});
  EXPECT_TRUE(log_->recovery().sound_batches_cut);
}

TEST_F(LogRecovery, S22_TheJournalGoesOnOnlyWhereItFollowsWhatIsThere) {
  append(2);
  flush();
  const std::string first = read(0);
  const BatchLink before = link_of(*kafka::BatchView::parse(first));
  const JournalEntry next{{}, Offset{2}, before, Buffer::own(stored(client_batch(3, "j"), 2, 1))};
  JournaledTail tail;
  tail.add(next);
  JournalEntry of_another_history = next;
  of_another_history.before.epoch = LeaderEpoch{7};
  JournaledTail stranger;
  stranger.add(of_another_history);
  JournalEntry with_a_gap = next;
  with_a_gap.first = Offset{3};
  with_a_gap.batches = Buffer::own(stored(client_batch(3, "j"), 3, 1));
  JournaledTail gap;
  gap.add(with_a_gap);

  const std::unique_ptr<Random> random = seeded_random(1);
  for (const JournaledTail* wrong : {&stranger, &gap}) {
    disk_.crash(*random);
    open({.journaled = wrong});
    EXPECT_EQ(log_->end(), Offset{2});
  }
  disk_.crash(*random);
  open({.journaled = &tail});
  EXPECT_EQ(log_->end(), Offset{5});
  EXPECT_EQ(log_->last_epoch(), LeaderEpoch{1});
  EXPECT_EQ(log_->file_synced_end(), Offset{5});
  // It is on disk now, and no second start needs the journal.
  disk_.crash(*random);
  open({});
  EXPECT_EQ(log_->end(), Offset{5});
  open({.journaled = &tail});
  EXPECT_EQ(log_->end(), Offset{5});
}

// Two batches of a leader that is over fitted, the third did not. What another leader wrote in
// their place is acknowledged once the journal has it.
TEST_F(LogRecovery, F33_AWriteRefusedByAFullDiskDoesNotReturnAfterACrash) {
  const std::string batch = stored(client_batch(1, std::string(100, 'a')), 0, 1);
  std::string refused;
  for (int64_t offset = 2; offset < 5; ++offset) {
    refused += stored(client_batch(1, std::string(100, 'a')), offset, 1);
  }
  const std::string other = stored(client_batch(1, "b"), 2, 2);
  for (uint64_t seed = 0; seed < 50; ++seed) {
    log_.reset();
    ASSERT_TRUE(disk_.remove_directory(kDirectory).ok());
    open({});
    append(2);
    ASSERT_TRUE(flush());
    const Space space = *disk_.space("/");
    disk_.set_capacity(space.total_bytes - space.free_bytes + batch.size() * 5 / 2);
    ASSERT_TRUE(absl::IsResourceExhausted(log_->append_as_follower(refused, wall(0)).status()));
    disk_.set_capacity(1 << 20);
    ASSERT_TRUE(log_->append_as_follower(other, wall(0)).ok());
    const std::optional<FlushWork> work = log_->begin_flush(10'000);
    ASSERT_TRUE(work.has_value() && work->ticket.journaled);
    JournaledTail tail;
    tail.add(*work->journal);
    disk_.crash(*seeded_random(seed));
    open({.journaled = &tail});
    ASSERT_EQ(log_->end(), Offset{3}) << seed;
    ASSERT_EQ(read(2), other) << seed;
  }
}

TEST_F(LogRecovery, F30_ALogWhoseStopFailedIsStillDirty) {
  append(1);
  ASSERT_TRUE(flush());
  append(1);
  const std::optional<FlushWork> work = log_->begin_flush(10'000);
  ASSERT_TRUE(work.has_value() && work->ticket.journaled);
  ASSERT_TRUE(log_->complete_flush(work->ticket, absl::OkStatus()));
  disk_.fail_syncs(1);
  EXPECT_FALSE(log_->close().ok());
  EXPECT_TRUE(log_->begin_flush(0).has_value()) << "the journal has the only copy";
}

TEST_F(LogRecovery, AfterAKillOnlyWhatReachesToTheRecoveryPointIsScanned) {
  append_segments(40);
  disk_.kill();
  open({.recovery_point = Offset{70}});
  EXPECT_GT(log_->recovery().scanned_from, Offset{60});
  EXPECT_LT(log_->recovery().scanned_from, Offset{70});
  EXPECT_EQ(log_->end(), Offset{80});
}

TEST_F(LogRecovery, ACleanStopIsFollowedByAStartThatReadsAlmostNothing) {
  append_segments(40);
  ASSERT_TRUE(log_->close().ok());
  EXPECT_FALSE(log_->append_as_leader(client_batch(1, "x"), LeaderEpoch{0}, wall(0)).ok());
  const uint64_t before = disk_.reads();
  open({.clean = true, .recovery_point = Offset{80}});
  EXPECT_LE(disk_.reads() - before, 8u);
  EXPECT_EQ(log_->end(), Offset{80});
  EXPECT_EQ(log_->recovery().scanned_from, kNoOffset);
  append(2);
  EXPECT_EQ(log_->end(), Offset{82});
}

}  // namespace
}  // namespace barnabas::storage
