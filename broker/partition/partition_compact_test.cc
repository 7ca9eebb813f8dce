// Compacted topics on a running broker; storage/log/compaction_test.cc has the histories.

#include "broker/partition/testing/one_broker.h"

namespace barnabas::partition {
namespace {

using metadata::TopicPartition;
using std::chrono::seconds;

class PartitionCompaction : public OneBroker {
 protected:
  TopicPartition create_with_records(const std::string& policy) {
    const TopicPartition id = create("t-" + policy);
    configure("t-" + policy, "cleanup.policy", policy);
    configure("t-" + policy, "segment.bytes", "1000");
    for (int i = 0; i < 200; ++i) EXPECT_EQ(produce(id), kafka::ErrorCode::kNone);
    return id;
  }
  // One key, in segments of one record each.
  TopicPartition create_with_bytes(const std::string& name, int kilobytes) {
    const TopicPartition id = create(name);
    configure(name, "cleanup.policy", "compact");
    configure(name, "segment.bytes", "1500");
    for (int i = 0; i < kilobytes; ++i) {
      EXPECT_EQ(produce(id, std::string(930, 'k')), kafka::ErrorCode::kNone);
    }
    return id;
  }
  bool is_compacted(const TopicPartition& id, int kilobytes) {
    return view(id).size_bytes < uint64_t{300} * static_cast<uint64_t>(kilobytes);
  }
  PartitionView view(const TopicPartition& id) { return partitions->find(id)->view(); }
};

TEST_F(PartitionCompaction, OnlyTheLastRecordOfAKeyStaysWhereTheTopicWantsThat) {
  const TopicPartition compacted = create_with_records("compact");
  const TopicPartition kept = create_with_records("delete");
  ASSERT_EQ(view(compacted).size_bytes, view(kept).size_bytes);
  tick_for(seconds(20));
  EXPECT_LT(view(compacted).size_bytes, 3000u);
  EXPECT_GT(view(kept).size_bytes, 10000u);
  for (const bool restarted : {false, true}) {
    if (restarted) restart(/*power_cut=*/true);
    EXPECT_EQ(view(compacted).log_start, Offset{0});
    EXPECT_EQ(view(compacted).log_end, Offset{200});
    EXPECT_EQ(view(compacted).trouble, "");
    int records = 0;
    for (Offset at{0}; at < Offset{200};) {
      auto bytes = partitions->find(compacted)->read_log(at, 100'000, Offset{200});
      ASSERT_TRUE(bytes.ok() && !bytes->empty()) << bytes.status();
      kafka::BatchStream batches(bytes->view());
      while (const auto batch = batches.next()) {
        EXPECT_EQ(batch->base_offset(), at);
        records += batch->record_count();
        at = batch->next_offset();
      }
    }
    EXPECT_GT(records, 0);
    EXPECT_LT(records, 20);
  }
  // Consumers are not sent through what is empty: some take that for an error.
  apply_whole(true);
  bump(compacted);
  FetchArgs from_the_start;
  from_the_start.offset = Offset{0};
  from_the_start.max_bytes = 1;
  EXPECT_TRUE(partitions->find(compacted)->fetch(from_the_start).records.empty());
  from_the_start.at_least_one = true;
  const FetchResult whole = partitions->find(compacted)->fetch(from_the_start);
  ASSERT_EQ(whole.error, kafka::ErrorCode::kNone);
  const auto first = kafka::BatchView::parse(whole.records.view());
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_GT(first->record_count(), 0);
  EXPECT_GT(first->base_offset(), Offset{100});
}

// Nobody sends clients batches without records but compaction, and few clients expect them.
TEST_F(PartitionCompaction, ConsumersAreSentOnlyBatchesWithRecords) {
  const TopicPartition id = create("t");
  configure("t", "cleanup.policy", "compact");
  configure("t", "segment.bytes", "1000");
  for (int i = 0; i < 200; ++i) {
    if (i % 3 == 0) bump(id);  // what is empty is joined within an epoch only
    EXPECT_EQ(produce(id, i % 10 == 0 ? std::to_string(i) : "k"), kafka::ErrorCode::kNone);
  }
  // From here on, each segment becomes one such batch.
  configure("t", "segment.bytes", "70");
  for (int i = 0; i < 300; ++i) EXPECT_EQ(produce(id), kafka::ErrorCode::kNone);
  tick_for(seconds(40));
  FetchArgs args;
  args.offset = Offset{0};
  args.max_bytes = 100'000;
  args.at_least_one = true;
  int records = 0;
  int answers = 0;
  for (; args.offset < Offset{500}; ++answers) {
    const FetchResult answer = partitions->find(id)->fetch(args);
    ASSERT_EQ(answer.error, kafka::ErrorCode::kNone);
    ASSERT_FALSE(answer.records.empty());
    kafka::BatchStream batches(answer.records.view());
    while (const auto batch = batches.next()) {
      EXPECT_GT(batch->record_count(), 0) << batch->base_offset();
      EXPECT_GE(batch->base_offset(), args.offset);
      records += batch->record_count();
      args.offset = batch->next_offset();
    }
  }
  EXPECT_GE(records, 21);
  EXPECT_LT(records, 50);
  EXPECT_LT(answers, 50);
}

TEST_F(PartitionCompaction, ThePassesOfAllCleanersTogetherKeepToTheRate) {
  constexpr uint64_t kRate = 4000;
  upkeep_settings->compaction_bytes_per_second = kRate;
  upkeep_settings->compaction_pause = seconds(1);
  upkeep_settings->cleaners = 2;
  for (const int kilobytes : {20, 200}) {
    const TopicPartition one = create_with_bytes("one-" + std::to_string(kilobytes), kilobytes);
    const TopicPartition two = create_with_bytes("two-" + std::to_string(kilobytes), kilobytes);
    int passed = 0;
    for (; !is_compacted(one, kilobytes) || !is_compacted(two, kilobytes); ++passed) {
      ASSERT_LT(passed, 2 * kilobytes);
      const uint64_t before = disk.bytes_read();
      tick_for(seconds(1));
      // Each cleaner may be a step ahead, and a step ends with a whole batch.
      ASSERT_LE(disk.bytes_read() - before, kRate + 6000);
    }
    // Each log is read for its keys, and most of it again.
    EXPECT_GE(passed, kilobytes * 3 / 4);
  }
  const CompactionTotals& totals = *log_directory->state().compaction;
  EXPECT_GT(totals.read.load(), 400'000U);
  EXPECT_LE(totals.read.load(), disk.bytes_read());
  EXPECT_GT(totals.written + totals.skipped, 0U);
}

TEST_F(PartitionCompaction, ALongPassHoldsUpOnlyItsOwnCleaner) {
  upkeep_settings->compaction_bytes_per_second = 10'000;
  upkeep_settings->compaction_pause = seconds(1);
  const TopicPartition large = create_with_bytes("large", 500);
  tick_for(seconds(2));
  const TopicPartition small = create_with_bytes("small", 20);
  tick_for(seconds(20));
  EXPECT_FALSE(is_compacted(small, 20));
  EXPECT_TRUE(further_cleaners.empty());

  upkeep_settings->cleaners = 2;
  tick_for(seconds(20));
  EXPECT_TRUE(is_compacted(small, 20));
  EXPECT_FALSE(is_compacted(large, 500));
  EXPECT_EQ(further_cleaners, std::set<size_t>{1});

  upkeep_settings->compaction_bytes_per_second = uint64_t{1} << 30;
  tick_for(seconds(2));
  EXPECT_TRUE(is_compacted(large, 500));
}

TEST_F(PartitionCompaction, APassEndsWhenItsTopicIsNoLongerCompacted) {
  upkeep_settings->compaction_bytes_per_second = 1000;
  const TopicPartition id = create_with_bytes("t", 20);
  const uint64_t size = view(id).size_bytes;
  tick_for(seconds(3));
  configure("t", "cleanup.policy", "delete");
  tick_for(seconds(100));
  EXPECT_EQ(view(id).size_bytes, size);
}

TEST_F(PartitionCompaction, ARestartRepeatsNoPassButAChangeOfPolicyDoes) {
  upkeep_settings->compaction_pause = seconds(1);
  const auto bytes_read_in_three_seconds = [&] {
    const uint64_t before = disk.bytes_read();
    tick_for(seconds(3));
    return disk.bytes_read() - before;
  };
  const auto restart_and_lead = [&](const TopicPartition& id) {
    restart(/*power_cut=*/true);
    apply_whole(true);
    bump(id);
  };
  for (const int records : {20, 200}) {
    const std::string name = "t" + std::to_string(records);
    const TopicPartition id = create_with_bytes(name, 0);
    for (int i = 0; i < records; ++i) {
      ASSERT_EQ(produce(id, std::to_string(i) + std::string(930, 'k')), kafka::ErrorCode::kNone);
    }
    const uint64_t size = view(id).size_bytes;
    EXPECT_GT(bytes_read_in_three_seconds(), size);
    restart_and_lead(id);
    EXPECT_LT(bytes_read_in_three_seconds(), 5000u);

    for (const bool restarts : {false, true}) {
      configure(name, "cleanup.policy", "delete");
      tick_for(seconds(2));
      configure(name, "cleanup.policy", "compact");
      if (restarts) restart_and_lead(id);
      EXPECT_GT(bytes_read_in_three_seconds(), size);
    }
  }
}

TEST_F(PartitionCompaction, ItEndsWhenTheBrokerStops) {
  const TopicPartition id = create_with_records("compact");
  partitions->stop_compaction();
  tick_for(seconds(20));
  EXPECT_GT(view(id).size_bytes, 10000u);
}

}  // namespace
}  // namespace barnabas::partition
