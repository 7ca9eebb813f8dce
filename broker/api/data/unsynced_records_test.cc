// ListOffsets and DeleteRecords right after acks=1 records whose sync has not ended.

#include <gtest/gtest.h>

#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "common/audit_log.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/list_offsets.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using kafka::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int16_t kListVersion = 10;  // the first with a timeout
constexpr int16_t kDeleteVersion = 2;
constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;

struct ChangeCounter : AuditLog {
  void record(AuditKind kind, const AuditSource& /*source*/,
              std::initializer_list<AuditField> /*fields*/) override {
    if (kind == AuditKind::kChange) ++changes;
  }
  int changes = 0;
};

class UnsyncedRecords : public testing::Test {
 protected:
  UnsyncedRecords() { port.services.audit = &audit; }

  void create(int32_t partitions = 1, std::vector<int32_t> replicas = {1}) {
    port.register_broker(2, 6, "127.0.0.1", 9093);
    id = port.add_topic("board", partitions, std::move(replicas));
    port.simulation.run_for(milliseconds(5));
    port.disk.hold_syncs(true);
  }
  partition::Partition& replica(int32_t index = 0) {
    return *port.partitions.find({id, PartitionIndex{index}});
  }
  void append_ten(int32_t index = 0, int16_t acks = 1) {
    replica(index).produce(batch_of(10), acks, port.broker.now() + seconds(30), port.broker,
                           [](const partition::ProduceResult&) {});
  }
  void list(int64_t timestamp, const std::vector<int32_t>& partitions = {0},
            int32_t timeout_ms = 30'000) {
    kafka::ListOffsetsRequest message;
    message.replica_id = -1;
    message.timeout_ms = timeout_ms;
    auto& topic = message.topics.emplace_back();
    topic.name = "board";
    for (const int32_t index : partitions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.timestamp = timestamp;
    }
    client->send(request_frame(message, kListVersion, 1));
  }
  void delete_below(int64_t offset) {
    kafka::DeleteRecordsRequest message;
    message.timeout_ms = 2000;
    auto& topic = message.topics.emplace_back();
    topic.name = "board";
    topic.partitions.emplace_back().offset = offset;
    client->send(request_frame(message, kDeleteVersion, 1));
  }
  bool responds_within(Duration limit = milliseconds(100)) {
    return port.until([&] { return !client->frames.empty(); }, limit);
  }
  bool responds_only_after_the_sync() {
    const bool early = responds_within();
    port.disk.hold_syncs(false);
    return !early && responds_within();
  }
  auto listed(size_t index = 0) {
    const auto answer =
        parse_answer<kafka::ListOffsetsResponse>(client->frames.at(0), kListVersion);
    return answer.body.topics.at(0).partitions.at(index);
  }
  auto deleted() {
    const auto answer =
        parse_answer<kafka::DeleteRecordsResponse>(client->frames.at(0), kDeleteVersion);
    return answer.body.topics.at(0).partitions.at(0);
  }

  ChangeCounter audit;
  KafkaPort port;
  std::unique_ptr<RawClient> client = port.connect();
  Uuid id;
};

TEST_F(UnsyncedRecords, TheLatestOffsetsIncludeThem) {
  create(3);
  append_ten(0);
  append_ten(2);
  list(kLatest, {0, 1, 2});
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(listed(0).offset, 10);
  EXPECT_EQ(listed(1).offset, 0);
  EXPECT_EQ(listed(2).offset, 10);
}

TEST_F(UnsyncedRecords, ASearchByTimeFindsThem) {
  create();
  append_ten();
  list(1'700'000'000'004);
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(listed().offset, 4);
}

TEST_F(UnsyncedRecords, TheLargestTimestampIsTheirs) {
  create();
  append_ten();
  list(kMaxTimestamp);
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(listed().offset, 9);
}

TEST_F(UnsyncedRecords, TheEarliestOffsetDoesNotWait) {
  create();
  append_ten();
  list(kEarliest);
  EXPECT_TRUE(responds_within());
}

TEST_F(UnsyncedRecords, NothingWaitsForRecordsThatWereNotAcknowledged) {
  create();
  append_ten(0, /*acks=*/-1);
  append_ten(0, /*acks=*/0);
  list(kLatest);
  ASSERT_TRUE(responds_within());
  EXPECT_EQ(listed().offset, 0);
}

TEST_F(UnsyncedRecords, NothingWaitsForAFollower) {
  create(1, {1, 2});
  append_ten();
  EXPECT_FALSE(replica().await_acknowledged(kNoOffset, Instant::max(), port.broker,
                                            [](ErrorCode, Offset) {}));
  list(kLatest);
  EXPECT_TRUE(responds_within());
}

TEST_F(UnsyncedRecords, AStalledDiskDelaysListOffsetsByOneSecondAndFailsNoProduce) {
  create();
  append_ten();
  list(kLatest);
  EXPECT_FALSE(responds_within(milliseconds(900)));
  ASSERT_TRUE(responds_within(milliseconds(200)));
  EXPECT_EQ(listed().error_code, 0);
  EXPECT_EQ(listed().offset, 0);
  EXPECT_EQ(replica().view().traffic.failed_produce_requests, 0U);
}

TEST_F(UnsyncedRecords, AShorterTimeoutOfTheRequestEndsTheWait) {
  create();
  append_ten();
  list(kLatest, {0}, /*timeout_ms=*/300);
  EXPECT_FALSE(responds_within(milliseconds(200)));
  ASSERT_TRUE(responds_within(milliseconds(200)));
  EXPECT_EQ(listed().error_code, 0);
  EXPECT_EQ(listed().offset, 0);
}

TEST_F(UnsyncedRecords, TheWaitEndsWithTheLeadership) {
  create();
  append_ten();
  list(kLatest);
  EXPECT_FALSE(responds_within());
  replica().abandon();
  ASSERT_TRUE(responds_within());
  EXPECT_NE(listed().error_code, 0);
  EXPECT_EQ(replica().view().traffic.failed_produce_requests, 0U);
}

TEST_F(UnsyncedRecords, AClientMayLeaveWhileItWaits) {
  create();
  append_ten();
  list(kLatest);
  EXPECT_FALSE(responds_within());
  client->close();
  client = port.connect();
  list(kLatest);
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(listed().offset, 10);
}

TEST_F(UnsyncedRecords, TheyCanBeDeleted) {
  create();
  append_ten();
  delete_below(5);
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(deleted().error_code, 0);
  EXPECT_EQ(deleted().low_watermark, 5);
  EXPECT_EQ(audit.changes, 1);
}

TEST_F(UnsyncedRecords, DeletingAllKeepsThoseThatArriveDuringTheWait) {
  create();
  append_ten();
  delete_below(-1);
  EXPECT_FALSE(responds_within());
  append_ten();
  ASSERT_TRUE(responds_only_after_the_sync());
  EXPECT_EQ(deleted().low_watermark, 10);
}

TEST_F(UnsyncedRecords, AnOffsetBeyondThemIsRefusedAtOnce) {
  create();
  append_ten();
  delete_below(11);
  ASSERT_TRUE(responds_within());
  EXPECT_EQ(deleted().error_code, code(ErrorCode::kOffsetOutOfRange));
}

TEST_F(UnsyncedRecords, DeletingCommittedRecordsDoesNotDependOnThem) {
  create();
  port.disk.hold_syncs(false);
  append_ten();
  port.simulation.run_for(milliseconds(5));
  port.disk.hold_syncs(true);
  append_ten();
  delete_below(5);
  ASSERT_TRUE(responds_within(seconds(3)));
  port.disk.hold_syncs(false);
  port.simulation.run_for(milliseconds(100));
  EXPECT_EQ(replica().view().log_start, Offset{5});
  EXPECT_EQ(audit.changes, 1);
}

TEST_F(UnsyncedRecords, AStalledDiskTimesTheDeletionOutBeforeItBegins) {
  create();
  append_ten();
  delete_below(5);
  ASSERT_TRUE(responds_within(seconds(3)));
  EXPECT_EQ(deleted().error_code, code(ErrorCode::kRequestTimedOut));
  port.disk.hold_syncs(false);
  port.simulation.run_for(milliseconds(100));
  EXPECT_EQ(replica().view().log_start, Offset{0});
  EXPECT_EQ(audit.changes, 0);
}

}  // namespace
}  // namespace barnabas::api
