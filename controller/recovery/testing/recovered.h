// A small cluster after the loss of its quorum, for the tests of recovery.

#pragma once

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "controller/decide/fencing.h"
#include "controller/decide/registration.h"
#include "controller/decide/testing/cluster.h"
#include "controller/recovery/backup.h"
#include "controller/recovery/restore.h"
#include "controller/recovery/resume.h"
#include "metadata/recovery.h"

namespace barnabas::controller {

inline constexpr WallTime kDisasterTime{std::chrono::milliseconds(1'800'000'000'000)};

// Brokers 1 to 3 and the topic "old" on brokers 1 and 2, recovered.
struct Recovered {
  explicit Recovered(uint64_t seed = 1) : cluster(seed) {
    for (const int32_t broker : {1, 2, 3}) cluster.start(broker);
    cluster.create("old", {{1, 2}, {2, 1}});
    old_id = cluster.id("old").topic;
    image = prepare_recovery(backup(), kDisasterTime).image;
  }
  Backup backup() const { return {"cluster", kDisasterTime, Term{3}, cluster.image()}; }

  proto::Inventory& report(int32_t broker) {
    if (!inventories.contains(BrokerId{broker})) {
      inventories[BrokerId{broker}] = cluster.command(broker, {});
    }
    return *inventories[BrokerId{broker}].mutable_inventory();
  }
  proto::Inventory::Log& report(int32_t broker, const std::string& name, const Uuid& id,
                                int32_t partition, int32_t epoch, int64_t end) {
    proto::Inventory::Topic& topic = *report(broker).add_topics();
    topic.set_name(name);
    topic.set_id(id.bytes());
    proto::Inventory::Log& log = *topic.add_logs();
    log.set_partition(partition);
    log.set_last_epoch(epoch);
    log.set_end(end);
    return log;
  }
  proto::TopicCatalog& catalog(int32_t broker, int64_t index) {
    report(broker).mutable_catalog()->set_index(index);
    return *report(broker).mutable_catalog();
  }
  proto::TopicCatalog::Topic& list(int32_t broker, int64_t index, const Uuid& id,
                                   int32_t partitions) {
    proto::TopicCatalog::Topic& topic = *catalog(broker, index).add_topics();
    topic.set_id(id.bytes());
    topic.set_partitions(partitions);
    return topic;
  }
  void commit(const proto::Decision& decision) { image.apply(image.index().next(), decision); }

  // Resumes, starts the brokers that reported, and returns the plan as "topic outcome count".
  std::set<std::string> resume(size_t max_changes = 10'000) {
    proto::ResumeClusterRequest request;
    if (!revive.empty()) request.add_revive(revive);
    request.set_validate_only(true);
    const auto plan = decide_resume(image, inventories, request, {});
    EXPECT_TRUE(plan.decision.records().empty());
    request.set_validate_only(false);
    *request.mutable_without() = plan.answer.missing();
    for (int step = 0; step < 1000 && metadata::is_recovery_pending(image); ++step) {
      commit(decide_resume(image, inventories, request, {.max_changes = max_changes}).decision);
    }
    EXPECT_FALSE(metadata::is_recovery_pending(image));
    for (const auto& [id, command] : inventories) {
      EXPECT_TRUE(decide_registration(image, command, "cluster", {}).known.has_value());
      EXPECT_TRUE(metadata::may_hold_unknown_replicas(image, id));
      commit(decide_unfence(image, {id, image.broker(id)->epoch}, {}));
      EXPECT_FALSE(metadata::may_hold_unknown_replicas(image, id));
    }
    std::set<std::string> out;
    for (const proto::RecoveredTopic& topic : plan.answer.topics()) {
      out.insert(topic.name() + " " + topic.outcome() + " " + std::to_string(topic.partitions()));
    }
    return out;
  }
  const metadata::PartitionImage& partition(const std::string& topic, size_t index) const {
    return image.topic_by_name(topic)->partitions[index];
  }

  Cluster cluster;
  Uuid old_id;
  metadata::Image image;
  Inventories inventories;
  std::string revive;
};

}  // namespace barnabas::controller
