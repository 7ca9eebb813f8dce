// Moves between the log directories of a broker (S49).

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <functional>

#include "tests/simulation/directories/directory_scenario.h"
#include "tools/sanitizers/seeds.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class DirectoryMoveSweep : public DirectoryScenario {
 protected:
  // Repeats one run, and lets `fault` strike one step of the move later each time. A step is an
  // event that changes a disk of the broker or the controller, or the image of either.
  void sweep(const std::function<void()>& fault, const std::function<void()>& prepare = [] {}) {
    for (const int replicas : {1, 3}) {
      int steps = 0;
      for (bool moved = false; !moved; steps += kAllSeeds ? 1 : 7) {
        SCOPED_TRACE(absl::StrCat(replicas, " replicas, after ", steps, " steps"));
        ASSERT_NO_FATAL_FAILURE(begin(with_replicas(replicas)));
        ASSERT_NO_FATAL_FAILURE(prepare());
        move_to(other_);
        for (int step = 0; step < steps && !has_moved(); ++step) {
          const uint64_t before = changes();
          ASSERT_REACHES(changes() != before || has_moved());
        }
        moved = has_moved();
        ASSERT_NO_FATAL_FAILURE(fault());
        ASSERT_NO_FATAL_FAILURE(finish());
        ASSERT_EQ(partition(topic_)->lineage, Lineage(0));
      }
      EXPECT_GE(steps, 10);
    }
  }
  void outlive_failure_of(size_t index) {
    run_->workload().slow_down(std::chrono::milliseconds(200));
    ASSERT_REACHES(has_condition(Condition::kLogDirectoryOffline));
    pass(seconds(1));
    // Unless its only replica is committed to the failed disk, the partition needs no restart.
    if (cluster().options().brokers > 1 || directory().has_value()) {
      ASSERT_REACHES(is_in_sync_in(1 - index));
    }
    mend_and_restart(index);
  }

 private:
  bool has_moved() {
    return is_in_sync_in(other_) &&
           !cluster()
                .disk(broker_, home_)
                .exists(absl::StrCat(Cluster::directory_path(home_), "/", topic_, "-0"));
  }
  uint64_t changes() {
    return cluster().disk(broker_, 0).changes() + cluster().disk(broker_, 1).changes() +
           cluster().disk("c1").changes() +
           static_cast<uint64_t>(image()->index().value() +
                                 cluster().broker(broker_)->session().image().index().value());
  }
};

TEST_F(DirectoryMoveSweep, S49_APowerCut) {
  sweep([&] {
    for (const std::string& name : cluster().broker_names()) cluster().cut_power(name);
    cluster().start_all();
    pass(seconds(1));
  });
}

TEST_F(DirectoryMoveSweep, S49_ACleanStopAndThenAPowerCut) {
  sweep([&] {
    ASSERT_NO_FATAL_FAILURE(stop());
    for (const size_t index : {home_, other_})
      cluster().disk(broker_, index).crash(*cluster().fork("power"));
    start();
  });
}

TEST_F(DirectoryMoveSweep, S49_TheSourceDiskFails) {
  sweep([&] {
    cluster().fail_disk(broker_, home_, /*reads_too=*/true);
    outlive_failure_of(home_);
  });
}

TEST_F(DirectoryMoveSweep, S49_TheDestinationDiskFails) {
  sweep([&] {
    cluster().fail_disk(broker_, other_, /*reads_too=*/true);
    outlive_failure_of(other_);
  });
}

TEST_F(DirectoryMoveSweep, S49_TheDestinationDiskHangs) {
  sweep([&] {
    cluster().hang_disk(broker_, other_);
    outlive_failure_of(other_);
  });
}

TEST_F(DirectoryMoveSweep, S49_TheTopicIsDeletedAndCreatedAgain) {
  const auto create = [&] {
    ASSERT_NO_FATAL_FAILURE(create_own_topic());
    ASSERT_NO_FATAL_FAILURE(write("the only record"));
    ASSERT_EQ(replica()->view().log_end, Offset(1));
  };
  const auto recreate = [&] {
    const std::string future =
        absl::StrCat(Cluster::directory_path(other_), "/", directories::future_name(id()));
    storage::MemoryDisk& destination = cluster().disk(broker_, other_);
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name(topic_);
    ASSERT_EQ(ask(request).delete_topics().topics().at(0).error().code(), 0);
    ASSERT_NO_FATAL_FAILURE(create());
    ASSERT_REACHES(!destination.exists(future));
  };
  sweep(recreate, create);
}

TEST_F(DirectoryScenario, S49_AMoveStartsANewLeaderEpochAndSurvivesAPowerCut) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(1)));
  const LeaderEpoch epoch = partition(0)->leader_epoch;
  move_to(other_);
  ASSERT_REACHES(is_in_sync_in(other_));
  EXPECT_GT(partition(0)->leader_epoch, epoch);
  cluster().cut_power(broker_);
  ASSERT_NO_FATAL_FAILURE(start());
  finish();
}

TEST_F(DirectoryScenario, S49_ATruncationDuringAThrottledMoveReachesTheCopy) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(3)));
  ASSERT_NO_FATAL_FAILURE(create_own_topic());
  ASSERT_NO_FATAL_FAILURE(write("committed"));
  // The first step copies the whole log, and the move then waits for minutes.
  ASSERT_NO_FATAL_FAILURE(set(metadata::kLogDirThrottledRate, "1"));
  Reachability& network = cluster().network().reachability();
  network.partition({broker_}, other_brokers());
  for (const std::string& name : other_brokers()) cluster().network().break_links(broker_, name);
  send("truncated, and sent again to the next leader");
  ASSERT_REACHES(replica()->view().log_end == Offset(2));
  move_to(other_);
  const auto is_copied = [&] {
    const auto futures = cluster().broker(broker_)->log_dirs().describe()[other_].futures;
    return !futures.empty() && futures[0].end == Offset(2);
  };
  ASSERT_REACHES(is_copied());
  network.isolate(broker_);
  ASSERT_NO_FATAL_FAILURE(write("after the election"));
  network.heal();
  ASSERT_REACHES(is_in_sync_in(home_));
  ASSERT_NO_FATAL_FAILURE(set(metadata::kLogDirThrottledRate, std::nullopt));
  ASSERT_REACHES(is_in_sync_in(other_));
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
