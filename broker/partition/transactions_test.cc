// Transactions in one partition, case by case. transactions_property_test.cc has the histories.

#include "broker/partition/testing/change_log.h"
#include "broker/partition/testing/transactional_nodes.h"
#include "common/sim/probes.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;

class PartitionTransactions : public TransactionalNodes {
 protected:
  static constexpr char kFirstIndex[] = "/data/topic-0/00000000000000000000.txnindex";

  const std::unique_ptr<Random> random = seeded_random(1);
};

TEST_F(PartitionTransactions, TheLastStableOffsetWaitsUntilTheMarkerIsCommitted) {
  lead(kSelf);
  ASSERT_EQ(write(a, {7, 0, 0, "a"}), ErrorCode::kNone);
  a.produce({.value = "b"}, 1);
  replicate(a, b);
  ASSERT_EQ(a.partition->view().high_watermark, Offset{2});
  EXPECT_EQ(last_stable(a), 0);
  EXPECT_EQ(a.partition->list_offsets({.read_committed = true}).offset, Offset{0});
  EXPECT_EQ(a.partition->list_offsets({}).offset, Offset{2});
  EXPECT_EQ(a.partition->view().open_transactions, 1U);
  EXPECT_GT(a.partition->view().oldest_transaction_age.count(), 0);

  FetchArgs parked;
  parked.offset = Offset{0};
  parked.read_committed = true;
  const auto waiter = std::make_shared<CountingWaiter>();
  ASSERT_FALSE(a.partition->watch(parked, waiter));
  ASSERT_EQ(mark(a, marker_of(7, 0, true)), ErrorCode::kNone);
  run();
  EXPECT_EQ(last_stable(a), 0);
  EXPECT_TRUE(a.answers.empty()) << "acknowledged before the follower has it";

  replicate(a, b);
  EXPECT_EQ(waiter->wakes, 1);
  ASSERT_EQ(a.answers.size(), 1U);
  EXPECT_EQ(a.answers[0].error, ErrorCode::kNone);
  EXPECT_EQ(consume(a, Offset{0}).values(), "ab");
  EXPECT_EQ(consume(b, Offset{0}).values(), "ab");
}

TEST_F(PartitionTransactions, S85_ATransactionFromBeforeAnUndeleteTakesOnlyVerifiedBatches) {
  lead_alone();
  ASSERT_EQ(write(a, {7, 0, 0}), ErrorCode::kNone);
  image.undeleted_epoch = image.leader_epoch.next();
  lead(kSelf);
  run();
  EXPECT_EQ(a.partition->view().open_transactions, 1U) << "only its coordinator ends it";
  EXPECT_TRUE(guard_of(a, 7, 0).needs_verification);
  EXPECT_EQ(write(a, {7, 0, 1}), ErrorCode::kNone);
  EXPECT_TRUE(guard_of(a, 7, 0).needs_verification);

  ASSERT_EQ(write(a, {8, 0, 0}), ErrorCode::kNone);
  EXPECT_FALSE(guard_of(a, 8, 0).needs_verification);
}

TEST_F(PartitionTransactions, AMarkerDuringVerificationKeepsTheBatchOut) {
  lead_alone();
  const TransactionGuard guard = guard_of(a, 7, 0);
  ASSERT_TRUE(guard.needs_verification);
  ASSERT_EQ(mark(a, marker_of(7, 0, false)), ErrorCode::kNone);
  EXPECT_EQ(a.partition->check_guard(guard), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(write(a, {7, 0, 0}, guard), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(a.partition->view().open_transactions, 0U);
  EXPECT_GT(reached_branches()["transactions: a marker overtook a verification"], 0U);

  const TransactionGuard of_old_leader = guard_of(a, 7, 0);
  lead(kSelf);
  EXPECT_EQ(write(a, {7, 0, 0}, of_old_leader), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(write(a, {7, 0, 0}), ErrorCode::kNone);
  EXPECT_FALSE(guard_of(a, 7, 0).needs_verification);
}

TEST_F(PartitionTransactions, AFormerCoordinatorNeitherVerifiesNorEndsATransaction) {
  lead_alone();
  ASSERT_EQ(mark(a, marker_of(7, 0, false, 5)), ErrorCode::kNone);
  TransactionGuard guard = guard_of(a, 7, 0);
  guard.stamp = {4, 100};
  EXPECT_EQ(write(a, {7, 0, 0}, guard), ErrorCode::kConcurrentTransactions);
  guard.stamp = {5, 1};
  EXPECT_EQ(write(a, {7, 0, 0}, guard), ErrorCode::kNone);
  EXPECT_EQ(mark(a, marker_of(7, 0, true, 4)), ErrorCode::kTransactionCoordinatorFenced);
}

TEST_F(PartitionTransactions, ALateMarkerDoesNotEndTheNextTransaction) {
  lead_alone();
  TransactionGuard guard = guard_of(a, 7, 0);
  guard.stamp = {0, 10};
  ASSERT_EQ(write(a, {7, 0, 0}, guard), ErrorCode::kNone);
  MarkerArgs late = marker_of(7, 0, true);
  late.stamp = {0, 9};
  late.leader_epoch = image.leader_epoch;
  EXPECT_EQ(mark(a, late), ErrorCode::kInvalidProducerEpoch);
  EXPECT_GT(reached_branches()["transactions: a late marker was refused"], 0U);
  {
    const Planted bug("transactions: a late marker ends the next transaction");
    EXPECT_EQ(a.partition->check_marker(late), ErrorCode::kNone);
  }
  MarkerArgs version_2 = marker_of(7, 0, true);
  version_2.transaction_version = 2;
  EXPECT_EQ(mark(a, version_2), ErrorCode::kInvalidProducerEpoch);

  // A later leader does not know the stamp.
  restart(a, /*clean=*/true, *random);
  lead(kSelf);
  EXPECT_EQ(mark(a, late), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(a.partition->view().open_transactions, 1U);
}

TEST_F(PartitionTransactions, TheNextEpochWaitsForThePreviousMarkerAndStartsAtSequenceZero) {
  lead_alone();
  ASSERT_EQ(write(a, {7, 0, 0}), ErrorCode::kNone);
  const TransactionGuard early = guard_of(a, 7, 1);
  EXPECT_EQ(write(a, {7, 1, 0}, early), ErrorCode::kConcurrentTransactions);
  ASSERT_EQ(mark(a, marker_of(7, 1, true)), ErrorCode::kNone);
  EXPECT_EQ(write(a, {7, 0, 1}), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(write(a, {7, 1, 0}, early), ErrorCode::kNone);

  run(RefusedSequences::kNewLog);
  TransactionGuard unknown = guard_of(a, 8, 3);
  unknown.version_2 = true;
  EXPECT_EQ(write(a, {8, 3, 1}, unknown), ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_F(PartitionTransactions, AnOpenTransactionRefusesPlainBatchesAndNeverExpires) {
  lead_alone();
  ASSERT_EQ(write(a, {7, 0, 0}), ErrorCode::kNone);
  a.produce({.producer = 8, .sequence = 0}, 1);
  EXPECT_EQ(a.produce({.producer = 7, .sequence = 1}, 1)->error, ErrorCode::kInvalidTxnState);
  run(std::chrono::hours(25));
  a.partition->tick();
  const std::vector<ActiveProducer> active = a.partition->describe_producers().producers;
  ASSERT_EQ(active.size(), 1U);
  EXPECT_EQ(active[0].id, ProducerId{7});
  EXPECT_EQ(active[0].transaction_start, Offset{0});
}

TEST_F(PartitionTransactions, ADamagedOrMissingIndexIsRebuilt) {
  lead_alone();
  write(a, {7, 0, 0, "a"});
  mark(a, marker_of(7, 0, false));
  write(a, {7, 0, 1, "b"});
  mark(a, marker_of(7, 0, true));
  for (const bool missing : {false, true}) {
    run();
    ASSERT_TRUE(a.partition->close().ok());
    const std::string expected =
        storage::txn_index_entry({ProducerId{7}, Offset{0}, Offset{1}, Offset{2}});
    ASSERT_EQ(storage::read_file(a.disk, kFirstIndex).value_or(""), expected);
    a.close_objects();
    if (missing) {
      ASSERT_TRUE(a.disk.unlink(kFirstIndex).ok());
    } else {
      a.disk.flip_bit(kFirstIndex, 9, 0);
    }
    a.reopen(/*clean=*/true);
    lead(kSelf);
    EXPECT_EQ(consume(a, Offset{0}).values(), "b");
    EXPECT_EQ(storage::read_file(a.disk, kFirstIndex).value_or(""), expected);
  }
}

TEST_F(PartitionTransactions, ADamagedMarkerHoldsTheLastStableOffsetUntilItIsRepaired) {
  struct Scrubber final : DamageListener {
    void read_failed(const metadata::TopicPartition&) override {}
  } scrubber;
  a.damage = &scrubber;
  lead_alone();
  write(a, {7, 0, 0, "a"});
  const uint64_t marker_at = a.partition->view().size_bytes;
  mark(a, marker_of(7, 0, false));
  write(a, {7, 0, 1, "b"});
  mark(a, marker_of(7, 0, true));
  run();
  const std::string segment = "/data/topic-0/00000000000000000000.log";
  a.disk.flip_bit(segment, marker_at + 70, 0);
  a.hints.recovery_point = Offset{4};
  a.hints.keep_gaps = true;
  restart(a, /*clean=*/false, *random);
  lead(kSelf);
  ASSERT_EQ(a.partition->view().high_watermark, Offset{4});
  EXPECT_EQ(last_stable(a), 0);
  // The snapshot of a clean stop must not hide that.
  restart(a, /*clean=*/true, *random);
  lead(kSelf);
  EXPECT_EQ(last_stable(a), 0);

  a.disk.flip_bit(segment, marker_at + 70, 0);
  change_log(*a.partition, [](storage::Log& log) {
    log.damage().set_gaps(Offset{0}, {});
    return absl::OkStatus();
  });
  EXPECT_EQ(last_stable(a), 4);
  EXPECT_EQ(consume(a, Offset{0}).values(), "b");
  EXPECT_GT(reached_branches()["transactions: a repair brought transactional batches back"], 0U);
}

class DamagedLeader : public PartitionTransactions, private DamageListener {
 protected:
  static constexpr char kSegment[] = "/data/topic-0/00000000000000000000.log";
  static constexpr auto kOutOfOrder = kafka::ErrorCode::kOutOfOrderSequenceNumber;

  // Broker 1 leads, and cannot read the second batch of producer 7, at offset 1.
  DamagedLeader() {
    a.damage = this;
    lead(kSelf);
    send(0);
    damaged_byte_ = a.partition->view().size_bytes + 62;
    send(1);
    a.produce({.producer = 8, .sequence = 0}, 1);
    run();
    a.disk.flip_bit(kSegment, damaged_byte_, 0);
    a.hints.recovery_point = a.partition->view().log_end;
    a.hints.keep_gaps = true;
    restart(a, /*clean=*/false, *random);
    lead(kSelf);
  }
  void read_failed(const metadata::TopicPartition&) override {}
  ProduceResult send(int32_t sequence) {
    return a.produce({.producer = 7, .sequence = sequence}, 1).value();
  }

  void mark_lost() {
    change_log(*a.partition, [](storage::Log& log) {
      storage::Gap gap = log.next_gap(Offset{0}).value();
      gap.lost = true;
      log.damage().set_gaps(Offset{0}, {gap});
      return absl::OkStatus();
    });
  }

  uint64_t damaged_byte_ = 0;
};

TEST_F(DamagedLeader, S35_ARetryOfADamagedBatchWaitsForTheRepairAndIsNoDuplicate) {
  ASSERT_EQ(send(1).error, kafka::ErrorCode::kKafkaStorageError);
  a.disk.flip_bit(kSegment, damaged_byte_, 0);
  change_log(*a.partition, [](storage::Log& log) {
    log.damage().set_gaps(Offset{0}, {});
    return absl::OkStatus();
  });
  EXPECT_EQ(send(1).base_offset, Offset{1});
  EXPECT_EQ(send(2).error, kafka::ErrorCode::kNone);
}

TEST_F(DamagedLeader, WaitsUntilNoReplicaHasAGoodCopy) {
  for (int minute = 0; minute < 2; ++minute) {
    EXPECT_EQ(send(1).error, kafka::ErrorCode::kKafkaStorageError);
    run(std::chrono::minutes(1));
  }
  mark_lost();
  EXPECT_EQ(send(1).error, kafka::ErrorCode::kNone);
}

TEST_F(DamagedLeader, FindsTheDamageAgainThatOnlyItsSnapshotNames) {
  restart(a, /*clean=*/true, *random);
  lead(kSelf);
  send(1);
  run(std::chrono::minutes(1));
  EXPECT_EQ(send(1).error, kafka::ErrorCode::kKafkaStorageError);
}

TEST_F(DamagedLeader, OnlyOnASoleReplicaAProducerGoesOnBehindItsLostBatch) {
  mark_lost();
  EXPECT_EQ(send(2).error, kafka::ErrorCode::kKafkaStorageError);
  run(std::chrono::minutes(1));
  EXPECT_EQ(send(2).error, kOutOfOrder) << "another leader may have lost sequence 1";
  lead_alone();
  run(std::chrono::minutes(1));
  EXPECT_EQ(a.produce({.producer = 8, .sequence = 2}, 1)->error, kOutOfOrder);
  EXPECT_EQ(send(3).error, kOutOfOrder) << "one offset is lost, not two";
  EXPECT_EQ(send(2).base_offset, Offset{3});
  EXPECT_EQ(send(4).error, kOutOfOrder);
}

TEST_F(DamagedLeader, AProducerGoesOnBehindTheLostFirstBatchOfItsEpoch) {
  lead_alone();
  run(std::chrono::minutes(1));
  EXPECT_EQ(a.produce({.producer = 7, .sequence = 2, .epoch = 1}, 1)->error, kOutOfOrder);
  EXPECT_EQ(a.produce({.producer = 7, .sequence = 1, .epoch = 1}, 1)->base_offset, Offset{3});
}

TEST_F(DamagedLeader, NoBatchOvertakesAnInvalidOne) {
  lead_alone();
  run(std::chrono::minutes(1));
  const auto invalid = a.produce_bytes(Buffer::copy("no batch"), 1, std::chrono::seconds(1));
  EXPECT_NE(invalid.value().error, kafka::ErrorCode::kNone);
  EXPECT_EQ(send(2).error, kOutOfOrder);
  EXPECT_EQ(send(1).error, kafka::ErrorCode::kNone);
  EXPECT_EQ(send(2).error, kafka::ErrorCode::kNone);
}

TEST_F(DamagedLeader, AnOversizedBatchOfAnotherProducerHoldsNothingBack) {
  lead_alone();
  run(std::chrono::minutes(1));
  const std::string large(2 << 20, 'x');
  constexpr auto kTooLarge = kafka::ErrorCode::kMessageTooLarge;
  EXPECT_EQ(a.produce({.value = large}, 1)->error, kTooLarge);
  EXPECT_EQ(a.produce({.producer = 9, .sequence = 0, .value = large}, 1)->error, kTooLarge);
  EXPECT_EQ(send(2).error, kafka::ErrorCode::kNone);
}

TEST_F(DamagedLeader, NoBatchOvertakesAnOversizedOneHoweverLongItIsThrottled) {
  lead_alone();
  run(std::chrono::minutes(1));
  EXPECT_EQ(a.produce({.producer = 7, .sequence = 1, .value = std::string(2 << 20, 'x')}, 1)->error,
            kafka::ErrorCode::kMessageTooLarge);
  run(std::chrono::minutes(6));
  EXPECT_EQ(send(2).error, kOutOfOrder);
  EXPECT_EQ(send(1).error, kafka::ErrorCode::kNone);
}

TEST_F(PartitionTransactions, AnIndexPartThatLeftMemoryIsReadAgainAndChecked) {
  storage::MemoryDisk disk;
  const auto log = storage::Log::open(disk, "/data/topic-0", {}, {});
  ASSERT_TRUE(log.ok());
  AbortedIndex index(/*max_cached=*/0);
  const storage::AbortedTransaction first{ProducerId{7}, Offset{0}, Offset{5}, Offset{3}};
  const storage::AbortedTransaction second{ProducerId{8}, Offset{3}, Offset{12}, Offset{13}};
  index.add(Offset{0}, first);
  index.add(Offset{10}, second);
  ASSERT_TRUE(index.store(**log).ok());
  disk.make_cold(".txnindex", [] {});
  storage::ColdBytes cold;
  EXPECT_TRUE(absl::IsUnavailable(index.overlapping(**log, Offset{4}, Offset{5}, &cold).status()));
  EXPECT_EQ(cold.path, kFirstIndex);
  EXPECT_EQ(*index.overlapping(**log, Offset{4}, Offset{5}), std::vector({first, second}));
  EXPECT_EQ(*index.overlapping(**log, Offset{0}, Offset{3}), std::vector({first}));
  ASSERT_TRUE(index.store(**log).ok());
  disk.flip_bit(kFirstIndex, 9, 0);
  EXPECT_EQ(*index.overlapping(**log, Offset{6}, Offset{20}), std::vector({second}));
  EXPECT_TRUE(absl::IsDataLoss(index.overlapping(**log, Offset{0}, Offset{3}).status()));
}

}  // namespace
}  // namespace barnabas::partition
