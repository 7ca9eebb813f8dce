// barnabas topic elect, and how status reports elections after unclean restarts.

#include <gmock/gmock.h>

#include "cli/commands/doctor/doctor_recovery.h"
#include "cli/commands/testing/verb_test.h"
#include "client/health/health.h"

namespace barnabas::cli {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;

class ElectionVerbs : public VerbTest {
 protected:
  using Request = proto::AdminRequest;
  const proto::DescribeClusterAnswer& cluster(const std::string& fields) {
    given(Request::kDescribeCluster, "describe_cluster { partitions: 9 " + fields + " }");
    return answers[Request::kDescribeCluster].describe_cluster();
  }
};

TEST_F(ElectionVerbs, StatusNamesAWaitingElectionAndBothWaysToEndIt) {
  const client::Health health = client::judge(cluster(R"(
      brokers { id: 1 state: "running" } leaderless: 1
      waiting_elections {
        count: 1 first { topic: "orders" partition: 4 running: 1 absent: 2 absent: 3 } })"),
                                              nullptr);
  EXPECT_EQ(health.level, kStatusDegraded);
  EXPECT_THAT(health.reasons, Contains(AllOf(HasSubstr("1 partition waits for a second replica"),
                                             HasSubstr("start broker 2 or 3"),
                                             HasSubstr("topic elect orders:4 --unclean"))));
}

TEST_F(ElectionVerbs, StatusIsDegradedWhileABrokerKeepsTruncatedRecords) {
  const auto& kept =
      cluster(R"(brokers { id: 2 state: "running" kept_replicas: 1 kept_tails: 1 })");
  const client::Health health = client::judge(kept, nullptr);
  EXPECT_EQ(health.level, kStatusDegraded);
  EXPECT_THAT(health.reasons, Contains(HasSubstr("broker 2 has set aside records of 1 log")));
  EXPECT_TRUE(advise_kept_replicas(kept).empty());
}

TEST_F(ElectionVerbs, ElectSkipsPartitionsThatNeedNoElection) {
  given(Request::kDescribeTopics, R"(describe_topics { topics { name: "t" partition_count: 2 } })");
  given(Request::kElectLeaders, R"(elect_leaders {
      partitions { topic: "t" partition: 0 leader: -1 error { code: 84 } }
      partitions { topic: "t" partition: 1 leader: 3 } })");
  EXPECT_EQ(run({"topic", "elect", "t", "--unclean", "--format", "json"}), 0) << err.str();
  EXPECT_EQ(out.str(), "{\"partitions\":[{\"topic\":\"t\",\"partition\":1,\"leader\":3}]}\n");
}

TEST_F(ElectionVerbs, ElectFailsIfNoReplicaRuns) {
  given(Request::kElectLeaders, R"(elect_leaders {
      partitions { topic: "t" leader: -1 error { code: 83 message: "No replica runs." } } })");
  EXPECT_NE(run({"topic", "elect", "t:0", "--unclean"}), 0);
  EXPECT_THAT(err.str(), HasSubstr("No replica runs."));
}

}  // namespace
}  // namespace barnabas::cli
