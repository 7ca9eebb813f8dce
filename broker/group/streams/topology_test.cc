#include "broker/group/streams/topology.h"

#include <glog/logging.h>
#include <gtest/gtest.h>

#include "broker/group/testing/fake_catalog.h"

namespace barnabas::group {
namespace {

class TopologyTest : public ::testing::Test {
 protected:
  using Counts = std::map<std::string, int32_t>;
  using Code = StreamsStatus::Code;

  TopologyTest() {
    catalog.set_topic("a", 6);
    catalog.set_topic("b", 2);
    // Rekeys "a" and joins it with "b". The reader comes before the writer.
    joining = {.sources = {"b"}, .repartition_sources = {{"rekeyed"}}, .changelogs = {{"store"}}};
    topology.subtopologies["1"] = {.sources = {"a"}, .repartition_sinks = {"rekeyed"}};
  }

  ConfiguredTopology configure(int64_t max_tasks = kMaxStreamsTasks) const {
    CHECK(check_topology(topology).ok());
    return configure_topology(topology, catalog, max_tasks);
  }
  void expect_problem(Code code, const std::string& detail, int64_t max_tasks = kMaxStreamsTasks) {
    const ConfiguredTopology configured = configure(max_tasks);
    const StreamsStatus problem = configured.problem.value_or(StreamsStatus());
    EXPECT_EQ(problem.code, code);
    EXPECT_NE(problem.detail.find(detail), std::string::npos) << problem.detail;
    EXPECT_EQ(configured.missing.empty(), code != Code::kMissingInternalTopics);
  }

  FakeCatalog catalog;
  Topology topology;
  Subtopology& joining = topology.subtopologies["0"];
};

TEST_F(TopologyTest, InternalTopicsFollowTheLargestInput) {
  expect_problem(Code::kMissingInternalTopics, "rekeyed, store");
  const ConfiguredTopology before = configure();
  EXPECT_EQ(before.tasks, (Counts{{"0", 6}, {"1", 6}}));
  EXPECT_EQ(before.partitions, (Counts{{"a", 6}, {"b", 2}, {"rekeyed", 6}, {"store", 6}}));
  for (const auto& topic : before.missing) catalog.set_topic(topic.name, topic.partitions);
  EXPECT_FALSE(configure().problem.has_value());
  EXPECT_NE(configure().hash, before.hash);

  catalog.set_topic("a", 7);
  expect_problem(Code::kIncorrectlyPartitionedTopics, "expected 7, found 6");
}

TEST_F(TopologyTest, ACountOfItsOwnIsKeptAndPassedOn) {
  joining.repartition_sources[0].partitions = 3;
  joining.repartition_sinks = {"next"};
  // The last subtopology feeds itself.
  topology.subtopologies["2"] = {.repartition_sources = {{"next"}, {"loop"}},
                                 .repartition_sinks = {"loop"}};
  EXPECT_EQ(configure().tasks, (Counts{{"0", 3}, {"1", 6}, {"2", 3}}));
  EXPECT_EQ(configure().partitions.at("loop"), 3);
}

TEST_F(TopologyTest, CopartitionedTopicsFollowThoseWithFixedCounts) {
  joining.copartition_groups = {{.sources = {0}, .repartition_sources = {0}}};
  EXPECT_EQ(configure().partitions, (Counts{{"a", 6}, {"b", 2}, {"rekeyed", 2}, {"store", 2}}));
  joining.repartition_sources[0].partitions = 3;
  expect_problem(Code::kIncorrectlyPartitionedTopics, "[b=2, rekeyed=3]");
}

TEST_F(TopologyTest, CopartitionedRepartitionTopicsTakeTheirLargestCount) {
  joining = {.repartition_sources = {{"rekeyed"}, {"other"}},
             .copartition_groups = {{.repartition_sources = {0, 1}}}};
  topology.subtopologies["2"] = {.sources = {"b"}, .repartition_sinks = {"other"}};
  EXPECT_EQ(configure().partitions, (Counts{{"a", 6}, {"b", 2}, {"other", 6}, {"rekeyed", 6}}));
}

TEST_F(TopologyTest, ASourceThatIsItsOwnChangelogKeepsItsCount) {
  joining.changelogs = {{"b"}};
  catalog.set_topic("rekeyed", 6);
  EXPECT_FALSE(configure().problem.has_value());
}

TEST_F(TopologyTest, NothingIsCreatedWithoutSourcesOrForTooManyTasks) {
  expect_problem(Code::kMissingInternalTopics, "", 12);
  expect_problem(Code::kIncorrectlyPartitionedTopics, "has 12 tasks", 11);
  joining.repartition_sources[0].partitions = INT32_MAX;
  expect_problem(Code::kIncorrectlyPartitionedTopics, "has 2147483653 tasks");
  catalog.delete_topic("a");
  expect_problem(Code::kMissingSourceTopics, "Source topics a are missing.");
}

}  // namespace
}  // namespace barnabas::group
