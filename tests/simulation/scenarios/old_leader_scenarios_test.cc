// A replaced leader that reaches no other node does not know it, and tells clients so: what they
// must not believe, and what nobody can spare them.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/replica/refused_sequences.h"
#include "common/sim/probes.h"
#include "tests/simulation/clients/group_member.h"
#include "tests/simulation/clients/producer.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The leadership of one partition goes from the first replica to the second and back; the second
// never hears of the way back, and is the only one that the client asks who leads.
class OldLeader : public ScenarioTest {
 protected:
  ~OldLeader() override {
    if (loop_ != nullptr) cluster().simulation().kill("client");
  }

  void SetUp() override {
    SwarmOptions options;
    options.seed = 371;
    options.workload.partitions = 1;
    options.workload.producers = 0;
    options.workload.churn = false;
    options.cluster.broker.offsets_partitions = 2;
    options.cluster.broker.group_min_session_timeout = milliseconds(100);
    options.cluster.broker.group_initial_rebalance_delay = milliseconds(200);
    set_up(std::move(options));
    ASSERT_TRUE(reaches([this] { return all_in_sync(); }, seconds(10))) << run_->report();
    first_ = Cluster::broker_name(partition(0)->replicas[0].value());
    second_ = Cluster::broker_name(partition(0)->replicas[1].value());
    ASSERT_EQ(leader_of(0), first_);
    loop_ = &cluster().simulation().start_node("client");
  }
  bool all_in_sync() { return partition(0) != nullptr && partition(0)->in_sync.size() == 3; }

  std::unique_ptr<Client> client(const std::string& name, const std::string& knows) {
    return std::make_unique<Client>(cluster().network(), *loop_, cluster().fork(name),
                                    std::vector<Endpoint>{{"10.0.1." + knows.substr(1), 9092}});
  }
  std::unique_ptr<Producer> producer(Client& client) {
    return std::make_unique<Producer>(
        client, Producer::Options(), findings_,
        [this](const ProducedBatch&, Offset) { ++acknowledged_; },
        [this](BrokerId leader, const std::string& topic, int32_t partition) {
          return excused_ && run_->workload().is_behind(leader, topic, partition);
        });
  }
  bool is_acknowledged(int batches, Duration limit) {
    return reaches([=, this] { return acknowledged_ == batches; }, limit);
  }

  void to_the_second() {
    cluster().kill(first_);
    ASSERT_TRUE(reaches([this] { return leader_of(0) == second_; }, seconds(10))) << run_->report();
    cluster().start(first_);
    ASSERT_TRUE(reaches([this] { return all_in_sync(); }, seconds(10))) << run_->report();
    ASSERT_EQ(leader_of(0), second_);
  }
  void back_to_the_first() {
    cluster().network().reachability().partition({second_}, cluster().names());
    ASSERT_TRUE(reaches([this] { return leader_of(0) == first_; }, seconds(10))) << run_->report();
    pass(milliseconds(200));
  }
  void heal() { cluster().network().reachability().heal(); }

  std::string first_;
  std::string second_;
  SimExecutor* loop_ = nullptr;
  Findings findings_;
  bool excused_ = true;
  int acknowledged_ = 0;
  const std::string topic_ = Workload::topic_name(0);
};

class OldLeaderOfAProducer : public OldLeader {
 protected:
  // Two batches are acknowledged by the first leader, in both of its epochs; the third goes to the
  // second one, which lacks the one before it.
  void come_to_the_gap() {
    const auto send = [this] { producer_->send(topic_, 0, {"value"}); };
    client_ = client("producer", second_);
    producer_ = producer(*client_);
    send();
    ASSERT_TRUE(is_acknowledged(1, seconds(5)));
    to_the_second();
    back_to_the_first();
    pass(partition::RefusedSequences::kNewLog);  // until then, a gap is retriable
    send();
    ASSERT_TRUE(is_acknowledged(2, seconds(2))) << producer_->trouble();
    client_->refresh();
    pass(milliseconds(100));
    ASSERT_EQ(Cluster::broker_name(client_->leader(topic_, 0)->leader.value()), second_);
    send();
    pass(milliseconds(300));
  }
  std::unique_ptr<Client> client_;
  std::unique_ptr<Producer> producer_;
};

TEST_F(OldLeaderOfAProducer, TakesForAGapWhatItsSuccessorHasAcknowledged) {
  come_to_the_gap();
  EXPECT_NE(producer_->trouble().find("where 1 is next"), std::string::npos)
      << producer_->trouble();
  EXPECT_EQ(findings_.text(), "");
  EXPECT_EQ(reached_branches().count("partition: a sequence was refused"), 1U);
  heal();
  EXPECT_TRUE(is_acknowledged(3, seconds(10))) << producer_->trouble();
}

TEST_F(OldLeaderOfAProducer, IsTheOnlyOneThatMay) {
  excused_ = false;
  come_to_the_gap();
  EXPECT_EQ(findings_.invariant(),
            "I43 each sequence once per producer, without gaps, across leader changes");
}

// The epoch is committed along with the offset, as clients do it.
TEST_F(OldLeader, IsNotAskedByAMemberThatGoesOnWhereAnotherOneHasReadFromItsSuccessor) {
  GroupChecks checks(findings_);
  const auto coordinator = client("coordinator", first_);
  const auto member = [&](Client& data) {
    GroupMemberOptions options;
    options.group = "group";
    options.topics = {topic_};
    return std::make_unique<GroupMember>(*coordinator, data, std::move(options), checks);
  };
  const auto has_committed = [&](Offset offset, Duration limit) {
    return reaches([&] { return checks.committed.acknowledged({"group", topic_, 0}) == offset; },
                   limit);
  };
  to_the_second();
  back_to_the_first();
  const auto data = client("data", first_);
  const auto producer = this->producer(*data);
  producer->send(topic_, 0, {"value"});
  ASSERT_TRUE(is_acknowledged(1, seconds(5))) << producer->trouble();
  auto one = member(*data);
  ASSERT_TRUE(has_committed(Offset{1}, seconds(20))) << one->describe();
  one->leave();
  pass(seconds(1));
  one.reset();
  const auto misled = client("misled", second_);
  const auto other = member(*misled);
  pass(seconds(5));
  EXPECT_NE(other->describe().find(topic_ + "-0 at 1"), std::string::npos) << other->describe();
  EXPECT_EQ(findings_.text(), "");
  heal();
  producer->send(topic_, 0, {"value"});
  EXPECT_TRUE(has_committed(Offset{2}, seconds(20))) << other->describe();
  EXPECT_EQ(findings_.text(), "");
}

}  // namespace
}  // namespace barnabas::simulation
