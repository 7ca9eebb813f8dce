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

TEST_F(PartitionCompaction, ItEndsWhenTheBrokerStops) {
  const TopicPartition id = create_with_records("compact");
  partitions->stop_compaction();
  tick_for(seconds(20));
  EXPECT_GT(view(id).size_bytes, 10000u);
}

}  // namespace
}  // namespace barnabas::partition
