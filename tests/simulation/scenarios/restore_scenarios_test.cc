// A second cluster restores a tiered topic from the objects of the first (S42, S46).

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/tier/objects/names.h"
#include "kafka/records/batch.h"
#include "tests/simulation/checks/log/tiered_batches.h"
#include "tests/simulation/scenarios/tier_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

constexpr char kRestored[] = "restored";

class RestoreScenario : public TierScenario {
 protected:
  // Runs the first cluster, and replaces it with an empty one on the same store.
  void replace_cluster() {
    SwarmOptions first = tiered(21);
    first.workload.producers = 6;
    first.cluster.limits.producer_id_starts = 1;  // equal ids, as in clusters of earlier releases
    set_up(first);
    ASSERT_TRUE(offloads(topic_, 300)) << run_->report();
    finish();
    original_ = store().objects();
    original_tier_ = tier_of(topic_);
    SwarmOptions second = tiered(22);
    second.workload.producers = 0;
    second.cluster.limits = first.cluster.limits;
    second.cluster.tier.topic_configs["local.retention.bytes"] = "-2";
    set_up(second);
    store().objects().insert(original_.begin(), original_.end());
  }

  void restore() {
    proto::AdminRequest request;
    auto& restored = *request.mutable_restore_topics()->add_topics();
    const std::string folder = tier::folder_of(original_tier_.manifest);
    restored.set_folder(tier::folder_of(folder.substr(0, folder.size() - 1)));
    proto::NewTopic& topic = *restored.mutable_topic();
    topic.set_name(kRestored);
    topic.set_partitions(1);
    topic.set_replication_factor(3);
    for (const auto& [key, value] : cluster().options().tier.added_to({})) {
      proto::ConfigEntry& config = *topic.add_configs();
      config.set_key(key);
      config.set_value(value);
    }
    const proto::AdminAnswer answer = ask(request);
    ASSERT_EQ(answer.restore_topics().topics_size(), 1) << answer.ShortDebugString();
    ASSERT_EQ(answer.restore_topics().topics(0).error().code(), 0) << answer.ShortDebugString();
  }

  std::set<ProducerId> original_producers() {
    const std::string bytes =
        read_tiered_batches(original_, original_tier_, Offset{0}, original_tier_.end).value();
    std::set<ProducerId> out;
    for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
      out.insert(batch->producer_id());
    }
    return out;
  }

  StoredObjects original_;
  metadata::TierState original_tier_;
};

TEST_F(RestoreScenario, S46_ARestoredTopicContinuesAndLeavesTheOriginalAlone) {
  ASSERT_NO_FATAL_FAILURE(replace_cluster());
  ASSERT_NO_FATAL_FAILURE(restore());
  SimExecutor& loop = cluster().simulation().start_node("new producers");
  std::vector<std::unique_ptr<Client>> clients;
  std::vector<std::unique_ptr<Producer>> producers;
  std::set<Offset> offsets;
  constexpr size_t kProducers = 6;
  constexpr size_t kBatches = 20;
  for (size_t i = 0; i < kProducers; ++i) {
    clients.push_back(std::make_unique<Client>(cluster().network(), loop,
                                               cluster().fork("producer " + std::to_string(i)),
                                               cluster().bootstrap()));
    producers.push_back(std::make_unique<Producer>(
        *clients.back(), Producer::Options(), run_->findings(),
        [&](const ProducedBatch&, Offset offset) { offsets.insert(offset); },
        [](BrokerId, const std::string&, int32_t) { return false; }));
    for (size_t batch = 0; batch < kBatches; ++batch) producers.back()->send(kRestored, 0, {"new"});
  }
  ASSERT_TRUE(reaches([&] { return offsets.size() == kProducers * kBatches; }, seconds(10)))
      << run_->report();
  EXPECT_EQ(*offsets.begin(), original_tier_.end);
  const std::set<ProducerId> earlier = original_producers();
  EXPECT_TRUE(
      std::ranges::any_of(producers, [&](const auto& p) { return earlier.contains(p->id()); }));
  pass(seconds(3));
  EXPECT_GT(tier_of(kRestored).end, original_tier_.end);
  EXPECT_GT(run_->tiering().reads().records, static_cast<uint64_t>(original_tier_.end.value()));
  finish();
  delete_topic(kRestored);
  ASSERT_TRUE(settles()) << run_->report();
  EXPECT_TRUE(std::ranges::includes(store().objects(), original_));
}

}  // namespace
}  // namespace barnabas::simulation
