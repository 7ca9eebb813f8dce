#include "broker/metrics/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "broker/metrics/remote_offsets.h"
#include "broker/testing/kafka_port.h"
#include "kafka/records/builder.h"

namespace barnabas::broker {
namespace {

using partition::TrafficView;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::Not;
using testing_support::KafkaPort;

// ---- Traffic ----

metadata::TopicPartition at(int topic, int32_t index) {
  return {*Uuid::parse(topic == 1 ? "AAAAAAAAAAAAAAAAAAAAAw" : "AAAAAAAAAAAAAAAAAAAABA"),
          PartitionIndex(index)};
}

TrafficView records(int64_t count) {
  TrafficView out;
  out.records_in = count;
  return out;
}

TEST(TrafficSums, AddUpReplicasByTopicAndAllTogether) {
  TrafficSums sums;
  sums.see(at(1, 0), "board", records(3));
  sums.see(at(1, 1), "board", records(4));
  sums.see(at(2, 0), "castle", records(10));
  sums.end();
  EXPECT_EQ(sums.all().records_in, 17);
  EXPECT_EQ(sums.topics().at("board").records_in, 7);
  EXPECT_EQ(sums.topics().at("castle").records_in, 10);
}

TEST(TrafficSums, NeverFallWhenAReplicaGoesOrIsOpenedAnew) {
  TrafficSums sums;
  sums.see(at(1, 0), "board", records(3));
  sums.see(at(1, 1), "board", records(4));
  sums.end();
  sums.see(at(1, 1), "board", records(5));  // 0 has moved away
  sums.end();
  EXPECT_EQ(sums.topics().at("board").records_in, 8);
  sums.see(at(1, 1), "board", records(1));  // closed, opened, one more record
  sums.end();
  EXPECT_EQ(sums.topics().at("board").records_in, 9);
  sums.end();  // the topic is gone
  EXPECT_EQ(sums.all().records_in, 9);
  EXPECT_TRUE(sums.topics().empty());
}

TEST(Filter, ANameOrItsBeginning) {
  EXPECT_TRUE(matches("", "board"));
  EXPECT_TRUE(matches("board", "board"));
  EXPECT_FALSE(matches("board", "boards"));
  EXPECT_TRUE(matches("boa*", "board"));
  EXPECT_FALSE(matches("boa*", "bo"));
  EXPECT_TRUE(matches("*", "board"));
}

// ---- Requests ----

TEST(RequestCollector, ShowsTimesAsHistogramsAndAsQuantilesAndErrorsByName) {
  api::RequestMetrics requests;
  for (int i = 0; i < 10; ++i) {
    requests.received(0, 100);
    requests.answered(0, 50, i == 0 ? 6 : 0, std::chrono::milliseconds(30),
                      std::chrono::milliseconds(20));
  }
  RequestCollector collector;
  Exposition out;
  collector.collect(requests, Instant(seconds(1)), out);
  const std::string text = out.text();
  EXPECT_THAT(text, HasSubstr("kafka_network_requestmetrics_requests_total{request=\"Produce\"} "
                              "10\n"));
  EXPECT_THAT(text, HasSubstr("barnabas_request_seconds_bucket{request=\"Produce\",le=\"0.05\"} "
                              "10\n"));
  EXPECT_THAT(text, HasSubstr("barnabas_request_seconds_bucket{request=\"Produce\",le=\"0.02\"} "
                              "0\n"));
  EXPECT_THAT(text, HasSubstr("kafka_network_requestmetrics_totaltimems{request=\"Produce\","
                              "quantile=\"0.50\"} 35\n"));
  EXPECT_THAT(text, HasSubstr("kafka_network_requestmetrics_localtimems{request=\"Produce\","
                              "quantile=\"0.50\"} 7.5\n"));
  EXPECT_THAT(text, HasSubstr("barnabas_errors_total{error=\"NOT_LEADER_OR_FOLLOWER\"} 1\n"));
  EXPECT_THAT(text, Not(HasSubstr("request=\"Fetch")));  // nobody has asked for one
}

TEST(RequestCollector, FetchesAreAlsoToldByWhoAsks) {
  api::RequestMetrics requests;
  for (int i = 0; i < 3; ++i) {
    requests.fetched(/*by_follower=*/false, 0, std::chrono::milliseconds(30), Duration::zero());
  }
  requests.fetched(/*by_follower=*/true, 6, std::chrono::milliseconds(500),
                   std::chrono::milliseconds(490));
  RequestCollector collector;
  Exposition out;
  collector.collect(requests, Instant(seconds(1)), out);
  const std::string text = out.text();
  EXPECT_THAT(text, HasSubstr("requests_total{request=\"FetchConsumer\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("requests_total{request=\"FetchFollower\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("errors_total{request=\"FetchFollower\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("localtimems{request=\"FetchConsumer\",quantile=\"0.50\"} 35\n"));
}

// ---- Partitions and groups ----

class CollectorTest : public testing::Test {
 protected:
  std::string partitions(const http::MetricsQuery& query) {
    Exposition out;
    partitions_.collect(look(), BrokerId{1}, query, out);
    return out.text();
  }
  std::string groups(const group::CoordinatorFacts& facts, const http::MetricsQuery& query,
                     Duration later = Duration::zero(), const RemoteOffsets::Ranges& remote = {}) {
    Exposition out;
    const WallTime now =
        port_.broker.clock().wall() + std::chrono::duration_cast<std::chrono::milliseconds>(later);
    groups_.collect(facts, look(), port_.partitions, remote, now, query, out);
    return out.text();
  }
  std::vector<PartitionFacts> look() {
    return collect_partition_facts(port_.session, port_.partitions, BrokerId{1});
  }
  void produce(const Uuid& topic, int count, std::optional<int64_t> timestamp = std::nullopt) {
    kafka::BatchBuilder builder(kafka::BatchOptions{});
    for (int i = 0; i < count; ++i) {
      builder.append(timestamp.value_or(port_.broker.clock().wall().time_since_epoch().count()),
                     "k", "messenger");
    }
    const Buffer batch = Buffer::own(builder.finish());
    const auto answer = port_.partitions.replicas.at({topic, PartitionIndex(0)})
                            ->produce(batch, 1, Instant::max(), port_.broker, {});
    ASSERT_TRUE(answer.has_value());
    ASSERT_EQ(answer->error, kafka::ErrorCode::kNone) << answer->message;
    ASSERT_TRUE(port_.until([&] {
      return port_.partitions.replicas.at({topic, PartitionIndex(0)})
                 ->view()
                 .high_watermark.value() >= answer->base_offset.value() + count;
    }));
  }

  KafkaPort port_;
  PartitionCollector partitions_;
  GroupCollector groups_;
};

TEST_F(CollectorTest, PartitionsAreCountedByTheirState) {
  port_.register_broker(2, 6, "127.0.0.1", 9093);
  port_.add_topic("board", 2, {1, 2});
  port_.add_topic("elsewhere", 1, {2}, 2);
  const std::string text = partitions({});
  EXPECT_THAT(text, HasSubstr("kafka_server_replicamanager_partitioncount 2\n"));
  EXPECT_THAT(text, HasSubstr("kafka_server_replicamanager_leadercount 2\n"));
  EXPECT_THAT(text, HasSubstr("kafka_server_replicamanager_underreplicatedpartitions 0\n"));
  EXPECT_THAT(text, Not(HasSubstr("topic=")));
}

TEST_F(CollectorTest, WhatTheLeaderAloneShowsMayBeAddedUpOverBrokers) {
  port_.register_broker(2, 6, "127.0.0.1", 9093);
  port_.add_topic("mine", 2, {1, 2}, 1);
  port_.add_topic("theirs", 1, {2, 1}, 2);
  const std::string text = partitions({.full = true});
  EXPECT_THAT(text, HasSubstr("kafka_topic_partitions{topic=\"mine\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("kafka_topic_partition_leader{topic=\"mine\",partition=\"1\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("kafka_topic_partition_leader_is_preferred{topic=\"mine\","
                              "partition=\"0\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("kafka_log_log_logendoffset{topic=\"theirs\",partition=\"0\"} 0\n"));
  EXPECT_THAT(text, Not(HasSubstr("kafka_topic_partitions{topic=\"theirs\"}")));
  EXPECT_THAT(text, Not(HasSubstr("kafka_topic_partition_leader{topic=\"theirs\"")));
}

TEST_F(CollectorTest, LagIsTheDistanceToTheHighWatermarkInRecordsAndInTime) {
  const Uuid board = port_.add_topic("board");
  produce(board, 10);
  const int64_t now = port_.broker.clock().wall().time_since_epoch().count();
  produce(board, 5, now - 7'000);
  produce(board, 5, now - 3'000);
  group::CoordinatorFacts facts;
  facts.groups = {{"landlady", group::GroupState::kStable, 2}};
  facts.offsets = {{"landlady", "board", 0, 10}};
  const std::string text = groups(facts, {.full = true});
  EXPECT_THAT(text, HasSubstr("barnabas_group_lag_records{group=\"landlady\"} 10\n"));
  EXPECT_THAT(text, HasSubstr("barnabas_group_lag_seconds{group=\"landlady\"} 7"));
  EXPECT_THAT(text, HasSubstr("barnabas_group_state{group=\"landlady\",state=\"Stable\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_members{consumergroup=\"landlady\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_lag{consumergroup=\"landlady\",topic=\"board\","
                              "partition=\"0\"} 10\n"));
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_lag_sum{consumergroup=\"landlady\","
                              "topic=\"board\"} 10\n"));
  // It grows while nothing is consumed, without another look at the log.
  EXPECT_THAT(groups(facts, {}, seconds(10)),
              HasSubstr("barnabas_group_lag_seconds{group=\"landlady\"} 17"));
  facts.offsets[0].offset = 15;
  EXPECT_THAT(groups(facts, {}, seconds(10)),
              HasSubstr("barnabas_group_lag_seconds{group=\"landlady\"} 13"));
  facts.offsets[0].offset = 20;
  EXPECT_THAT(groups(facts, {}, seconds(10)),
              HasSubstr("barnabas_group_lag_seconds{group=\"landlady\"} 0\n"));
}

TEST_F(CollectorTest, RecordsWithoutACommitMakeTheLagALowerBound) {
  produce(port_.add_topic("board", 2), 10);
  group::CoordinatorFacts facts;
  facts.groups = {{"landlady", group::GroupState::kEmpty, 0},
                  {"lodger", group::GroupState::kEmpty, 0},
                  {"new", group::GroupState::kStable, 1, {"board"}}};
  facts.offsets = {{"landlady", "board", 1, 0}, {"lodger", "board", 0, 10}};
  add_uncommitted(port_.session.image, facts);
  const std::string text = groups(facts, {.full = true});
  for (const char* line :
       {"lag_records{group=\"landlady\"} 0\n", "lag_lower_bound{group=\"landlady\"} 1\n",
        "uncommitted_records{group=\"landlady\"} 10\n", "lag_lower_bound{group=\"lodger\"} 0\n",
        "uncommitted_records{group=\"new\"} 10\n"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
  EXPECT_THAT(text, Not(HasSubstr("lag_records{group=\"new\"}")));
  EXPECT_THAT(text, Not(HasSubstr("} -1")));
}

// A zero would be read as "keeps up".
TEST_F(CollectorTest, LagIsNotToldWhereAnEndIsNotKnownOrNothingIsCommitted) {
  produce(port_.add_topic("board"), 10);
  group::CoordinatorFacts facts;
  facts.groups = {{"landlady", group::GroupState::kStable, 2},
                  {"new", group::GroupState::kStable, 1}};
  facts.offsets = {{"landlady", "board", 0, 4}, {"landlady", "elsewhere", 3, 4}};
  const std::string text = groups(facts, {.full = true});
  EXPECT_THAT(text, Not(HasSubstr("barnabas_group_lag_records")));
  EXPECT_THAT(text, Not(HasSubstr("barnabas_group_lag_seconds")));
  EXPECT_THAT(text, Not(HasSubstr("topic=\"elsewhere\"} ")));
  // What is known of single partitions and topics is told.
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_lag_sum{consumergroup=\"landlady\","
                              "topic=\"board\"} 6\n"));
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_current_offset{consumergroup=\"landlady\","
                              "topic=\"elsewhere\",partition=\"3\"} 4\n"));
  EXPECT_THAT(text, Not(HasSubstr("kafka_consumergroup_lag{consumergroup=\"landlady\","
                                  "topic=\"elsewhere\"")));
}

TEST_F(CollectorTest, LagCountsPartitionsThatAreElsewhereEvenWhileTheirAgeIsNotKnown) {
  produce(port_.add_topic("board"), 10);
  group::CoordinatorFacts facts;
  facts.groups = {{"landlady", group::GroupState::kStable, 2}};
  facts.offsets = {{"landlady", "board", 0, 4}, {"landlady", "elsewhere", 3, 4}};
  RemoteOffsets::Ranges remote = {{{"elsewhere", 3}, {Offset{5}, Offset{12}}}};
  std::string text = groups(facts, {.full = true}, Duration::zero(), remote);
  EXPECT_THAT(text, HasSubstr("barnabas_group_lag_records{group=\"landlady\"} 13\n"));
  EXPECT_THAT(text, HasSubstr("kafka_consumergroup_lag{consumergroup=\"landlady\","
                              "topic=\"elsewhere\",partition=\"3\"} 7\n"));
  EXPECT_THAT(text, Not(HasSubstr("barnabas_group_lag_seconds")));
  facts.offsets[1].offset = 12;
  text = groups(facts, {.full = true}, Duration::zero(), remote);
  EXPECT_THAT(text, HasSubstr("barnabas_group_lag_records{group=\"landlady\"} 6\n"));
  EXPECT_THAT(text, HasSubstr("barnabas_group_lag_seconds"));
}

// Broker 2 has no replicas; broker 1 leads.
TEST_F(CollectorTest, LeadersTellWhereTheirPartitionsEndForAsLongAsTheyLead) {
  const Uuid board = port_.add_topic("board");
  produce(board, 10);
  const std::vector<group::OffsetFacts> committed = {
      {"landlady", "board", 0, 4}, {"lodger", "board", 0, 7}, {"lodger", "gone", 0, 7}};
  const auto remote = std::make_shared<RemoteOffsets>(BrokerId{2}, port_.broker_transport,
                                                      port_.broker, "PLAINTEXT");
  RemoteOffsets::Ranges known = remote->look(committed, port_.session);
  EXPECT_TRUE(known.empty());
  ASSERT_TRUE(port_.until([&] {
    known = remote->look(committed, port_.session);
    return !known.empty();
  }));
  ASSERT_EQ(known.size(), 1u);
  EXPECT_EQ(known.begin()->first, RemoteOffsets::Place("board", 0));
  EXPECT_EQ(known.begin()->second.log_start, Offset{0});
  EXPECT_EQ(known.begin()->second.high_watermark, Offset{10});

  produce(board, 5);
  port_.simulation.run_for(RemoteOffsets::kRefreshInterval);
  EXPECT_TRUE(port_.until([&] {
    known = remote->look(committed, port_.session);
    return known.size() == 1 && known.begin()->second.high_watermark == Offset{15};
  }));

  proto::PartitionChange nobody;
  nobody.set_leader(kNoBroker.value());
  nobody.set_leader_epoch(2);
  port_.change_partition({board, PartitionIndex(0)}, nobody);
  EXPECT_TRUE(remote->look(committed, port_.session).empty());
}

TEST_F(CollectorTest, LeadersTellHowOldIsWhatWaitsElsewhere) {
  const Uuid board = port_.add_topic("board");
  const int64_t start = port_.broker.clock().wall().time_since_epoch().count();
  produce(board, 10, start - 100'000);
  produce(board, 10, start - 50'000);
  group::CoordinatorFacts facts;
  facts.groups = {{"landlady", group::GroupState::kStable, 1},
                  {"lodger", group::GroupState::kStable, 1}};
  facts.offsets = {{"landlady", "board", 0, 10}, {"lodger", "board", 0, 20}};
  const auto remote = std::make_shared<RemoteOffsets>(BrokerId{2}, port_.broker_transport,
                                                      port_.broker, "PLAINTEXT");
  const RemoteOffsets::Place place("board", 0);
  RemoteOffsets::Ranges known;
  const auto text = [&](Duration later) {
    Exposition out;
    const WallTime now = WallTime(std::chrono::milliseconds(start)) +
                         std::chrono::duration_cast<std::chrono::milliseconds>(later);
    groups_.collect(facts, {}, port_.partitions, known, now, {}, out);
    return out.text();
  };
  ASSERT_TRUE(port_.until([&] {
    known = remote->look(facts.offsets, port_.session);
    return known.count(place) != 0 && known[place].waiting["landlady"].timestamp_ms >= 0;
  }));
  EXPECT_THAT(text(seconds(10)), HasSubstr("lag_seconds{group=\"landlady\"} 60\n"));
  EXPECT_THAT(text(seconds(10)), HasSubstr("lag_seconds{group=\"lodger\"} 0\n"));

  // Asked anew, the leader has to read nothing for a group that stands still.
  produce(board, 1);
  port_.simulation.run_for(RemoteOffsets::kRefreshInterval);
  ASSERT_TRUE(port_.until([&] {
    known = remote->look(facts.offsets, port_.session);
    return known[place].high_watermark == Offset{21};
  }));
  EXPECT_EQ(known[place].waiting.count("landlady"), 1u);
  ASSERT_TRUE(port_.until([&] {
    known = remote->look(facts.offsets, port_.session);
    return known[place].waiting["lodger"].timestamp_ms >= 0;
  }));
  EXPECT_EQ(port_.metrics.fetches_of_consumers.requests.value(), 0);

  // Of one that has gone on since, what was true then is told; of one that went back, nothing.
  facts.offsets[0].offset = 15;
  EXPECT_THAT(text(seconds(1000)), HasSubstr("lag_seconds{group=\"landlady\"} 55"));
  facts.offsets[0].offset = 5;
  EXPECT_THAT(text(seconds(10)), Not(HasSubstr("lag_seconds{group=\"landlady\"}")));
}

TEST_F(CollectorTest, ALeaderSendsTimestampsAndNoBatches) {
  const int64_t start = port_.broker.clock().wall().time_since_epoch().count();
  const auto bytes_of_a_scrape = [&](const std::string& topic, int records) {
    const Uuid id = port_.add_topic(topic);
    produce(id, records, start - 100'000);
    produce(id, records, start - 50'000);
    const std::vector<group::OffsetFacts> committed = {
        {"early", topic, 0, 1}, {"late", topic, 0, records}, {"twin", topic, 0, records}};
    const auto remote = std::make_shared<RemoteOffsets>(BrokerId{2}, port_.broker_transport,
                                                        port_.broker, "PLAINTEXT");
    const int64_t before = port_.metrics.bytes_out.value();
    std::map<std::string, UnreadSearch> waiting;
    EXPECT_TRUE(port_.until([&] {
      waiting = remote->look(committed, port_.session)[{topic, 0}].waiting;
      return waiting["early"].timestamp_ms >= 0;
    }));
    EXPECT_EQ(waiting["early"].timestamp_ms, start - 100'000);
    EXPECT_EQ(waiting["late"].timestamp_ms, start - 50'000);
    EXPECT_EQ(waiting["twin"].first, Offset{records});
    EXPECT_EQ(waiting["twin"].timestamp_ms, start - 50'000);
    return port_.metrics.bytes_out.value() - before;
  };
  const int64_t small = bytes_of_a_scrape("small", 100);
  EXPECT_GT(small, 0);
  EXPECT_EQ(bytes_of_a_scrape("large", 1'000), small);
  EXPECT_EQ(port_.metrics.fetches_of_consumers.requests.value(), 0);
}

TEST_F(CollectorTest, GroupsBeyondTheBoundHaveNoSeriesOfTheirOwnButAreCounted) {
  group::CoordinatorFacts facts;
  for (size_t i = 0; i < GroupCollector::kMaxGroups + 50; ++i) {
    facts.groups.push_back({"g" + std::to_string(i), group::GroupState::kEmpty, 0});
    ++facts.sums.groups_by_state[static_cast<size_t>(group::GroupState::kEmpty)];
  }
  const std::string text = groups(facts, {});
  size_t series = 0;
  for (size_t i = text.find("barnabas_group_state{"); i != std::string::npos;
       i = text.find("barnabas_group_state{", i + 1)) {
    ++series;
  }
  EXPECT_EQ(series, GroupCollector::kMaxGroups);
  EXPECT_THAT(text, HasSubstr("barnabas_groups{state=\"Empty\"} 1050\n"));
  EXPECT_THAT(groups(facts, {.groups = {"g1049", "g1"}}), HasSubstr("{group=\"g1049\",state="));
}

TEST(SelectGroups, AScrapeListsTheOffsetsOfABoundedNumberOfGroups) {
  constexpr size_t kMost = GroupCollector::kMaxGroups;
  const auto positions = std::make_shared<const std::vector<group::TopicPositions>>(
      1, group::TopicPositions{"board", {{0, 5}, {1, 6}}});
  for (const size_t count : {2 * kMost, 20 * kMost}) {
    group::CoordinatorFacts all;
    for (size_t i = 0; i < count; ++i) {
      all.groups.push_back({std::to_string(i), group::GroupState::kEmpty, 0, {}, positions});
    }
    group::CoordinatorFacts filtered = all;
    select_groups({}, all);
    EXPECT_EQ(all.offsets.size(), 2 * kMost);
    select_groups({.groups = {"1500"}}, filtered);
    EXPECT_EQ(filtered.offsets.size(), 2 * kMost + 2);
    EXPECT_EQ(filtered.offsets.back().group, "1500");
    EXPECT_EQ(filtered.offsets.back().offset, 6);
  }
}

}  // namespace
}  // namespace barnabas::broker
