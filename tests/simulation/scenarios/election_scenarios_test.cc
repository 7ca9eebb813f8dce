// Elections after unclean restarts, with one broker that has lost the tail of its log unnoticed.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kafka/records/batch.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class ElectionScenario : public ScenarioTest {
 protected:
  // No checkpoint and no journal covers the records, so recovery cannot notice a cut.
  void begin(int min_in_sync) {
    SwarmOptions options;
    options.seed = 30;
    options.workload.partitions = 1;
    options.workload.min_in_sync = min_in_sync;
    options.workload.churn = false;
    options.cluster.broker.journal_bytes = 0;
    // A member that is cut off must stay in the ISR.
    options.cluster.broker_defaults["broker.demotion.enable"] = "false";
    set_up(options);
    ASSERT_TRUE(more_is_acknowledged(seconds(10))) << run_->report();
    ASSERT_TRUE(more_is_acknowledged(seconds(10))) << run_->report();
    for (const BrokerId id : partition(0)->replicas) {
      replicas_.push_back(Cluster::broker_name(id.value()));
    }
  }

  // Removes the second half of the batches of a broker that is down.
  void cut_log(const std::string& name) {
    const std::string file = cluster().log_files(name).back();
    const std::string log = storage::read_file(cluster().disk(name), file).value();
    std::vector<uint64_t> ends{0};
    for (kafka::BatchStream batches(log); const auto batch = batches.next();) {
      ends.push_back(ends.back() + batch->size());
    }
    ASSERT_GT(ends.size(), 6U);
    cluster().disk(name).cut_tail(file, log.size() - ends[ends.size() / 2]);
  }

  // Kills all six nodes, and starts the controllers and the damaged preferred replica.
  void restart_with_the_damaged_replica() {
    for (const std::string& name : cluster().names()) cluster().kill(name);
    cut_log(replicas_[0]);
    for (const std::string& name : cluster().controller_names()) cluster().start(name);
    cluster().start(replicas_[0]);
  }

  void expect_a_waiting_election() {
    pass(seconds(20));
    ASSERT_NE(partition(0), nullptr);
    ASSERT_TRUE(partition(0)->awaits_comparison()) << "leader: " << leader_of(0);
  }

  void start_the_rest() {
    for (const std::string& name : cluster().names()) {
      if (!cluster().running(name)) cluster().start(name);
    }
  }

  // The records in the copies that a broker has set aside.
  int64_t kept_records(const std::string& name) {
    storage::MemoryDisk& disk = cluster().disk(name);
    const std::string data =
        storage::parent_directory(storage::parent_directory(cluster().log_files(name).front()));
    int64_t records = 0;
    const std::vector<std::string> directories = disk.list(data).value();
    for (const std::string& directory : directories) {
      if (!directory.ends_with("-tail-kept")) continue;
      const std::string path = data + "/" + directory + "/";
      const std::vector<std::string> files = disk.list(data + "/" + directory).value();
      for (const std::string& file : files) {
        const std::string log = storage::read_file(disk, path + file).value();
        for (kafka::BatchStream batches(log); const auto batch = batches.next();) {
          EXPECT_TRUE(batch->crc_matches());
          records += distance(batch->base_offset(), batch->next_offset());
        }
      }
    }
    return records;
  }

  std::vector<std::string> replicas_;  // in order of preference
};

TEST_F(ElectionScenario, S30_AfterAFullCrashTheIntactCopyWins) {
  begin(2);
  restart_with_the_damaged_replica();
  ASSERT_NO_FATAL_FAILURE(expect_a_waiting_election());
  cluster().start(replicas_[2]);
  ASSERT_TRUE(reaches([this] { return !leader_of(0).empty(); }, seconds(5))) << run_->report();
  ASSERT_EQ(leader_of(0), replicas_[2]);
  ASSERT_TRUE(more_is_acknowledged(seconds(20))) << run_->report();
  start_the_rest();
  finish();
  EXPECT_TRUE(partition(0)->unconfirmed.empty());
  EXPECT_EQ(partition(0)->lineage, Lineage{0});
}

TEST_F(ElectionScenario, S30_TheWaitSurvivesAControllerFailover) {
  begin(2);
  restart_with_the_damaged_replica();
  ASSERT_NO_FATAL_FAILURE(expect_a_waiting_election());
  cluster().kill(cluster().active_controller_name());
  ASSERT_NO_FATAL_FAILURE(expect_a_waiting_election());
  cluster().start(replicas_[2]);
  ASSERT_TRUE(reaches([this] { return !leader_of(0).empty(); }, seconds(5))) << run_->report();
  start_the_rest();
  finish();
}

// The restarted broker keeps its place in the ISR, but cannot fetch before the others die.
TEST_F(ElectionScenario, S30_ARestartedMemberDoesNotLeadBeforeItHasCaughtUp) {
  begin(2);
  for (const std::string& name : {replicas_[1], replicas_[2]}) {
    cluster().network().reachability().cut(replicas_[0], name);
  }
  for (const std::string& name : cluster().controller_names()) cluster().kill(name);
  cluster().kill(replicas_[0]);
  cut_log(replicas_[0]);
  start_the_rest();
  pass(seconds(5));
  ASSERT_EQ(partition(0)->in_sync.size(), 3U);
  for (const std::string& name : {replicas_[1], replicas_[2]}) cluster().kill(name);
  ASSERT_NO_FATAL_FAILURE(expect_a_waiting_election());
  cluster().network().reachability().heal();
  start_the_rest();
  finish();
}

// The partition does not change after the failover, so only the new session prompts a report.
TEST_F(ElectionScenario, S31_ABoundedWaitEndsAfterAControllerFailover) {
  begin(1);
  for (const std::string& name : cluster().names()) cluster().kill(name);
  for (const std::string& name : cluster().controller_names()) cluster().start(name);
  cluster().start(replicas_[0]);
  pass(seconds(5));
  ASSERT_TRUE(partition(0)->awaits_comparison());
  cluster().kill(cluster().active_controller_name());
  ASSERT_TRUE(reaches([this] { return leader_of(0) == replicas_[0]; }, seconds(10)))
      << run_->report();
  start_the_rest();
  finish();
}

TEST_F(ElectionScenario, S31_WithMinInSyncOneALaterLongerCopyIsKept) {
  begin(1);
  // Clients that write on would report the loss, which this topic accepts.
  run_->workload().finish();
  ASSERT_TRUE(reaches([this] { return run_->workload().finished(); }, seconds(2)));
  const auto written = static_cast<int64_t>(acknowledged());
  restart_with_the_damaged_replica();
  const auto run_unchecked = [this](Duration time) { cluster().simulation().run_for(time); };
  run_unchecked(seconds(15));
  ASSERT_EQ(leader_of(0), replicas_[0]);
  start_the_rest();
  run_unchecked(seconds(15));
  EXPECT_EQ(partition(0)->in_sync.size(), 3U);
  const Offset end = cluster().broker(replicas_[0])->partitions().all().front()->view().log_end;
  ASSERT_LT(end.value(), written);
  EXPECT_EQ(kept_records(replicas_[1]), written - end.value());
  EXPECT_EQ(kept_records(replicas_[2]), written - end.value());
}

}  // namespace
}  // namespace barnabas::simulation
