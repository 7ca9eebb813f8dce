#include "kafka/messages/fetch.h"

#include <absl/functional/function_ref.h>
#include <gtest/gtest.h>

#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/errors.h"
#include "kafka/extensions/leader_check.h"
#include "kafka/extensions/on_disk.h"
#include "kafka/messages/durable_report.h"
#include "kafka/records/batch.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;
using std::chrono::milliseconds;
using std::chrono::seconds;

class Fetch : public testing::Test {
 protected:
  Fetch() : client(port.connect()) {}

  // Appends as a client with acks=1, and lets the disk catch up.
  void append(const Uuid& topic, int32_t index, const Buffer& records) {
    const auto answer = port.partitions.find({topic, PartitionIndex{index}})
                            ->produce(records, 1, port.broker.now() + seconds(1), port.broker,
                                      [](partition::ProduceResult) {});
    ASSERT_TRUE(answer.has_value());
    ASSERT_EQ(answer->error, ErrorCode::kNone) << answer->message;
    port.simulation.run_for(milliseconds(5));
  }
  struct Asked {
    int32_t index = 0;
    int64_t offset = 0;
    int32_t max_bytes = 1 << 20;
  };
  static FetchRequest request(std::string_view name, const Uuid& id, std::vector<Asked> asked,
                              int32_t wait_ms = 0, int32_t min_bytes = 1) {
    FetchRequest out;
    out.max_wait_ms = wait_ms;
    out.min_bytes = min_bytes;
    out.max_bytes = 50 << 20;
    auto& topic = out.topics.emplace_back();
    topic.topic = name;
    topic.topic_id = id;
    for (const Asked& one : asked) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition = one.index;
      partition.fetch_offset = one.offset;
      partition.partition_max_bytes = one.max_bytes;
    }
    return out;
  }
  Answer<FetchResponse> call(const FetchRequest& message, int16_t version) {
    return port.call<FetchResponse>(*client, message, version, seconds(70));
  }
  static size_t bytes(const FetchResponse::PartitionData& data) {
    return data.records.has_value() ? data.records->size() : 0;
  }

  KafkaPort port;
  std::unique_ptr<RawClient> client;
};

TEST_F(Fetch, AllVersionsReturnWhatWasProducedByteForByte) {
  const Uuid id = port.add_topic("board");
  const Buffer records = batch_of(3);
  append(id, 0, records);
  for (int16_t version = 4; version <= 18; ++version) {
    const auto answer =
        call(request(version < 13 ? "board" : "", version < 13 ? Uuid() : id, {{}}), version);
    ASSERT_EQ(answer.body.responses.size(), 1u) << version;
    const auto& out = answer.body.responses[0].partitions.at(0);
    EXPECT_EQ(out.error_code, 0);
    EXPECT_EQ(out.high_watermark, 3);
    EXPECT_EQ(out.last_stable_offset, 3);
    ASSERT_TRUE(out.records.has_value());
    EXPECT_EQ(out.records->view().substr(16), records.view().substr(16));
    EXPECT_FALSE(out.aborted_transactions.has_value());
  }
}

TEST_F(Fetch, ALongPollIsAnsweredWhenARecordComes) {
  const Uuid id = port.add_topic("board");
  client->send(request_frame(request("board", id, {{}}, 60'000), 11, 1));
  port.simulation.run_for(milliseconds(500));
  EXPECT_TRUE(client->frames.empty());
  append(id, 0, batch_of(1));
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 11);
  EXPECT_GT(bytes(answer.body.responses[0].partitions[0]), 0u);
}

TEST_F(Fetch, IsCountedByWhoAsksAndWithoutTheTimeThatItWaited) {
  const Uuid id = port.add_topic("board");
  call(request("board", id, {{}}, 300), 11);
  FetchRequest of_nobody = request("", id, {{}});
  of_nobody.replica_state.replica_id = 7;
  call(of_nobody, 17);
  EXPECT_EQ(port.metrics.fetches_of_consumers.requests.value(), 1);
  EXPECT_EQ(port.metrics.fetches_of_consumers.errors.value(), 0);
  EXPECT_GE(port.metrics.fetches_of_consumers.remote.snapshot().quantile(0.5), 200'000);
  EXPECT_LE(port.metrics.fetches_of_consumers.local.snapshot().quantile(0.5), 1'000);
  EXPECT_EQ(port.metrics.fetches_of_followers.requests.value(), 1);
  EXPECT_EQ(port.metrics.fetches_of_followers.errors.value(), 1);
}

TEST_F(Fetch, ALongPollEndsEmptyWhenItsTimeIsOver) {
  const Uuid id = port.add_topic("board");
  const Instant before = port.simulation.now();
  const auto answer = call(request("board", id, {{}}, 300), 11);
  EXPECT_GE(port.simulation.now() - before, milliseconds(300));
  EXPECT_LT(port.simulation.now() - before, milliseconds(320));
  EXPECT_EQ(bytes(answer.body.responses[0].partitions[0]), 0u);
  EXPECT_EQ(answer.body.responses[0].partitions[0].error_code, 0);
}

TEST_F(Fetch, ALimitBelowOneBatchStillGivesOne) {
  const Uuid id = port.add_topic("board");
  append(id, 0, batch_of(3));
  append(id, 0, batch_of(3));
  for (const int32_t limit : {0, 1}) {
    const auto answer = call(request("board", id, {{0, 0, limit}}), 11);
    EXPECT_EQ(bytes(answer.body.responses[0].partitions[0]), batch_of(3).size()) << limit;
  }
}

TEST_F(Fetch, MinBytesGathersSeveralAppends) {
  const Uuid id = port.add_topic("board");
  const size_t one = batch_of(1).size();
  append(id, 0, batch_of(1));
  client->send(
      request_frame(request("board", id, {{}}, 60'000, static_cast<int32_t>(3 * one)), 11, 1));
  port.simulation.run_for(milliseconds(50));
  append(id, 0, batch_of(1));
  EXPECT_TRUE(client->frames.empty());
  append(id, 0, batch_of(1));
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 11);
  EXPECT_EQ(bytes(answer.body.responses[0].partitions[0]), 3 * one);
}

TEST_F(Fetch, AWaitForManyBytesDoesNotReadThemAnewWithEachAppend) {
  constexpr int kAppends = 100;
  const Uuid id = port.add_topic("board");
  const int32_t all = kAppends * static_cast<int32_t>(batch_of(1).size());
  client->send(request_frame(request("board", id, {{}}, 60'000, all), 11, 1));
  for (int i = 0; i < kAppends; ++i) {
    EXPECT_TRUE(client->frames.empty());
    append(id, 0, batch_of(1));
  }
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 11);
  EXPECT_EQ(bytes(answer.body.responses[0].partitions[0]), static_cast<size_t>(all));
  const auto replica = port.partitions.find({id, PartitionIndex{0}});
  EXPECT_EQ(replica->view().traffic.bytes_out, all);
  EXPECT_EQ(replica->view().traffic.fetch_requests, 1);
  EXPECT_LE(replica->view().traffic.bytes_read, 2 * all);
}

TEST_F(Fetch, AnAppendCostsAWaitForMinBytesTheSameWithTenTimesThePartitions) {
  constexpr int32_t kAppends = 4;
  const auto one = static_cast<int32_t>(batch_of(1).size());
  const auto lookups_of_appends = [&](int32_t partitions, bool in_session) {
    const Uuid id =
        port.add_topic(std::to_string(partitions) + (in_session ? "s" : ""), partitions);
    std::vector<Asked> all;
    for (int32_t index = 0; index < partitions; ++index) {
      append(id, index, batch_of(1));
      all.push_back({index});
    }
    const auto lookups = [&] {
      int64_t sum = 0;
      for (const Asked& asked : all) {
        sum += port.partitions.find({id, PartitionIndex{asked.index}})->view().traffic.lookups;
      }
      return sum;
    };
    FetchRequest message = request("", id, all);
    if (in_session) {
      message.session_epoch = 0;
      message.session_id = call(message, 17).body.session_id;
      message.session_epoch = 1;
    }
    message.max_wait_ms = 60'000;
    message.min_bytes = (partitions + kAppends + 1) * one;
    client->frames.clear();
    client->send(request_frame(message, 17, 1));
    port.simulation.run_for(milliseconds(50));
    const int64_t before = lookups();
    for (int32_t i = 0; i < kAppends; ++i) append(id, i % 2, batch_of(1));
    const int64_t cost = lookups() - before;
    EXPECT_TRUE(client->frames.empty());

    append(id, 2, batch_of(1));
    EXPECT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
    const auto answer = parse_answer<FetchResponse>(client->frames.at(0), 17);
    size_t received = 0;
    for (const auto& data : answer.body.responses.at(0).partitions) received += bytes(data);
    EXPECT_EQ(received, static_cast<size_t>(message.min_bytes));
    client->frames.clear();
    return cost;
  };
  for (const bool in_session : {false, true}) {
    const int64_t few = lookups_of_appends(3, in_session);
    EXPECT_GE(few, kAppends);
    EXPECT_EQ(lookups_of_appends(30, in_session), few) << in_session;
  }
}

TEST_F(Fetch, BytesBeyondThePartitionLimitCountForMinBytes) {
  const Uuid id = port.add_topic("board");
  const int32_t one = static_cast<int32_t>(batch_of(1).size());
  const int32_t limit = 2 * one + one / 2;
  const FetchRequest message = request("board", id, {{0, 0, limit}}, 60'000, limit);
  for (int i = 0; i < 2; ++i) append(id, 0, batch_of(1));
  client->send(request_frame(message, 11, 1));
  port.simulation.run_for(milliseconds(50));
  EXPECT_TRUE(client->frames.empty());
  append(id, 0, batch_of(1));
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
  const auto parked = parse_answer<FetchResponse>(client->frames[0], 11);
  EXPECT_EQ(bytes(parked.body.responses[0].partitions[0]), static_cast<size_t>(2 * one));
  client->frames.clear();

  const Instant before = port.simulation.now();
  const auto at_once = call(message, 11);
  EXPECT_LT(port.simulation.now() - before, milliseconds(20));
  EXPECT_EQ(bytes(at_once.body.responses[0].partitions[0]), static_cast<size_t>(2 * one));
}

TEST_F(Fetch, BytesBeyondOneReadOfTheLogCountForMinBytes) {
  const Uuid id = port.add_topic("board");
  // Together more than a chunk of the tail cache; a read ends with the chunk.
  for (int i = 0; i < 2; ++i) append(id, 0, batch_of(1, std::string(300'000, 'x')));
  const Instant before = port.simulation.now();
  const auto answer = call(request("board", id, {{}}, 60'000, 500'000), 11);
  EXPECT_LT(port.simulation.now() - before, milliseconds(20));
  EXPECT_GT(bytes(answer.body.responses[0].partitions[0]), 300'000u);
}

TEST_F(Fetch, APartitionLimitBelowMinBytesDoesNotSpin) {
  const Uuid id = port.add_topic("board");
  for (int i = 0; i < 4; ++i) append(id, 0, batch_of(1));
  const int32_t one = static_cast<int32_t>(batch_of(1).size());
  const uint64_t before = port.simulation.events_run();
  const auto answer = call(request("board", id, {{0, 0, one}}, 1000, 3 * one), 11);
  EXPECT_EQ(bytes(answer.body.responses[0].partitions[0]), static_cast<size_t>(one));
  EXPECT_LT(port.simulation.events_run() - before, 100u);
}

TEST_F(Fetch, AChangeOfLeadershipIsToldToWhomAPartitionLimitLetsWait) {
  const Uuid id = port.add_topic("board");
  for (int i = 0; i < 4; ++i) append(id, 0, batch_of(1));
  const int32_t one = static_cast<int32_t>(batch_of(1).size());
  client->send(request_frame(request("board", id, {{0, 0, one}}, 60'000, 3 * one), 11, 1));
  port.simulation.run_for(milliseconds(50));
  EXPECT_TRUE(client->frames.empty());
  proto::PartitionChange nobody;
  nobody.set_leader(kNoBroker.value());
  nobody.set_leader_epoch(2);
  port.change_partition({id, PartitionIndex{0}}, nobody);
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 11);
  EXPECT_EQ(answer.body.responses[0].partitions[0].error_code, 6);
}

TEST_F(Fetch, TheFirstPartitionGivesOneBatchEvenAboveAllLimits) {
  const Uuid id = port.add_topic("board", 2);
  append(id, 0, batch_of(1, std::string(50'000, 'x')));
  append(id, 1, batch_of(1, std::string(50'000, 'x')));
  FetchRequest message = request("board", id, {{0, 0, 10}, {1, 0, 10}});
  message.max_bytes = 10;
  const auto answer = call(message, 11);
  EXPECT_GT(bytes(answer.body.responses[0].partitions[0]), 50'000u);
  EXPECT_EQ(bytes(answer.body.responses[0].partitions[1]), 0u);
}

TEST_F(Fetch, MaxBytesBoundsTheWhole) {
  const Uuid id = port.add_topic("board", 3);
  for (int32_t index = 0; index < 3; ++index)
    append(id, index, batch_of(1, std::string(1000, 'x')));
  for (const bool by_client : {true, false}) {
    FetchRequest message = request("board", id, {{0}, {1}, {2}});
    if (by_client) {
      message.max_bytes = 2500;
    } else {
      metadata::BrokerSettings settings;
      settings.fetch_max_bytes = 2500;
      port.options().settings.set(settings);
    }
    const auto answer = call(message, 11);
    const auto& out = answer.body.responses[0].partitions;
    EXPECT_GT(bytes(out[0]), 0u);
    EXPECT_GT(bytes(out[1]), 0u);
    EXPECT_EQ(bytes(out[2]), 0u) << by_client;
  }
}

TEST_F(Fetch, ErrorsAreToldAtOnce) {
  const Uuid id = port.add_topic("board");
  EXPECT_EQ(
      call(request("nowhere", Uuid(), {{}}, 60'000), 11).body.responses[0].partitions[0].error_code,
      3);
  EXPECT_EQ(call(request("", Uuid::make(*port.random), {{}}, 60'000), 13)
                .body.responses[0]
                .partitions[0]
                .error_code,
            100);
  EXPECT_EQ(
      call(request("board", id, {{0, 99}}, 60'000), 11).body.responses[0].partitions[0].error_code,
      1);
  EXPECT_EQ(
      call(request("board", id, {{5, 0}}, 60'000), 11).body.responses[0].partitions[0].error_code,
      3);
}

TEST_F(Fetch, ANonLeaderNamesTheLeader) {
  port.register_broker(2, 6, "10.0.0.2", 9094);
  const Uuid id = port.add_topic("elsewhere", 1, {2}, 2);
  const auto answer = call(request("", id, {{}}), 16);
  EXPECT_EQ(answer.body.responses[0].partitions[0].error_code, 6);
  EXPECT_EQ(answer.body.responses[0].partitions[0].current_leader.leader_id, 2);
  ASSERT_EQ(answer.body.node_endpoints.size(), 1u);
  EXPECT_EQ(answer.body.node_endpoints[0].port, 9094);
}

TEST_F(Fetch, MorePartitionsThanThereAreAreNotKept) {
  const Uuid id = port.add_topic("board");
  FetchRequest many = request("board", id, {{}});
  many.topics[0].partitions.assign(20'000, many.topics[0].partitions[0]);
  EXPECT_EQ(call(many, 12).body.error_code, 42);
  many.session_epoch = 0;
  EXPECT_EQ(call(many, 13).body.error_code, 42);
  many.topics[0].partitions.resize(1);
  EXPECT_EQ(call(many, 13).body.error_code, 0);
}

TEST_F(Fetch, AStorageErrorIsNotForVersionsBefore6) {
  const Uuid id = port.add_topic("board");
  port.disk.fail_syncs(1);
  append(id, 0, batch_of(1));
  EXPECT_EQ(call(request("board", id, {{}}), 5).body.responses[0].partitions[0].error_code, 6);
  EXPECT_EQ(call(request("board", id, {{}}), 6).body.responses[0].partitions[0].error_code, 56);
}

TEST_F(Fetch, ATopicOfZstdIsNotForVersionsBefore10) {
  const Uuid id = port.add_topic("board");
  kafka::BatchOptions options;
  options.codec = kafka::Codec::kZstd;
  append(id, 0, batch_of(9, std::string(100, 'x'), options));
  EXPECT_EQ(call(request("board", id, {{}}), 4).body.responses[0].partitions[0].error_code, 0)
      << "a producer has chosen it";
  port.configure(metadata::ResourceType::kTopic, "board", "compression.type", "zstd");
  EXPECT_EQ(call(request("board", id, {{}}), 9).body.responses[0].partitions[0].error_code, 76);
  EXPECT_EQ(call(request("board", id, {{}}), 10).body.responses[0].partitions[0].error_code, 0);
}

// CVE-2018-1288: whoever claims to be a replica must prove it.
TEST_F(Fetch, AReplicaMustBeRegisteredWithTheEpochItClaims) {
  const Uuid id = port.add_topic("board");
  FetchRequest old = request("board", id, {{}});
  old.replica_id = 2;
  EXPECT_EQ(call(old, 11).body.error_code, 31);
  FetchRequest message = request("", id, {{}});
  message.replica_state.replica_id = 2;
  message.replica_state.replica_epoch = 6;
  EXPECT_EQ(call(message, 17).body.error_code, 77);
  port.register_broker(2, 6, "127.0.0.1", 9094);
  message.replica_state.replica_epoch = 5;
  EXPECT_EQ(call(message, 17).body.error_code, 77);
  message.replica_state.replica_epoch = port.epoch_of(2).value();
  EXPECT_EQ(call(message, 17).body.error_code, 0);
}

TEST_F(Fetch, S16_ADurableReportIsTakenFromRegisteredBrokersOnlyAndAnsweredAtOnce) {
  port.register_broker(2, 6, "127.0.0.1", 9094);
  const Uuid id = port.add_topic("board", 1, {1, 2});
  append(id, 0, batch_of(3));
  kafka::DurableReportRequest report;
  report.broker_id = 2;
  report.broker_epoch = 99;
  auto& topic = report.topics.emplace_back();
  topic.topic_id = id;
  auto& line = topic.partitions.emplace_back();
  line.leader_epoch = 1;
  line.durable_end = 3;
  line.epoch_before_end = 1;
  EXPECT_EQ(port.call<kafka::DurableReportResponse>(*client, report, 0).body.error_code, 77);
  report.broker_id = 9;
  EXPECT_EQ(port.call<kafka::DurableReportResponse>(*client, report, 0).body.error_code, 31);

  // The follower's fetch of offset 3 proves what it has; its report then moves the high watermark.
  FetchRequest fetch = request("", id, {{0, 3}});
  fetch.replica_state.replica_id = 2;
  fetch.replica_state.replica_epoch = port.epoch_of(2).value();
  fetch.topics[0].partitions[0].current_leader_epoch = 1;
  fetch.topics[0].partitions[0].last_fetched_epoch = 1;
  EXPECT_EQ(call(fetch, 17).body.responses[0].partitions[0].error_code, 0);
  report.broker_id = 2;
  report.broker_epoch = port.epoch_of(2).value();
  const auto answer = port.call<kafka::DurableReportResponse>(*client, report, 0);
  EXPECT_EQ(answer.body.error_code, 0);
  EXPECT_EQ(answer.body.topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(answer.body.topics[0].partitions[0].high_watermark, 3);
}

TEST_F(Fetch, ALeaderCheckMustBeWellFormedAndAboutItsSender) {
  const auto error_for = [&](std::string_view check) {
    kafka::DurableReportRequest report;
    report.broker_id = 2;
    report.unknown_tags.add({kafka::kLeaderCheckTag, check});
    return port.call<kafka::DurableReportResponse>(*client, report, 0).body.error_code;
  };
  proto::LeaderCheck check;
  check.set_broker(2);
  EXPECT_EQ(error_for(check.SerializeAsString()), 0);
  check.set_broker(3);
  EXPECT_EQ(error_for(check.SerializeAsString()), 42);
  EXPECT_EQ(error_for("\xff"), 42);
}

TEST_F(Fetch, S16_AFollowersFetchMayBeItsReport) {
  port.register_broker(2, 6, "127.0.0.1", 9094);
  const Uuid id = port.add_topic("board", 1, {1, 2});
  append(id, 0, batch_of(3));
  FetchRequest fetch = request("", id, {{0, 3}});
  auto& line = fetch.topics[0].partitions[0];
  line.current_leader_epoch = 1;
  line.last_fetched_epoch = 1;
  kafka::say_on_disk(line.unknown_tags);
  EXPECT_EQ(call(fetch, 17).body.responses[0].partitions[0].high_watermark, 0);  // who says so?
  fetch.replica_state.replica_id = 2;
  fetch.replica_state.replica_epoch = port.epoch_of(2).value();
  fetch.session_epoch = 0;
  const auto opened = call(fetch, 17);
  EXPECT_EQ(opened.body.responses[0].partitions[0].high_watermark, 3);

  append(id, 0, batch_of(2));
  fetch.session_id = opened.body.session_id;
  fetch.session_epoch = 1;
  line.fetch_offset = 5;
  line.unknown_tags = {};
  call(fetch, 17);
  fetch.session_epoch = 2;
  kafka::say_on_disk(line.unknown_tags);
  EXPECT_EQ(call(fetch, 17).body.responses[0].partitions[0].high_watermark, 5);
}

// ---- Sessions ----

TEST_F(Fetch, ASessionTellsOnlyWhatIsNew) {
  const Uuid id = port.add_topic("board", 3);
  FetchRequest message = request("", id, {{0}, {1}, {2}});
  message.session_epoch = 0;
  const auto full = call(message, 17);
  const int32_t session = full.body.session_id;
  ASSERT_NE(session, 0);
  EXPECT_EQ(full.body.responses[0].partitions.size(), 3u);

  append(id, 1, batch_of(1));
  FetchRequest next;
  next.session_id = session;
  next.session_epoch = 1;
  next.max_wait_ms = 0;
  const auto news = call(next, 17);
  EXPECT_EQ(news.body.session_id, session);
  ASSERT_EQ(news.body.responses.size(), 1u);
  ASSERT_EQ(news.body.responses[0].partitions.size(), 1u);
  EXPECT_EQ(news.body.responses[0].partitions[0].partition_index, 1);

  // The client says how far it is now; nothing is new.
  FetchRequest moved = request("", id, {{1, 1}});
  moved.session_id = session;
  moved.session_epoch = 2;
  EXPECT_TRUE(call(moved, 17).body.responses.empty());

  FetchRequest forget;
  forget.session_id = session;
  forget.session_epoch = 3;
  auto& forgotten = forget.forgotten_topics_data.emplace_back();
  forgotten.topic_id = id;
  forgotten.partitions = {1};
  call(forget, 17);
  append(id, 1, batch_of(1));
  next.session_epoch = 4;
  EXPECT_TRUE(call(next, 17).body.responses.empty());
}

// Only partitions with something to tell are looked at, and none may be forgotten over that.
TEST_F(Fetch, ASessionHearsOfPartitionsThatHadNothing) {
  constexpr int32_t kPartitions = 50;
  const Uuid id = port.add_topic("board", kPartitions);
  FetchRequest full = request("", id, {});
  for (int32_t i = 0; i < kPartitions; ++i) full.topics[0].partitions.emplace_back().partition = i;
  full.session_epoch = 0;
  FetchRequest next;
  next.session_id = call(full, 17).body.session_id;
  next.session_epoch = 0;
  next.min_bytes = 1;
  next.max_wait_ms = 60'000;
  const auto tells = [&](int32_t partition, absl::FunctionRef<void()> meanwhile) {
    ++next.session_epoch;
    client->frames.clear();
    client->send(request_frame(next, 17, 1));
    port.simulation.run_for(milliseconds(5));
    meanwhile();
    ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
    const auto answer = parse_answer<FetchResponse>(client->frames[0], 17);
    ASSERT_EQ(answer.body.responses.size(), 1u);
    ASSERT_EQ(answer.body.responses[0].partitions.size(), 1u);
    EXPECT_EQ(answer.body.responses[0].partitions[0].partition_index, partition);
    next.topics = request("", id, {{partition, 1}}).topics;
  };
  tells(7, [&] { append(id, 7, batch_of(1)); });
  // While nobody asks.
  append(id, 9, batch_of(1));
  tells(9, [] {});
  // The last one takes the place of one that is not asked for any more.
  auto& forgotten = next.forgotten_topics_data.emplace_back();
  forgotten.topic_id = id;
  forgotten.partitions = {0};
  tells(kPartitions - 1, [&] {
    append(id, 0, batch_of(1));
    append(id, kPartitions - 1, batch_of(1));
  });
  next.forgotten_topics_data.clear();
  append(id, 3, batch_of(1));
  tells(3, [] {});
}

TEST_F(Fetch, WithoutASessionAWaitReadsThePartitionsThatGotRecords) {
  const Uuid id = port.add_topic("board", 4);
  append(id, 0, batch_of(1));
  const auto one = static_cast<int32_t>(batch_of(1).size());
  client->send(request_frame(request("board", id, {{0}, {1}, {2}, {3}}, 60'000, 3 * one), 11, 1));
  for (const int32_t partition : {3, 1}) {
    port.simulation.run_for(milliseconds(5));
    ASSERT_TRUE(client->frames.empty());
    append(id, partition, batch_of(1));
  }
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 11);
  ASSERT_EQ(answer.body.responses.at(0).partitions.size(), 4u);
  for (const auto& data : answer.body.responses[0].partitions) {
    const bool has_record = data.partition_index != 2;
    EXPECT_EQ(bytes(data), has_record ? batch_of(1).size() : 0) << data.partition_index;
    EXPECT_EQ(data.high_watermark, has_record ? 1 : 0) << data.partition_index;
  }
}

TEST_F(Fetch, AFollowerThatLeftTheIsrOfAQuietPartitionIsProposedAgain) {
  port.register_broker(2, 6, "127.0.0.1", 9094);
  const Uuid id = port.add_topic("board", 1, {1, 2});
  FetchRequest message = request("", id, {{0}}, 500);
  message.replica_state.replica_id = 2;
  message.replica_state.replica_epoch = port.epoch_of(2).value();
  message.topics[0].partitions[0].current_leader_epoch = 1;
  message.topics[0].partitions[0].log_start_offset = 0;
  message.session_epoch = 0;
  message.session_id = call(message, 17).body.session_id;
  message.topics.clear();
  port.partitions.find({id, PartitionIndex{0}})
      ->report({BrokerId{2}, port.epoch_of(2), {}},
               {LeaderEpoch{1}, Offset{0}, kNoLeaderEpoch, Offset{0}});
  const auto send_next = [&] {
    ++message.session_epoch;
    client->frames.clear();
    client->send(request_frame(message, 17, 1));
    port.simulation.run_for(milliseconds(5));
  };
  const auto answered = [&] { return !client->frames.empty(); };
  send_next();
  proto::PartitionChange shrink;
  shrink.mutable_in_sync()->add_ids(1);
  port.change_partition({id, PartitionIndex{0}}, shrink);
  ASSERT_TRUE(port.until(answered, seconds(1)));
  EXPECT_TRUE(port.session.proposals.empty()) << "that request is older than the change";
  send_next();
  ASSERT_EQ(port.session.proposals.size(), 1u);
  EXPECT_EQ(port.session.proposals[0].in_sync.size(), 2u);
}

TEST_F(Fetch, AParkedFetchLearnsThatTheTopicIsDeleted) {
  const Uuid id = port.add_topic("board", 2);
  append(id, 0, batch_of(1));
  FetchRequest full = request("", id, {{0}, {1}});
  full.session_epoch = 0;
  FetchRequest next = request("", id, {{0}}, 60'000, 10'000);
  next.session_id = call(full, 17).body.session_id;
  next.session_epoch = 1;
  client->frames.clear();
  client->send(request_frame(next, 17, 1));
  port.simulation.run_for(milliseconds(5));
  ASSERT_TRUE(client->frames.empty());
  const auto replicas = std::exchange(port.partitions.replicas, {});
  port.remove_topic(id);
  for (const auto& [gone, replica] : replicas) replica->abandon();
  ASSERT_TRUE(port.until([&] { return !client->frames.empty(); }, milliseconds(20)));
  const auto answer = parse_answer<FetchResponse>(client->frames[0], 17);
  ASSERT_EQ(answer.body.responses.size(), 1u);
  for (const auto& partition : answer.body.responses[0].partitions) {
    EXPECT_NE(partition.error_code, 0) << partition.partition_index;
  }
}

// It may have heard it as the follower of an epoch that is over, and forgotten it with that.
TEST_F(Fetch, ASessionTellsAReplicaWhereTheLogStartsUntilItsOwnStartsThere) {
  port.register_broker(2, 6, "127.0.0.1", 9094);
  const Uuid id = port.add_topic("board", 1, {1, 2});
  append(id, 0, batch_of(3));
  const auto of_replica = [&](FetchRequest message, int32_t session, int32_t epoch) {
    message.session_id = session;
    message.session_epoch = epoch;
    message.replica_state.replica_id = 2;
    message.replica_state.replica_epoch = port.epoch_of(2).value();
    return message;
  };
  FetchRequest from = request("", id, {{0, 3}});
  from.topics[0].partitions[0].current_leader_epoch = 1;
  from.topics[0].partitions[0].last_fetched_epoch = 1;
  from.topics[0].partitions[0].log_start_offset = 0;
  const int32_t session = call(of_replica(from, 0, 0), 17).body.session_id;
  ASSERT_NE(session, 0);
  const auto leader = port.partitions.find({id, PartitionIndex{0}});
  leader->report({BrokerId{2}, port.epoch_of(2), {}},
                 {LeaderEpoch{1}, Offset{3}, LeaderEpoch{1}, Offset{0}});
  EXPECT_FALSE(leader
                   ->delete_records(Offset{2}, port.broker.now() + seconds(1), port.broker,
                                    [](const partition::DeleteRecordsResult&) {})
                   .has_value());
  for (int32_t epoch = 1; epoch <= 2; ++epoch) {
    const auto told = call(of_replica(FetchRequest(), session, epoch), 17);
    ASSERT_EQ(told.body.responses.size(), 1u) << epoch;
    EXPECT_EQ(told.body.responses[0].partitions.at(0).log_start_offset, 2);
  }
  from.topics[0].partitions[0].log_start_offset = 2;
  // It repeats its offset, so it may have missed the high watermark.
  const auto again = call(of_replica(from, session, 3), 17);
  EXPECT_EQ(again.body.responses.at(0).partitions.at(0).high_watermark, 3);
  EXPECT_TRUE(call(of_replica(FetchRequest(), session, 4), 17).body.responses.empty());
}

TEST_F(Fetch, ASessionOutOfStepIsRefused) {
  const Uuid id = port.add_topic("board");
  FetchRequest message = request("", id, {{}});
  message.session_epoch = 0;
  const int32_t session = call(message, 17).body.session_id;
  FetchRequest next;
  next.session_id = session;
  next.session_epoch = 2;
  EXPECT_EQ(call(next, 17).body.error_code, 71);
  next.session_id = session + 1;
  next.session_epoch = 1;
  EXPECT_EQ(call(next, 17).body.error_code, 70);
  next.session_id = session;
  next.session_epoch = -1;
  call(next, 17);
  next.session_epoch = 1;
  EXPECT_EQ(call(next, 17).body.error_code, 70);
}

TEST_F(Fetch, ASecondRequestOfASessionThatIsParkedIsRefused) {
  const Uuid id = port.add_topic("board");
  FetchRequest message = request("", id, {{}});
  message.session_epoch = 0;
  const int32_t session = call(message, 17).body.session_id;
  FetchRequest next;
  next.session_id = session;
  next.session_epoch = 1;
  next.max_wait_ms = 10'000;
  next.min_bytes = 1;
  client->send(request_frame(next, 17, 100));
  auto other = port.connect();
  next.session_epoch = 2;
  const auto refused = port.call<FetchResponse>(*other, next, 17);
  EXPECT_EQ(refused.body.error_code, 71);
}

TEST_F(Fetch, AReplicaHasOneSession) {
  const Uuid id = port.add_topic("board");
  port.register_broker(2, 6, "127.0.0.1", 9094);
  FetchRequest message = request("", id, {{}});
  message.session_epoch = 0;
  call(message, 17);
  message.replica_state.replica_id = 2;
  message.replica_state.replica_epoch = port.epoch_of(2).value();
  for (int i = 0; i < 2; ++i) call(message, 17);
  EXPECT_EQ(port.sessions.size(), 2u);
}

TEST_F(Fetch, WithoutAFreeSlotAConsumerGoesWithoutASessionAndAReplicaTakesOne) {
  const Uuid id = port.add_topic("board");
  port.register_broker(2, 6, "127.0.0.1", 9094);
  FetchRequest message = request("", id, {{}});
  message.session_epoch = 0;
  for (int i = 0; i < 3; ++i) EXPECT_NE(call(message, 17).body.session_id, 0);
  EXPECT_EQ(call(message, 17).body.session_id, 0);
  message.replica_state.replica_id = 2;
  message.replica_state.replica_epoch = port.epoch_of(2).value();
  EXPECT_NE(call(message, 17).body.session_id, 0);
  EXPECT_EQ(port.sessions.size(), 3u);
}

TEST(FollowerSessions, EachFetcherKeepsItsOwn) {
  const std::unique_ptr<Random> random = seeded_random(1);
  api::FetchSessions sessions(10, std::chrono::minutes(1), 10, *random, nullptr);
  for (const uint8_t fetcher : {uint8_t{0}, uint8_t{1}, uint8_t{2}, uint8_t{1}})
    sessions.open(BrokerId{2}, {}, "", Uuid(), fetcher);
  EXPECT_EQ(sessions.size(), 3u);
}

TEST(FollowerSessions, EachLogDirectoryKeepsItsOwn) {
  const std::unique_ptr<Random> random = seeded_random(1);
  api::FetchSessions sessions(10, std::chrono::minutes(1), 10, *random, nullptr);
  const Uuid first = Uuid::make(*random);
  for (const Uuid& directory : {first, Uuid::make(*random), first})
    sessions.open(BrokerId{2}, {}, "", directory);
  EXPECT_EQ(sessions.size(), 2u);
}

}  // namespace
}  // namespace barnabas::api
