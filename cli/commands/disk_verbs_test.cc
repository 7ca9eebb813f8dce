#include <gmock/gmock.h>

#include "cli/commands/doctor/doctor_readiness.h"
#include "cli/commands/testing/verb_test.h"
#include "client/health/elections.h"

namespace barnabas::cli {
namespace {

using testing::HasSubstr;

class DiskVerbsTest : public VerbTest {
 protected:
  DiskVerbsTest() {
    given(proto::AdminRequest::kDescribeTopics, R"(describe_topics { topics { name: "t"
      partitions { index: 1 replicas: 1 } partitions { index: 2 replicas: 2 } } })");
    fake.state = {1,
                  {{"/a", 1000, 600, {{{"t", 0}, 200}, {{"t", 1}, 200}}},
                   {"/b", 1000, 1000},
                   {.path = "/c", .online = false, .cordoned = true}}};
  }
  client::LogDirectory& at(size_t index) { return fake.state.directories.at(index); }

  client::FakeDisks& fake = brokers.volumes;
};

TEST_F(DiskVerbsTest, TheListCountsAMovingReplicaOnce) {
  at(1).futures[{"t", 0}] = 50;
  EXPECT_EQ(run({"disk", "list", "--format", "json"}), 0);
  EXPECT_THAT(out.str(), HasSubstr(R"("free_bytes":1000,"replicas":0,"replica_bytes":0})"));
  EXPECT_THAT(out.str(), HasSubstr(R"("state":"offline","total_bytes":null)"));
  EXPECT_THAT(out.str(), HasSubstr(R"("from":"/a","to":"/b","bytes":200,"bytes_copied":50)"));
}

TEST_F(DiskVerbsTest, ACordonKeepsTheOthersAndNeedsAKnownPath) {
  EXPECT_EQ(run({"disk", "cordon", "1", "/d"}), code(ExitCode::kNotFound));
  EXPECT_TRUE(fake.settings.empty());
  EXPECT_EQ(run({"disk", "cordon", "1", "/a/"}), 0);
  EXPECT_EQ(fake.settings["cordoned.log.dirs"], "/a,/c");
}

TEST_F(DiskVerbsTest, ADrainThatDoesNotFitChangesNothing) {
  brokers.node_values = {{"balance.disk.reserve.bytes", "601", 4, false, false, 0, ""}};
  EXPECT_EQ(run({"disk", "drain", "1", "/a", "--throttle", "1"}), code(ExitCode::kPrecondition));
  EXPECT_TRUE(fake.settings.empty());
  EXPECT_TRUE(at(1).futures.empty());
}

TEST_F(DiskVerbsTest, ADrainAlsoMovesALateReplica) {
  fake.before_describe = [&] {
    if (at(1).futures.size() == 2) at(0).replicas[{"late", 0}] = 0;
    fake.finish_moves();
  };
  EXPECT_EQ(run({"disk", "drain", "1", "/a"}), 0);
  EXPECT_EQ(out.str(), "moved 3 replicas, 400 B\n");
  EXPECT_TRUE(at(0).cordoned);
}

TEST_F(DiskVerbsTest, ADrainReportsAReplicaThatIsNotOpen) {
  at(0).replicas.erase({"t", 1});
  fake.before_describe = [&] { fake.finish_moves(); };
  EXPECT_EQ(run({"disk", "drain", "1", "/a"}), code(ExitCode::kPartial));
  EXPECT_THAT(err.str(), HasSubstr("1 replica may still be there, such as t:1"));
}

TEST_F(DiskVerbsTest, ADrainCancelsMovesIntoItsDirectory) {
  at(1).futures[{"t", 0}] = 50;
  EXPECT_EQ(run({"disk", "drain", "1", "/b"}), 0);
  EXPECT_TRUE(at(1).futures.empty());
}

TEST_F(DiskVerbsTest, ADrainFailsIfAMoveOrTheDiskFails) {
  fake.before_describe = [&] { at(1).futures.clear(); };
  EXPECT_EQ(run({"disk", "drain", "1", "/a"}), 1);
  EXPECT_THAT(err.str(), HasSubstr("the replica is in /a"));
  fake.before_describe = [&] {
    if (!at(1).futures.empty()) at(0) = {.path = "/a", .online = false};
    at(1).futures.clear();
  };
  EXPECT_EQ(run({"disk", "drain", "1", "/a"}), 1);
  EXPECT_THAT(err.str(), HasSubstr("the replica is offline"));
}

TEST_F(DiskVerbsTest, AMoveOutlastsAnUnavailableReplicaAndARestart) {
  fake.move_code = [&] {
    return now < Milliseconds(500) ? ErrorCode::kReplicaNotAvailable : ErrorCode::kNone;
  };
  fake.before_describe = [&] {
    if (!at(1).futures.empty()) fake.result = Problem{ExitCode::kNotFound, "", "", "", ""};
    if (now < Milliseconds(20'000)) return;
    fake.result = {};
    fake.finish_moves();
  };
  EXPECT_EQ(run({"disk", "move", "1", "t:0", "/b"}), 0);
  EXPECT_THAT(err.str(), HasSubstr("waiting for a broker"));
  EXPECT_EQ(at(1).replicas.size(), 1);
}

TEST_F(DiskVerbsTest, ATimeoutLeavesTheBalanceRunningUntilItIsCancelled) {
  EXPECT_EQ(run({"balance", "--disks", "--plan"}), 0);
  EXPECT_THAT(out.str(), HasSubstr("400 B -> 200 B"));
  EXPECT_TRUE(at(1).futures.empty());
  EXPECT_EQ(run({"balance", "--disks", "--yes", "--timeout", "5s"}), code(ExitCode::kTimedOut));
  EXPECT_EQ(at(1).futures.size(), 1);
  EXPECT_EQ(run({"balance", "--disks", "--cancel"}), 0);
  EXPECT_TRUE(at(1).futures.empty());
}

TEST_F(DiskVerbsTest, AdviceNamesTheOfflineDirectoryOfARunningBroker) {
  given(proto::AdminRequest::kDescribeCluster, R"(describe_cluster { under_replicated: 1
    brokers { id: 1 state: "running" conditions { name: "log_directory_offline" } }
    waiting_elections { count: 1 first { topic: "t" absent: 1 } } })");
  const auto& cluster = answers[proto::AdminRequest::kDescribeCluster].describe_cluster();
  EXPECT_THAT(advise_degraded(cluster, nullptr).at(0).fix, HasSubstr("barnabas disk list"));
  EXPECT_THAT(client::advise_waiting_elections(cluster).value().fix,
              HasSubstr("offline log directory"));
}

}  // namespace
}  // namespace barnabas::cli
