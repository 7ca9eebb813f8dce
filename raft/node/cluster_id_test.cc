// A cluster id that the operator chose.

#include <gtest/gtest.h>

#include "raft/testing/node_cluster.h"

namespace barnabas::raft::testing {
namespace {

TEST(ChosenClusterId, BecomesTheIdOfTheCluster) {
  NodeCluster cluster(3);
  for (const size_t i : {0, 1}) cluster.member(i).options.required_cluster_id = "chosen";
  cluster.start_all();
  ASSERT_TRUE(cluster.propose("entry", std::chrono::seconds(2)).ok());
  ASSERT_TRUE(cluster.await_applied(1, std::chrono::seconds(1)));
  for (const size_t i : {0, 1, 2}) EXPECT_EQ(cluster.member(i).node->status().cluster_id, "chosen");
}

TEST(ChosenClusterId, VotersWithDifferentIdsFormNoCluster) {
  NodeCluster cluster(3);
  cluster.member(0).options.required_cluster_id = "one";
  cluster.member(2).options.required_cluster_id = "other";
  cluster.start_all();
  cluster.run_for(std::chrono::seconds(3));
  for (const size_t i : {0, 1, 2}) EXPECT_EQ(cluster.member(i).node->status().cluster_id, "");
  EXPECT_TRUE(cluster.member(2).node->status().trouble.starts_with(
      "this directory was formatted for cluster other, but controller 1 has cluster id one"));
}

TEST(ChosenClusterId, ANewControllerJoinsOnlyItsOwnCluster) {
  NodeCluster cluster(1, /*seed=*/1, /*joiners=*/2);
  cluster.member(0).options.required_cluster_id = "chosen";
  cluster.member(1).options.required_cluster_id = "chosen";
  cluster.member(2).options.required_cluster_id = "other";
  for (const size_t i : {0, 1, 2}) cluster.start(i);
  cluster.run_for(std::chrono::seconds(3));
  EXPECT_EQ(cluster.member(1).node->status().cluster_id, "chosen");
  EXPECT_EQ(cluster.member(2).node->status().cluster_id, "");
}

}  // namespace
}  // namespace barnabas::raft::testing
