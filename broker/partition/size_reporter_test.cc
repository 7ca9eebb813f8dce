#include "broker/partition/size_reporter.h"

#include <gtest/gtest.h>

#include "proto/session.pb.h"

namespace barnabas::partition {
namespace {

proto::SizeReport next_size_report(SizeReporter& reporter) {
  proto::Heartbeat heartbeat;
  reporter.add_to(heartbeat);
  return heartbeat.sizes();
}

TEST(SizeReporter, ReportsEverythingOnANewStreamAndThenOnlyChanges) {
  SizeReporter reporter;
  for (int32_t i = 0; i <= SizeReporter::kSizesPerHeartbeat; ++i) {
    reporter.set_size({Uuid(), PartitionIndex{i}}, 100);
  }
  reporter.measured_all();
  for (int stream = 0; stream < 2; ++stream) {
    reporter.restart();
    const proto::SizeReport first = next_size_report(reporter);
    EXPECT_TRUE(first.first() && !first.complete());
    EXPECT_EQ(first.topics(0).bytes_size(), SizeReporter::kSizesPerHeartbeat);
    EXPECT_TRUE(next_size_report(reporter).complete());
    EXPECT_EQ(next_size_report(reporter).ByteSizeLong(), 0u);
  }
  reporter.set_size({Uuid(), PartitionIndex{6}}, 100);
  reporter.set_size({Uuid(), PartitionIndex{7}}, 0);
  const proto::SizeReport changes = next_size_report(reporter);
  ASSERT_EQ(changes.topics(0).partitions_size(), 1);
  EXPECT_EQ(changes.topics(0).partitions(0), 7);
  EXPECT_EQ(changes.topics(0).bytes(0), 0);
}

}  // namespace
}  // namespace barnabas::partition
