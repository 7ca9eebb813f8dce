// A topic is deleted by mistake. The seeds undelete topics among faults (passing_topics.h).

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/sim/probes.h"
#include "tests/simulation/scenarios/tier_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class UndeleteScenario : public TierScenario {
 protected:
  static SwarmOptions untiered(uint64_t seed) {
    SwarmOptions options = tiered(seed);
    options.cluster.tier.enabled = false;
    return options;
  }

  // Creates the topic "own" and writes the values to it.
  Uuid create_own(const std::vector<std::string>& values,
                  const std::map<std::string, std::string>& configs = {}) {
    proto::AdminRequest request;
    proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
    topic.set_name("own");
    topic.set_partitions(1);
    topic.set_replication_factor(3);
    for (const auto& [key, value] : configs) {
      proto::ConfigEntry& entry = *topic.add_configs();
      entry.set_key(key);
      entry.set_value(value);
    }
    EXPECT_EQ(change(request).create_topics().topics().at(0).error().message(), "");
    const Uuid id = image()->topic_by_name("own")->id;
    const std::string name = "writer " + id.text();
    auto& [client, producer] = writers_.emplace_back();
    client = std::make_unique<Client>(cluster().network(), cluster().simulation().start_node(name),
                                      cluster().fork(name), cluster().bootstrap());
    producer = std::make_unique<Producer>(
        *client, Producer::Options(), run_->findings(), [](const ProducedBatch&, Offset) {},
        std::bind_front(&Workload::is_behind, &run_->workload()));
    producer->send("own", 0, values);
    EXPECT_TRUE(
        reaches([&writer = *producer] { return writer.unacknowledged() == 0; }, seconds(20)));
    return id;
  }
  // Also lets the brokers apply the change.
  proto::AdminAnswer change(proto::AdminRequest request) {
    request.set_principal(absl::StrCat(++changes_));  // so that ask() draws a new client id
    proto::AdminAnswer answer = ask(std::move(request));
    pass(seconds(2));
    return answer;
  }
  void delete_own() {
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name("own");
    EXPECT_GT(change(request).delete_topics().topics().at(0).kept_until_ms(), 0);
  }
  std::string undelete_as(const std::string& name) {
    proto::AdminRequest request;
    request.mutable_undelete_topic()->set_name("own");
    request.mutable_undelete_topic()->set_new_name(name);
    return change(request).error().message();
  }
  // Waits until all three replicas are in sync, with this high watermark.
  bool holds(const std::string& topic, int64_t end) {
    const auto has_all = [&](const std::string& broker) {
      return view_at(broker, topic).high_watermark == Offset{end};
    };
    return reaches(
        [&] {
          return partition(topic) != nullptr && partition(topic)->in_sync.size() == 3 &&
                 std::ranges::all_of(cluster().broker_names(), has_all);
        },
        seconds(30));
  }
  size_t directories_of(const Uuid& id, const std::string& broker) {
    const auto names = cluster().disk(broker).list(Cluster::directory_path(0)).value();
    return static_cast<size_t>(std::ranges::count_if(
        names, [&](const std::string& name) { return name.find(id.text()) != name.npos; }));
  }
  size_t objects_of(const Uuid& id) {
    return static_cast<size_t>(std::ranges::count_if(store().objects(), [&](const auto& object) {
      return object.first.find(id.text()) != std::string::npos;
    }));
  }

 private:
  struct Writer {
    std::unique_ptr<Client> client;
    std::unique_ptr<Producer> producer;
  };
  std::vector<Writer> writers_;
  int changes_ = 0;
};

// b3 misses the deletion, the namesake and the undelete, and learns of all three from one image.
TEST_F(UndeleteScenario, S70_TheRecordsComeBackBesideANamesakeAfterAPowerCut) {
  set_up(untiered(1));
  const Uuid id = create_own({"a", "b", "c"});
  cluster().stop("b3");
  ASSERT_TRUE(reaches([&] { return !cluster().running("b3"); }, seconds(30))) << run_->report();
  delete_own();
  create_own({"of the namesake"});
  for (const char* broker : {"b1", "b2"}) cluster().cut_power(broker);
  for (const char* broker : {"b1", "b2"}) cluster().start(broker);
  pass(seconds(5));
  ASSERT_EQ(undelete_as("old"), "");
  cluster().start("b3");
  ASSERT_TRUE(holds("old", 3)) << run_->report();
  ASSERT_TRUE(holds("own", 1)) << run_->report();
  EXPECT_EQ(partition("old")->lineage, Lineage{0});
  for (const std::string& broker : cluster().broker_names()) {
    EXPECT_EQ(directories_of(id, broker), 0U) << broker;
  }
  finish();
}

TEST_F(UndeleteScenario, S70_BothTiersStayUntilTheGracePeriodEnds) {
  set_up(tiered(2));
  const Uuid id = create_own({"a", "b", "c"},
                             cluster().options().tier.added_to(
                                 {{"local.retention.ms", "1"}, {"file.delete.delay.ms", "20000"}}));
  ASSERT_TRUE(reaches([&] { return tier_of("own").end == Offset{3}; }, seconds(30)))
      << run_->report();
  delete_own();
  pass(seconds(10));
  ASSERT_EQ(undelete_as("own"), "");
  ASSERT_TRUE(holds("own", 3)) << run_->report();
  EXPECT_EQ(view_at(leader_of("own"), "own").log_start, Offset{0});
  delete_own();
  pass(seconds(15));
  EXPECT_GT(objects_of(id), 0U);
  EXPECT_EQ(directories_of(id, "b1"), 1U);
  ASSERT_TRUE(reaches([&] { return image()->trash().empty(); }, seconds(5))) << run_->report();
  pass(seconds(30));
  EXPECT_EQ(objects_of(id), 0U);
  EXPECT_EQ(directories_of(id, "b1"), 0U);
}

TEST_F(UndeleteScenario, S73_ALowDiskDropsItsCopyBeforeItRefusesAWrite) {
  SwarmOptions options = untiered(3);
  options.workload.producers = 0;
  options.cluster.broker.free_bytes_min = 0;
  set_up(options);
  const Uuid id = create_own({"a", "b", "c"});
  const std::string low = leader_of("own");
  delete_own();
  storage::MemoryDisk& disk = cluster().disk(low);
  const uint64_t used = disk.space("/")->total_bytes - disk.space("/")->free_bytes;
  disk.set_capacity(used + used / 20);
  pass(seconds(8));
  EXPECT_EQ(directories_of(id, low), 0U);
  EXPECT_GT(reached_branches()["broker: a low disk drops a deleted topic"], 0U);
  EXPECT_TRUE(cluster().conditions(low).list().contains(Condition::kTrashDropped));
  disk.set_capacity(UINT64_MAX);
  ASSERT_EQ(undelete_as("own"), "");
  ASSERT_TRUE(holds("own", 3)) << run_->report();
  EXPECT_EQ(partition("own")->lineage, Lineage{0});
  EXPECT_FALSE(cluster().conditions(low).list().contains(Condition::kTrashDropped));
}

}  // namespace
}  // namespace barnabas::simulation
