#include "client/kafka_admin/record_scan.h"

#include <gtest/gtest.h>

#include <random>

#include "client/kafka_admin/record_times.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/testing/scripted_broker.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/metadata.h"
#include "kafka/records/builder.h"
#include "kafka/records/marker.h"

namespace barnabas::client {
namespace {

// One partition with transactions. Its leader returns at most three batches for each fetch.
class RecordScanTest : public testing::Test {
 protected:
  enum class Kind { kPlain, kOpen, kCommitted, kAborted, kMarker };

  RecordScanTest() {
    broker.on<kafka::MetadataRequest>(
        12, [this](const kafka::MetadataRequest&, int16_t version, kafka::MessageWriter& out) {
          kafka::MetadataResponse response;
          auto& node = response.brokers.emplace_back();
          node.node_id = 1;
          node.host = "127.0.0.1";
          node.port = broker.port();
          auto& topic = response.topics.emplace_back();
          topic.name = "board";
          topic.partitions.emplace_back().leader_id = 1;
          ASSERT_TRUE(response.write(out, version).ok());
        });
  }

  // Each record's timestamp is 1000 plus its offset. Producer 0 is not transactional.
  void append(int64_t producer, int records) {
    kafka::BatchBuilder builder({.base_offset = Offset(end()),
                                 .transactional = producer != 0,
                                 .producer_id = ProducerId(producer),
                                 .producer_epoch = ProducerEpoch(0)});
    for (int i = 0; i < records; ++i) {
      builder.append(1000 + end(), "k", "v");
      if (producer != 0) open[producer].push_back(end());
      kinds.push_back(producer == 0 ? Kind::kPlain : Kind::kOpen);
    }
    batches[end()] = builder.finish();
  }
  void finish(int64_t producer, bool commit) {
    if (!open.contains(producer)) return;
    for (const int64_t offset : open[producer]) {
      kinds[static_cast<size_t>(offset)] = commit ? Kind::kCommitted : Kind::kAborted;
    }
    if (!commit) aborted[end()] = {producer, open[producer].front()};
    open.erase(producer);
    std::string marker =
        kafka::marker_batch({ProducerId(producer), ProducerEpoch(0), commit, 0}, 1);
    store_big_endian<int64_t>(marker.data(), end());
    kinds.push_back(Kind::kMarker);
    batches[end()] = marker;
  }
  int64_t end() const { return std::ssize(kinds); }

  // Serves the log as it is now.
  void serve() {
    int64_t stable = end();
    for (const auto& [producer, offsets] : open) stable = std::min(stable, offsets.front());
    broker.on<kafka::FetchRequest>(
        12, [log = batches, index = aborted, high = end(), stable](
                const kafka::FetchRequest& request, int16_t version, kafka::MessageWriter& out) {
          const int64_t from = request.topics[0].partitions[0].fetch_offset;
          const bool committed = request.isolation_level == 1;
          std::string bytes;
          auto batch = log.upper_bound(from);
          for (int i = 0; i < 3 && batch != log.end(); ++i, ++batch) {
            if (batch->first <= (committed ? stable : high)) bytes += batch->second;
          }
          kafka::FetchResponse response;
          auto& partition = response.responses.emplace_back().partitions.emplace_back();
          partition.high_watermark = high;
          partition.records = Buffer::borrow(bytes);
          partition.aborted_transactions.emplace();
          for (auto one = index.lower_bound(from); committed && one != index.end(); ++one) {
            auto& entry = partition.aborted_transactions->emplace_back();
            entry.producer_id = one->second.first;
            entry.first_offset = one->second.second;
          }
          ASSERT_TRUE(response.write(out, version).ok());
        });
  }

  PartitionTimes times_at(int64_t offset) {
    auto found = cluster.record_times({{board, {offset}}});
    return found.has_value() ? found.value()[board]
                             : PartitionTimes{.times = {{-1, -1}}, .hidden = {}};
  }

  const TopicPartition board{"board", 0};
  ScriptedBroker broker;
  WireCluster cluster{{.bootstrap = broker.endpoint()}, {std::chrono::milliseconds(60'000)}};
  std::vector<Kind> kinds;                                 // by offset
  std::map<int64_t, std::string> batches;                  // by the offset after each
  std::map<int64_t, std::vector<int64_t>> open;            // offsets by producer
  std::map<int64_t, std::pair<int64_t, int64_t>> aborted;  // producer and first offset, by marker
};

TEST_F(RecordScanTest, AFetchOfTieredRecordsIsRepeatedAndNeverPassesForTheEnd) {
  append(0, 1);
  // Only the third fetch finds the records loaded.
  broker.on<kafka::FetchRequest>(
      12, [bytes = batches.begin()->second, fetches = std::make_shared<int>()](
              const kafka::FetchRequest&, int16_t version, kafka::MessageWriter& out) {
        kafka::FetchResponse response;
        auto& partition = response.responses.emplace_back().partitions.emplace_back();
        partition.high_watermark = 1;
        if (++*fetches == 3) partition.records = Buffer::borrow(bytes);
        ASSERT_TRUE(response.write(out, version).ok());
      });
  const auto fetch = [&](int64_t offset) {
    return fetch_from_leader(cluster.pool(), board, offset, kSmallFetchBytes, "read").value();
  };
  EXPECT_EQ(fetch(0).batches, batches.begin()->second);
  EXPECT_EQ(fetch(0).code, kRecordsNotReady);
  EXPECT_EQ(fetch(1).code, ErrorCode::kNone);
}

TEST_F(RecordScanTest, NothingIsUnreadBeforeAMarkerAndAbortedRecords) {
  append(1, 2);
  finish(1, true);
  for (int i = 0; i < 4; ++i) append(1, 3);
  finish(1, false);
  serve();
  const PartitionTimes found = times_at(2);
  EXPECT_TRUE(found.times.empty());
  EXPECT_EQ(found.hidden.visible(2, end()), 0);
  EXPECT_EQ(times_at(1).times.at(1), 1001);
}

TEST_F(RecordScanTest, TheRecordsOfAnOpenTransactionAreUnread) {
  append(1, 2);
  finish(1, true);
  append(2, 2);
  serve();
  const PartitionTimes found = times_at(2);
  EXPECT_EQ(found.times.at(2), 1003);
  EXPECT_EQ(found.hidden.visible(2, end()), 2);
}

TEST_F(RecordScanTest, ALargeBatchIsTimedWithoutItsRecordsAndItsBytesAreCounted) {
  kafka::BatchBuilder builder({.codec = kafka::Codec::kZstd});
  const std::string text(kMaxTimedBatchBytes, 'x');
  builder.append(1000, "k", text);
  builder.append(1001, "k", "v");
  kinds.assign(2, Kind::kPlain);
  batches[end()] = builder.finish();
  serve();
  TimeReads reads;
  auto found = read_record_times(cluster.pool(), {{board, {1}}}, reads);
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found.value()[board].times.at(1), 1000);
  EXPECT_EQ(reads.bytes, std::ssize(batches[end()]));
}

TEST_F(RecordScanTest, AScanEndsAtItsByteLimit) {
  for (int i = 0; i < 10; ++i) append(0, 1);
  serve();
  EXPECT_FALSE(RecordScan(cluster.pool(), board, Isolation::kReadCommitted, 1).read(0, end()));
  EXPECT_EQ(broker.asked(kafka::FetchRequest::kApiKey), 1);
}

TEST_F(RecordScanTest, TheLastRecordsOfRandomLogsAreFoundExactly) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    kinds = {};
    batches = {};
    aborted = {};
    for (int step = 0; step < 30; ++step) {
      const auto producer = static_cast<int64_t>(random() % 4);
      if (random() % 2 == 0) append(producer, static_cast<int>(1 + random() % 3));
      if (random() % 2 == 0) finish(producer, random() % 2 == 0);
    }
    for (int64_t producer = 1; producer < 4; ++producer) finish(producer, false);
    serve();
    for (const Isolation isolation : {Isolation::kReadCommitted, Isolation::kReadUncommitted}) {
      int64_t count = 0;
      for (int64_t offset = end() - 1; offset >= 0; --offset) {
        const Kind kind = kinds[static_cast<size_t>(offset)];
        const bool skipped = kind == Kind::kAborted && isolation == Isolation::kReadCommitted;
        if (kind == Kind::kMarker || skipped) continue;
        RecordScan scan(cluster.pool(), board, isolation, kMaxScanBytes);
        ASSERT_EQ(scan.start_of_last(++count, 0, end()), offset) << "seed " << seed;
        ASSERT_EQ(scan.hidden().visible(offset, end()), count) << "seed " << seed;
      }
      RecordScan scan(cluster.pool(), board, isolation, kMaxScanBytes);
      EXPECT_EQ(scan.start_of_last(count + 1, 0, end()), 0) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace barnabas::client
