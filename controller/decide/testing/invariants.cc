#include "controller/decide/testing/invariants.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <vector>

#include "metadata/settings/config_keys.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::PartitionImage;

namespace {

bool contains(const std::vector<BrokerId>& list, BrokerId broker) {
  return std::find(list.begin(), list.end(), broker) != list.end();
}

std::string broken_step(const Image& image, const std::string& topic, const PartitionImage& before,
                        const PartitionImage& after) {
  if (before == after) return "";
  if (after.partition_epoch != before.partition_epoch.next()) {
    return "I31: a change that does not count the partition epoch on by one";
  }
  if (after.leader_epoch < before.leader_epoch) return "I32: leader epoch went back";
  if (after.leader != before.leader && after.leader_epoch <= before.leader_epoch) {
    return "I32: a new leader in an old epoch";
  }
  const bool unclean = after.lineage != before.lineage;
  // The change that admits the last replica that a move waits for also completes the move.
  const bool completed = before.leader != kNoBroker && before.is_moving() &&
                         before.has_replica(after.leader) && !after.has_replica(before.leader);
  // A demoted leader hands over in the change that admits a healthy replica.
  const metadata::BrokerImage* const old_leader = image.broker(before.leader);
  const bool admitted = completed || (old_leader != nullptr && old_leader->may_lead() &&
                                      old_leader->is_demoted(before));
  if (after.leader != before.leader && after.leader != kNoBroker && !unclean && !admitted &&
      !before.is_in_sync(after.leader) && !contains(before.eligible, after.leader)) {
    return "I34: an unclean election that was not recorded";
  }
  if (unclean) {
    if (after.lineage != before.lineage.next()) return "I34: lineage must count by one";
    // A leader that was just elected uncleanly may turn out to be damaged, and be replaced.
    if (!metadata::topic_settings(image, topic).unclean_leader_election &&
        before.replication_factor() > 1 && !before.recovering) {
      return "I34: an unclean election where none is allowed";
    }
  }
  return broken_removal(image, topic, before, after);
}

}  // namespace

std::string broken_removal(const Image& image, const std::string& topic,
                           const PartitionImage& before, const PartitionImage& after) {
  const int32_t min = metadata::effective_min_in_sync(metadata::topic_settings(image, topic),
                                                      after.replication_factor());
  for (BrokerId replica : before.replicas) {
    if (after.has_replica(replica)) continue;
    if (after.leader == kNoBroker) return "S27: a replica is removed without a leader";
    if (after.leader_epoch == before.leader_epoch) {
      return "S27: a replica is removed within a leader epoch";
    }
    // A new replica that an earlier change gave up goes at once if it loses its log. Images do not
    // record that loss, so only the change that gives it up is checked.
    const bool counted = !before.is_adding(replica) ||
                         (before.is_in_sync(replica) && !contains(before.removing, replica));
    if (counted && static_cast<int32_t>(after.in_sync.size()) < min &&
        after.lineage == before.lineage) {
      return "S27: a replica is removed while too few others are in sync";
    }
  }
  for (BrokerId replica : after.original_replicas()) {
    if (after.is_in_sync(replica) || contains(before.original_replicas(), replica)) continue;
    return "S27: a move completes before its new replica is in sync";
  }
  return "";
}

std::string broken_partition(const Image& image, const std::string& topic,
                             const PartitionImage& now, bool at_rest) {
  if (now.leader != kNoBroker && !now.is_in_sync(now.leader)) return "I31: leader not in sync";
  const metadata::BrokerImage* const leader = image.broker(now.leader);
  if (at_rest && now.leader != kNoBroker && (leader == nullptr || leader->fenced)) {
    return "I33: a fenced broker leads";
  }
  for (BrokerId member : now.in_sync) {
    if (!now.has_replica(member)) return "I31: in sync but no replica";
    if (contains(now.eligible, member)) return "in sync and eligible";
    const metadata::BrokerImage* broker = image.broker(member);
    if (at_rest && (broker == nullptr || !broker->may_be_in_sync())) {
      return "I33: a broker that is gone is in sync";
    }
  }
  const metadata::TopicSettings settings = metadata::topic_settings(image, topic);
  const int32_t min = metadata::effective_min_in_sync(settings, now.replication_factor());
  if (static_cast<int32_t>(now.in_sync.size()) >= min && !now.eligible.empty() &&
      !now.awaits_comparison()) {
    return "S19: eligible replicas beside a sufficient in-sync set";
  }
  if (now.is_moving()) {
    std::vector<BrokerId> unwanted = now.replicas;
    std::erase_if(unwanted, [&](BrokerId id) { return contains(now.target, id); });
    if (unwanted != now.removing || now.replicas.size() != now.target.size() + unwanted.size() ||
        !std::equal(now.adding.rbegin(), now.adding.rend(), now.replicas.rbegin())) {
      return "the replica lists of a move do not fit together";
    }
  }
  for (BrokerId member : now.eligible) {
    if (!now.has_replica(member)) return "eligible but no replica";
  }
  for (BrokerId member : now.unconfirmed) {
    if (member == now.leader) return "S30: an unconfirmed replica leads";
    if (!now.is_in_sync(member) && !contains(now.eligible, member)) {
      return "S30: unconfirmed, but neither in sync nor eligible";
    }
  }
  if (now.durability == metadata::Durability::kDurable &&
      now.durability_wanted == metadata::Durability::kReplicated) {
    return "S11: trusted to be on disk without being asked to";
  }
  return "";
}

std::string broken_election(const Image& image, const PartitionImage& now) {
  if (now.leader != kNoBroker) return "";
  for (BrokerId member : now.in_sync) {
    const metadata::BrokerImage* broker = image.broker(member);
    if (broker != nullptr && broker->may_lead() && !broker->unheard &&
        !now.is_unconfirmed(member)) {
      return "in-sync replicas without leader";
    }
  }
  return "";
}

std::string broken_progress(const Image& before, const Image& after) {
  for (const auto& [id, broker] : after.brokers()) {
    const metadata::BrokerImage* old = before.broker(id);
    if (old == nullptr) continue;
    if (broker.epoch < old->epoch) return "I29: broker epoch went back";
    if (broker.incarnation != old->incarnation && broker.epoch <= old->epoch) {
      return "I29: a new incarnation in an old epoch";
    }
  }
  if (after.next_producer_id() < before.next_producer_id()) return "I30: producer ids went back";
  return "";
}

std::string broken_invariant(const Image& before, const Image& after, bool at_rest) {
  if (std::string broken = broken_progress(before, after); !broken.empty()) return broken;
  for (const auto& [name, id] : after.topics_by_name()) {
    const metadata::TopicImage& topic = *after.topic(id);
    const metadata::TopicImage* old = before.topic(id);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      std::string broken = broken_partition(after, name, topic.partitions[i], at_rest);
      if (broken.empty() && at_rest) broken = broken_election(after, topic.partitions[i]);
      if (broken.empty() && old != nullptr && i < old->partitions.size()) {
        broken = broken_step(after, name, old->partitions[i], topic.partitions[i]);
      }
      if (!broken.empty()) return absl::StrCat(name, "-", i, ": ", broken);
    }
  }
  return "";
}

}  // namespace barnabas::controller
