// What one change costs an active controller: no more in a large cluster than in a small one.
// Counted in what is copied and written, as times say little on a busy machine.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/decide/alter_partition.h"
#include "controller/decide/testing/cluster.h"
#include "controller/state/store_rows.h"

namespace barnabas::controller {
namespace {

struct Cost {
  size_t copied = 0;   // partitions that the working image does not share any more
  size_t changed = 0;  // partitions that followers of the image must look at
  size_t decision_bytes = 0;
  size_t row_bytes = 0;
};

// A replica leaves the in-sync set of one partition, of `topics` times `partitions`.
Cost cost_of_a_change(int topics, size_t partitions) {
  Cluster cluster;
  for (int broker : {1, 2, 3}) cluster.start(broker);
  for (int topic = 0; topic < topics; ++topic) {
    const std::vector<std::vector<int32_t>> assignment(partitions, {1, 2, 3});
    EXPECT_EQ(cluster.create("topic-" + std::to_string(topic), assignment).error().code(), 0);
  }
  EXPECT_EQ(cluster.broken(), "");
  const metadata::Image& committed = cluster.image();
  EXPECT_EQ(committed.partition_count(), static_cast<size_t>(topics) * partitions);

  const metadata::TopicPartition id = cluster.id("topic-0", 40);
  proto::AlterPartitions command;
  command.set_epoch(cluster.epoch(1).value());
  proto::AlterPartition* const asked = command.add_partitions();
  asked->set_topic_id(id.topic.bytes());
  asked->set_index(id.index.value());
  for (int broker : {1, 2}) {
    proto::InSyncMember* const member = asked->add_in_sync();
    member->set_broker(broker);
    member->set_epoch(cluster.epoch(broker).value());
  }
  // As the ledger does it: decided on the working image, which then goes ahead of the committed
  // one.
  metadata::Image working = committed;
  const proto::Decision decision =
      decide_alter_partitions(working, BrokerId{1}, command, cluster.limits).decision;
  StoreRows rows;
  rows.before(working, decision);
  const metadata::Delta delta = working.apply(committed.index().next(), decision);
  rows.after(working, decision, delta);
  EXPECT_EQ(working.partition(id)->in_sync, brokers({1, 2}));

  Cost cost;
  cost.changed = delta.partitions.size();
  cost.decision_bytes = decision.ByteSizeLong();
  for (const storage::StoreWrite& row : rows.made(working)) {
    cost.row_bytes += row.key.size() + row.value.value_or("").size();
  }
  for (const metadata::TopicPartition& one : committed.partitions_of(BrokerId{1})) {
    cost.copied += working.partition(one) != committed.partition(one);
  }
  return cost;
}

TEST(ChangeCost, IsTheSameAmongTwentyThousandPartitionsAsAmongAHundred) {
  const Cost small = cost_of_a_change(1, 100);
  EXPECT_EQ(small.changed, 1U);
  EXPECT_GT(small.copied, 0U);
  EXPECT_LT(small.copied, 100U);
  EXPECT_GT(small.row_bytes, 0U);
  const Cost large = cost_of_a_change(4, 5'000);
  EXPECT_EQ(large.changed, small.changed);
  EXPECT_EQ(large.copied, small.copied);
  EXPECT_EQ(large.decision_bytes, small.decision_bytes);
  EXPECT_EQ(large.row_bytes, small.row_bytes);
}

}  // namespace
}  // namespace barnabas::controller
