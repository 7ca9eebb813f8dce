// What the scenarios of tiered storage have in common: one tiered partition, of which the brokers
// keep only the active segment.

#pragma once

#include <string>
#include <vector>

#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {

class TierScenario : public ScenarioTest {
 protected:
  static SwarmOptions tiered(uint64_t seed) {
    SwarmOptions options;
    options.seed = seed;
    options.workload.partitions = 1;
    options.workload.churn = false;
    options.cluster.controllers = 1;
    options.cluster.tier.enabled = true;
    broker::TierSettings& settings = options.cluster.broker.tier;
    settings.object_bytes = 2000;
    settings.block_bytes = 500;
    settings.late_put_limit = std::chrono::seconds(2);
    settings.sweep_interval = std::chrono::seconds(3);
    return options;
  }

  SharedObjects& store() { return cluster().objects(); }
  metadata::TierState tier_of(const std::string& topic) {
    const metadata::PartitionImage* const state = partition(topic);
    return state != nullptr && state->tier ? *state->tier : metadata::TierState();
  }
  partition::PartitionView view_at(const std::string& broker, const std::string& topic) {
    const auto replica = cluster().broker(broker)->partitions().find(
        {image()->topic_by_name(topic)->id, PartitionIndex{0}});
    return replica == nullptr ? partition::PartitionView() : replica->view();
  }
  std::vector<std::string> followers_of(const std::string& topic) {
    std::vector<std::string> out = cluster().broker_names();
    std::erase(out, leader_of(topic));
    return out;
  }
  // Waits until so many more records are only in the store.
  bool offloads(const std::string& topic, int64_t records) {
    const Offset wanted = advance(tier_of(topic).end, records);
    return reaches(
        [&] {
          return !leader_of(topic).empty() &&
                 view_at(leader_of(topic), topic).local_start >= wanted;
        },
        std::chrono::seconds(20));
  }
  void set_outage(bool on) {
    for (const std::string& broker : cluster().broker_names()) {
      on ? store().cut_off(broker) : store().restore(broker);
    }
  }
  proto::AdminAnswer ask(proto::AdminRequest request) {
    AdminCalls calls(cluster(), cluster().fork(request.ShortDebugString()), run_->findings());
    proto::AdminAnswer out;
    calls.call(std::move(request), [&](const proto::AdminAnswer& answer, bool) { out = answer; });
    EXPECT_TRUE(reaches([&] { return !calls.busy(); }, std::chrono::seconds(10))) << run_->report();
    return out;
  }
  void delete_topic(const std::string& name) {
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name(name);
    request.mutable_delete_topics()->set_purge(true);
    EXPECT_EQ(ask(request).delete_topics().topics().at(0).error().code(), 0);
  }
  bool settles() {
    return reaches([&] { return run_->tiering().unfinished().empty(); }, std::chrono::seconds(20));
  }

  const std::string topic_ = Workload::topic_name(0);
};

}  // namespace barnabas::simulation
