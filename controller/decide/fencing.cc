#include "controller/decide/fencing.h"

#include <absl/container/btree_set.h>

#include <algorithm>

#include "common/probe.h"
#include "controller/decide/rules/partition_sweep.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::TopicPartition;

namespace {

const BrokerImage* find(const Image& image, Incarnation who) {
  const BrokerImage* broker = image.broker(who.broker);
  // Callers check the epoch too, but a fence that the quorum refused is retried later.
  INJECTED_BUG("controller: fences whatever incarnation", return broker);
  if (broker == nullptr || broker->epoch != who.epoch) {
    reached("controller: an incarnation that is over is not fenced");
    return nullptr;
  }
  return broker;
}

proto::BrokerChange* change_of(const BrokerImage& broker, proto::Decision& decision) {
  proto::BrokerChange* change = decision.add_records()->mutable_broker_change();
  change->set_id(broker.id.value());
  change->set_epoch(broker.epoch.value());
  return change;
}

// The broker records come first, then the partitions that need a leader. So if not everything fits,
// the decision is still safe, and clients do not wait for the remaining changes.
void sweep_partitions_of(const Image& image, const std::vector<const BrokerImage*>& changed,
                         BrokerEligibility after, const Limits& limits, proto::Decision& decision) {
  INJECTED_BUG("controller: elects in another decision than it fences", return);
  absl::btree_set<BrokerId> ids;
  for (const BrokerImage* broker : changed) ids.insert(broker->id);
  std::vector<TopicPartition> led;
  std::vector<TopicPartition> rest;
  for (BrokerId id : ids) {
    image.for_each_partition_of(id, [&](const TopicPartition& at,
                                        const metadata::PartitionImage& partition) {
      (partition.leader == kNoBroker || ids.contains(partition.leader) ? led : rest).push_back(at);
    });
  }
  const auto eligibility = [&](BrokerId id) {
    BrokerEligibility out = eligibility_in(image)(id);
    if (ids.contains(id)) {
      out.may_lead = after.may_lead;
      out.may_be_in_sync = after.may_be_in_sync;
      if (after.broker != nullptr) out.broker = after.broker;
    }
    return out;
  };
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (std::vector<TopicPartition>* held : {&led, &rest}) {
    // Several of the brokers may hold the same partition.
    if (ids.size() > 1) {
      std::sort(held->begin(), held->end());
      held->erase(std::unique(held->begin(), held->end()), held->end());
    }
    for (const TopicPartition& id : *held) {
      if (!sweep.repair(id)) break;
    }
  }
  if (sweep.complete()) return;
  decision.mutable_unfinished()->set_fence_broker(changed.front()->id.value());
  decision.mutable_unfinished()->set_broker_epoch(changed.front()->epoch.value());
}

}  // namespace

proto::Decision decide_fence(const Image& image, Incarnation who, const Limits& limits) {
  return decide_fences(image, {who}, limits);
}

proto::Decision decide_fences(const Image& image, const std::vector<Incarnation>& gone,
                              const Limits& limits) {
  proto::Decision decision;
  std::vector<const BrokerImage*> fenced;
  for (const Incarnation& who : gone) {
    const BrokerImage* broker = find(image, who);
    if (broker == nullptr || (broker->fenced && !broker->returning)) continue;
    fenced.push_back(broker);
    change_of(*broker, decision)->set_fenced(true);
  }
  if (!fenced.empty()) sweep_partitions_of(image, fenced, BrokerEligibility(), limits, decision);
  return decision;
}

proto::Decision decide_unfence(const Image& image, Incarnation who, const Limits& limits) {
  proto::Decision decision;
  const BrokerImage* broker = find(image, who);
  if (broker == nullptr || !broker->fenced || broker->in_controlled_shutdown) return decision;
  change_of(*broker, decision)->set_fenced(false);
  sweep_partitions_of(image, {broker}, {.may_lead = true, .may_be_in_sync = true}, limits,
                      decision);
  return decision;
}

proto::Decision decide_controlled_shutdown(const Image& image, Incarnation who,
                                           const Limits& limits) {
  proto::Decision decision;
  const BrokerImage* broker = find(image, who);
  if (broker == nullptr || broker->in_controlled_shutdown) return decision;
  change_of(*broker, decision)->set_in_controlled_shutdown(true);
  sweep_partitions_of(image, {broker}, BrokerEligibility(), limits, decision);
  return decision;
}

proto::Decision decide_directory_states(const Image& image, Incarnation who,
                                        const proto::Heartbeat& heartbeat, const Limits& limits) {
  proto::Decision decision;
  const BrokerImage* broker = find(image, who);
  if (broker == nullptr) return decision;
  // A broker that is not ready may not have read its settings yet.
  if (heartbeat.ready() && heartbeat.cordoned() != broker->cordoned) {
    change_of(*broker, decision)->set_cordoned(heartbeat.cordoned());
  }
  if (!broker->several_directories) return decision;
  BrokerImage after = *broker;
  for (const auto& directory : heartbeat.directories().directories()) {
    // A broker exits when its last directory fails.
    if (!directory.failed() || after.directories.size() == 1) continue;
    if (std::erase(after.directories, Uuid::from_bytes(directory.id()).value_or(Uuid())) == 0)
      continue;
    change_of(*broker, decision)->add_failed_directories(directory.id());
  }
  if (after.directories != broker->directories) {
    sweep_partitions_of(image, {broker}, eligibility_of(after), limits, decision);
  }
  return decision;
}

proto::Decision decide_sickness(const Image& image, const proto::BrokerChange& change,
                                const Limits& limits) {
  proto::Decision decision;
  const BrokerImage* broker = find(image, {BrokerId{change.id()}, BrokerEpoch{change.epoch()}});
  if (broker == nullptr) return decision;
  *decision.add_records()->mutable_broker_change() = change;
  if (!change.has_sickness()) return decision;
  BrokerImage after = *broker;
  metadata::change_sickness(change.sickness(), after);
  sweep_partitions_of(image, {broker}, eligibility_of(after), limits, decision);
  return decision;
}

}  // namespace barnabas::controller
