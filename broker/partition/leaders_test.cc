#include "broker/partition/leaders.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/sim/sim_transport.h"
#include "common/sim/simulation.h"
#include "proto/metadata.pb.h"

namespace barnabas::partition {
namespace {

// Remembers the fetcher that it was assigned to last.
struct AssignedReplica final : replication::Follower {
  explicit AssignedReplica(int32_t index) : partition{Uuid(), PartitionIndex{index}} {}
  const metadata::TopicPartition& id() const override { return partition; }
  void set_flush_listener(std::weak_ptr<replication::FollowerListener> listener) override {
    fetcher = std::move(listener);
    ++assignments;
  }
  std::optional<replication::FetchPosition> fetch_position(BrokerId) override { return {}; }
  replication::AfterFetch fetched(BrokerId, const replication::FetchPosition&,
                                  const replication::FetchedData&) override {
    return replication::AfterFetch::kWait;
  }
  std::optional<replication::DurableReport> report_due(BrokerId) override { return {}; }
  void report_answered(BrokerId, const replication::DurableReport&,
                       const replication::DurableReportAnswer&) override {}

  const metadata::TopicPartition partition;
  std::weak_ptr<replication::FollowerListener> fetcher;
  int assignments = 0;
};

class LeadersTest : public testing::Test {
 protected:
  using Sizes = std::vector<int>;

  LeadersTest() {
    for (int32_t i = 0; i < 12; ++i) replicas_.push_back(std::make_shared<AssignedReplica>(i));
  }
  ~LeadersTest() override {
    leaders_.stop();
    simulation_.run_for(std::chrono::milliseconds(1));
  }

  static replication::FetcherOptions options() {
    replication::FetcherOptions out;
    out.self = BrokerId{1};
    return out;
  }
  void follow_all(int32_t epoch, replication::Lane lane = replication::Lane::kLive) {
    metadata::PartitionImage state;
    state.leader = BrokerId{2};
    state.leader_epoch = LeaderEpoch{epoch};
    for (const auto& replica : replicas_) leaders_.follow(replica, state, lane);
  }
  // Returns the number of partitions of each fetcher.
  Sizes commit() {
    leaders_.commit(image_, BrokerEpoch{1});
    simulation_.run_for(std::chrono::milliseconds(1));
    std::map<replication::FollowerListener*, int> counts;
    for (const auto& replica : replicas_) ++counts[replica->fetcher.lock().get()];
    EXPECT_FALSE(counts.contains(nullptr));
    Sizes sizes;
    for (const auto& [fetcher, count] : counts) sizes.push_back(count);
    return sizes;
  }

  Simulation simulation_{1};
  SimNetwork network_{simulation_};
  SimExecutor& loop_ = simulation_.start_node("follower");
  SimTransport transport_{network_, "follower"};
  std::unique_ptr<Random> random_ = seeded_random(1);
  metadata::Image image_;
  size_t wanted_ = 4;
  std::vector<std::shared_ptr<AssignedReplica>> replicas_;
  Leaders leaders_{options(),  "INTERNAL",
                   transport_, FetcherThreads{{&loop_}, nullptr, [this] { return wanted_; }},
                   *random_,   std::make_shared<replication::RateLimit>()};
};

TEST_F(LeadersTest, PartitionsAreSpreadEvenlyAndEachIsAssignedOnce) {
  follow_all(1);
  EXPECT_EQ(commit(), (Sizes{3, 3, 3, 3}));
  for (const auto& replica : replicas_) EXPECT_EQ(replica->assignments, 1);
}

TEST_F(LeadersTest, APartitionKeepsItsFetcherInANewEpoch) {
  follow_all(1);
  commit();
  const auto before = replicas_[5]->fetcher.lock();
  follow_all(2);
  EXPECT_EQ(commit(), (Sizes{3, 3, 3, 3}));
  EXPECT_EQ(replicas_[5]->fetcher.lock(), before);
  EXPECT_EQ(replicas_[5]->assignments, 2);
}

TEST_F(LeadersTest, ALowerSettingStopsTheSpareFetchers) {
  follow_all(1);
  commit();
  const auto fourth = replicas_[3]->fetcher;
  wanted_ = 2;
  EXPECT_EQ(commit(), (Sizes{6, 6}));
  EXPECT_TRUE(fourth.expired());
}

TEST_F(LeadersTest, TheThrottledLaneHasOneFetcher) {
  follow_all(1, replication::Lane::kThrottled);
  EXPECT_EQ(commit(), Sizes{12});
}

}  // namespace
}  // namespace barnabas::partition
