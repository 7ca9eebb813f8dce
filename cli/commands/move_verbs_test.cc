#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>

#include "cli/commands/doctor/doctor_moves.h"
#include "cli/commands/moves/move_options.h"
#include "cli/commands/testing/verb_test.h"
#include "client/operations/replication_factor.h"

namespace barnabas::cli {
namespace {

using proto::AdminRequest;
using testing::ElementsAre;
using testing::HasSubstr;

class MoveVerbsTest : public VerbTest {
 protected:
  MoveVerbsTest() {
    given(AdminRequest::kPlanBalance, R"(plan_balance {
      moves { topic: "t" partition: 1 replicas: 2 expected: 1 }
      brokers { id: 1 before { replicas: 2 bytes: 4096 } after { replicas: 1 bytes: 2048 } }
      brokers { id: 2 after { replicas: 1 bytes: 2048 } }
      replicas_to_copy: 1 bytes_to_copy: 2048 })");
    given(AdminRequest::kAlterReassignments, "alter_reassignments {}");
    given(AdminRequest::kListReassignments, "list_reassignments {}");
    given(AdminRequest::kDecommissionBrokers, "decommission_brokers { replicas: 4 bytes: 10240 }");
    given(AdminRequest::kDescribeTopics, R"(describe_topics { topics { name: "t"
      partitions { index: 0 replicas: 1 } partitions { index: 1 replicas: 1 } } })");
  }
};

TEST(MoveRates, HaveDecimalAndBinaryUnits) {
  EXPECT_EQ(client::parse_rate("500"), 500);
  EXPECT_EQ(client::parse_rate("50MB"), 50'000'000);
  EXPECT_EQ(client::parse_rate("50m"), 50'000'000);
  EXPECT_EQ(client::parse_rate("1.5KiB/s"), 1536);
  EXPECT_EQ(client::parse_rate("off"), 0);
  for (const char* bad : {"", "MB", "-1", "0.1", "5iB", "5PB", "nan", "inf", "1e30", "5 Mbit"}) {
    EXPECT_EQ(client::parse_rate(bad), std::nullopt) << bad;
  }
}

TEST_F(MoveVerbsTest, APlanShowsBeforeAndAfterAndChangesNothing) {
  EXPECT_EQ(run({"balance", "--plan"}), 0);
  EXPECT_THAT(out.str(), HasSubstr("4.0 KiB -> 2.0 KiB"));
  EXPECT_THAT(out.str(), HasSubstr("changes 1 partition and copies 1 replica"));
  EXPECT_EQ(asked[AdminRequest::kAlterReassignments], 0);
}

TEST_F(MoveVerbsTest, APlanSaysWhenReplicaCountsStayUneven) {
  given(AdminRequest::kPlanBalance, R"(plan_balance {
    brokers { id: 1 after { replicas: 9 } } brokers { id: 2 after { replicas: 8 } }
    brokers { id: 3 excluded: "drained" } })");
  EXPECT_EQ(run({"balance", "--plan"}), 0);
  EXPECT_THAT(err.str(), testing::Not(HasSubstr("uneven")));
  answers[AdminRequest::kPlanBalance].mutable_plan_balance()->mutable_brokers(2)->clear_excluded();
  EXPECT_EQ(run({"balance", "--plan"}), 0);
  EXPECT_THAT(err.str(), HasSubstr("replica counts stay uneven, from 0 to 9"));
}

TEST_F(MoveVerbsTest, ABalanceWaitsForSizesAndQueuesThePlanThatItShowed) {
  const proto::AdminAnswer plan = answers[AdminRequest::kPlanBalance];
  given(AdminRequest::kPlanBalance, "error { code: 89 }");
  on = [&](const AdminRequest&) {
    if (now >= Milliseconds(500)) answers[AdminRequest::kPlanBalance] = plan;
  };
  EXPECT_EQ(run({"balance", "--yes", "--throttle", "2MiB", "--no-wait"}), 0);
  EXPECT_TRUE(last.alter_reassignments().queue());
  EXPECT_EQ(last.alter_reassignments().throttle(), 2 << 20);
  EXPECT_THAT(last.alter_reassignments().partitions(0).expected(), ElementsAre(1));
}

TEST_F(MoveVerbsTest, ADecommissionReportsAnEtaAndOutlastsAControllerOutage) {
  on = [&](const AdminRequest&) {
    const int64_t second = now.count() / 1000;
    if (second >= 3 && second < 7) {
      answers.erase(AdminRequest::kListReassignments);
    } else if (second < 10) {
      given(AdminRequest::kListReassignments,
            absl::StrCat("list_reassignments { decommissioning { broker: 3 replicas_left: 4 ",
                         "bytes_left: ", 10240 - 1024 * second, " } }"));
    } else {
      given(AdminRequest::kListReassignments, "list_reassignments { decommissioned: 3 }");
    }
  };
  EXPECT_EQ(run({"node", "decommission", "3"}), 0);
  EXPECT_THAT(err.str(), testing::ContainsRegex("4 replicas and 8.0 KiB left, .*/s, ETA [78]"));
  EXPECT_EQ(out.str(), "node 3 is decommissioned\n");
}

TEST_F(MoveVerbsTest, ADecommissionThatTimesOutSaysWhatBlocksIt) {
  given(AdminRequest::kListReassignments, R"(list_reassignments { decommissioning {
    broker: 3 replicas_left: 1 blocked: "t-0: broker 4 is not running" } })");
  EXPECT_EQ(run({"node", "decommission", "3", "--timeout", "5s"}), code(ExitCode::kTimedOut));
  EXPECT_THAT(err.str(), HasSubstr("t-0: broker 4 is not running"));
  proto::DescribeClusterAnswer cluster;
  cluster.add_brokers()->set_decommissioning(true);
  EXPECT_EQ(advise_moves(client, cluster).at(0).cause, "t-0: broker 4 is not running");
}

TEST_F(MoveVerbsTest, ARefusedOrCancelledDecommissionFails) {
  EXPECT_EQ(run({"node", "decommission", "3"}), code(ExitCode::kFailed));
  given(AdminRequest::kDecommissionBrokers, R"(error { code: 39 message: "t-0: no room" })");
  EXPECT_EQ(run({"node", "decommission", "3"}), code(ExitCode::kPrecondition));
  EXPECT_EQ(run({"node", "decommission", "three"}), code(ExitCode::kUsage));
}

TEST_F(MoveVerbsTest, AMoveRotatesTheBrokersAndChecksThatItArrived) {
  EXPECT_EQ(run({"partition", "move", "t", "--to", "4,5", "--no-wait"}), 0);
  EXPECT_THAT(last.alter_reassignments().partitions(1).replicas(), ElementsAre(5, 4));
  EXPECT_EQ(run({"partition", "move", "t:1", "--to", "4,5"}), code(ExitCode::kFailed));
  EXPECT_EQ(run({"partition", "move", "t:2", "--to", "4"}), code(ExitCode::kNotFound));
  EXPECT_EQ(run({"partition", "move", "t"}), code(ExitCode::kUsage));
}

TEST(ReplicationFactor, NewReplicasGoToOtherRacksAndLaggingOnesAreRemovedFirst) {
  proto::DescribeClusterAnswer cluster;
  std::vector<proto::PartitionView> partitions(1);
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      R"(brokers { id: 1 rack: "a" state: "running" } brokers { id: 2 rack: "b" state: "fenced" }
         brokers { id: 3 rack: "a" state: "running" } brokers { id: 4 rack: "c" state: "running" })",
      &cluster));
  partitions[0].add_replicas(2);
  partitions[0].add_replicas(1);
  partitions[0].add_in_sync(1);
  EXPECT_THAT(*client::with_replication_factor(partitions, cluster, 3),
              ElementsAre(ElementsAre(2, 1, 4)));
  EXPECT_THAT(*client::with_replication_factor(partitions, cluster, 1),
              ElementsAre(ElementsAre(1)));
  EXPECT_EQ(client::with_replication_factor(partitions, cluster, 5), std::nullopt);
}

}  // namespace
}  // namespace barnabas::cli
