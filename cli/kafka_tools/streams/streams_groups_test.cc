#include "cli/kafka_tools/streams/streams_groups.h"

#include <gmock/gmock.h>

#include <sstream>

#include "client/testing/scripted_broker.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/streams_group_describe.h"

namespace barnabas::cli::kafka_tools {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

// The group "app" merges "two", which has two partitions, and "app-one-changelog", which has one.
// Every log holds the offsets 3 to 9. Only two:0 has a commit, at 8.
class StreamsGroupsTool : public testing::Test {
 protected:
  StreamsGroupsTool() {
    on<kafka::MetadataRequest>(12, [this](const auto& request, auto& response) {
      auto& node = response.brokers.emplace_back();
      node.host = "127.0.0.1";
      node.port = broker.port();
      for (const auto& asked : request.topics.value()) {
        auto& topic = response.topics.emplace_back();
        topic.name = asked.name;
        topic.partitions.emplace_back();
        if (asked.name == "two") topic.partitions.emplace_back().partition_index = 1;
      }
    });
    on<kafka::FindCoordinatorRequest>(4, [this](const auto&, auto& response) {
      auto& found = response.coordinators.emplace_back();
      found.key = "app";
      found.host = "127.0.0.1";
      found.port = broker.port();
    });
    on<kafka::DescribeGroupsRequest>(5, [](const auto&, auto& response) {
      response.groups.emplace_back().group_id = "app";
      response.groups[0].group_state = "Dead";
    });
    on<kafka::StreamsGroupDescribeRequest>(
        0, [this](const auto&, auto& response) { describe(response.groups.emplace_back()); });
    on<kafka::OffsetFetchRequest>(8, [](const auto&, auto& response) {
      response.groups.emplace_back().group_id = "app";
      auto& topic = response.groups[0].topics.emplace_back();
      topic.name = "two";
      topic.partitions.emplace_back().committed_offset = 8;
    });
    on<kafka::ListOffsetsRequest>(7, [](const auto& request, auto& response) {
      for (const auto& asked : request.topics) {
        response.topics.emplace_back().name = asked.name;
        for (const auto& one : asked.partitions) {
          auto& partition = response.topics.back().partitions.emplace_back();
          partition.partition_index = one.partition_index;
          partition.offset = one.timestamp == -1 ? 10 : 3;
        }
      }
    });
    on<kafka::DeleteGroupsRequest>(
        2, [](const auto&, auto& response) { response.results.emplace_back().group_id = "app"; });
    on<kafka::DeleteTopicsRequest>(6, [](const auto& request, auto&) {
      ASSERT_EQ(request.topics.size(), 1U);
      EXPECT_EQ(request.topics[0].name, "app-counts-changelog");
    });
  }

  template <class Request, class Fill>
  void on(int16_t newest, Fill fill) {
    broker.on<Request>(newest,
                       [fill](const Request& request, int16_t version, kafka::MessageWriter& to) {
                         typename Request::ResponseType response;
                         fill(request, response);
                         CHECK(response.write(to, version).ok());
                       });
  }

  void describe(kafka::StreamsGroupDescribeResponse::DescribedGroup& group) const {
    group.group_id = "app";
    group.group_state = is_empty ? "Empty" : "Stable";
    group.topology = kafka::StreamsGroupDescribeResponse::Topology();
    auto& subtopology = group.topology->subtopologies.emplace().emplace_back();
    subtopology.subtopology_id = "0";
    subtopology.source_topics = {"app-one-changelog", "two"};
    for (const char* name : {"app-counts-changelog", "app-one-changelog", "payments"}) {
      subtopology.state_changelog_topics.emplace_back().name = name;
    }
    if (is_empty) return;
    auto& member = group.members.emplace_back();
    member.member_id = "m";
    member.process_id = "p";
    member.client_id = "c";
    member.assignment.active_tasks.push_back({"0", {1, 0}, {}});
    member.target_assignment.standby_tasks.push_back({"0", {1}, {}});
  }

  // Returns stdout and stderr.
  std::string run(std::vector<std::string> words, int exit = 0) {
    words.insert(words.end(), {"--group", "app", "--bootstrap-server", broker.endpoint()});
    std::stringstream in, out;
    EXPECT_EQ(run_streams_groups(words, {in, out, out}), exit) << out.str();
    return out.str();
  }

  std::atomic<bool> is_empty = false;
  client::ScriptedBroker broker;
};

TEST_F(StreamsGroupsTool, DescribeShowsTasksAndTheLagOfPartitionsThatExist) {
  EXPECT_THAT(run({"--describe", "--members", "--verbose"}),
              HasSubstr(" ACTIVE: 0:[0,1]; TARGET-STANDBY: 0:[1]; \n"));
  EXPECT_THAT(
      run({"--describe"}),
      ContainsRegex("LAG\napp +app-one-changelog +0 +7\napp +two +0 +2\napp +two +1 +7\n$"));
}

TEST_F(StreamsGroupsTool, DeletesOnlyTheInternalTopicsOfAnEmptyGroup) {
  EXPECT_THAT(run({"--delete", "--delete-all-internal-topics"}), HasSubstr("is not EMPTY"));
  EXPECT_EQ(broker.asked(kafka::DeleteTopicsRequest::kApiKey), 0);
  is_empty = true;
  EXPECT_THAT(run({"--delete", "--delete-all-internal-topics"}),
              HasSubstr("'payments' is not inferred as internal"));
  EXPECT_EQ(broker.asked(kafka::DeleteTopicsRequest::kApiKey), 1);
}

// The broker has no OffsetCommit, so a reset that went ahead would fail differently.
TEST_F(StreamsGroupsTool, AResetChecksItsTopicsBeforeItChangesAnything) {
  is_empty = true;
  EXPECT_THAT(run({"--reset-offsets", "--all-input-topics", "--to-earliest", "--dry-run"}),
              ContainsRegex("NEW-OFFSET *\napp +two +0 +3 *\n$"));
  EXPECT_THAT(run({"--reset-offsets", "--all-input-topics", "--to-earliest", "--execute",
                   "--delete-internal-topic", "payments"},
                  1),
              HasSubstr("'payments' is not an internal topic"));
  EXPECT_THAT(run({"--delete", "--dry-run"}, 1), HasSubstr("[dry-run] needs"));
  EXPECT_EQ(broker.asked(kafka::DeleteGroupsRequest::kApiKey), 0);
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
