#include "controller/decide/change_tiers.h"

#include <algorithm>
#include <optional>
#include <set>

#include "common/probe.h"
#include "controller/decide/topics/trash.h"
#include "metadata/records.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

using HasOtherStore = absl::FunctionRef<bool(const metadata::BrokerImage&)>;

constexpr size_t kMaxManifestKeyBytes = 256;
constexpr int32_t kMaxImportedEpoch = INT32_MAX - 1'000'000;

// The store can change only while nothing refers to it.
void decide_owner(const metadata::Image& image, const proto::ChangeTiers& command,
                  proto::Decision& decision) {
  const std::optional<Uuid> owner = metadata::owner_of_tier_key(command.owner());
  if (!owner.has_value() || command.previous_owner() != metadata::tier_owner(image) ||
      metadata::has_any_manifest(image)) {
    return;
  }
  add_config(decision, proto::RESOURCE_TIERED_STORE, metadata::kTierOwnerResource,
             metadata::kTierOwnerKey)
      .set_value(owner->text());
}

// S40.
bool is_next_manifest(const metadata::Image& image, const metadata::TopicPartition& id,
                      const metadata::TierState& now, const metadata::TierState& next) {
  const std::string folder = metadata::tier_folder(metadata::tier_owner(image), id, now.generation);
  if (!next.manifest.starts_with(folder) || next.manifest.size() > kMaxManifestKeyBytes ||
      next.start > next.end) {
    return false;
  }
  INJECTED_BUG("tier: the controller takes any manifest", return true);
  return next.version == now.version + 1 &&
         (next.end >= now.end || now.is_empty() || now.awaits_import());
}

// A fenced replica cannot check its store. It is excused once an earlier upload, or a second
// broker, has shown that the store is not private to the leader.
bool replicas_share_the_store(const metadata::Image& image, const metadata::PartitionImage& state,
                              HasOtherStore has_other_store) {
  const auto has_the_store = [&](const metadata::BrokerImage& broker) {
    return !broker.fenced && metadata::has_tiered_store(broker) && !has_other_store(broker);
  };
  return std::ranges::all_of(state.replicas, [&](BrokerId id) {
    const metadata::BrokerImage* broker = image.broker(id);
    if (broker == nullptr) return true;
    if (!broker->fenced) return has_the_store(*broker);
    return !state.tier->is_empty() ||
           std::ranges::count_if(
               image.brokers(), [&](const auto& other) { return has_the_store(other.second); }) > 1;
  });
}

bool is_from_current_leader(const metadata::PartitionImage& state, BrokerId broker,
                            const proto::ChangeTiers::Partition& asked) {
  INJECTED_BUG("tier: an earlier leader commits", return true);
  return state.leader == broker && state.leader_epoch.value() == asked.leader_epoch();
}

// S87: a follower may replace lost objects or a lost manifest, but not change the tier's offsets.
bool is_repair_of_follower(const metadata::PartitionImage& state, BrokerId broker,
                           const proto::ChangeTiers::Partition& asked) {
  const metadata::TierState& now = *state.tier;
  return state.has_replica(broker) && state.leader_epoch.value() == asked.leader_epoch() &&
         asked.has_next() && !now.awaits_import() &&
         std::max(asked.start(), asked.next().start()) <= now.start.value() &&
         asked.next().end() == now.end.value() &&
         asked.next().last_epoch() == now.last_epoch.value();
}

std::optional<proto::PartitionChange> decide_tier(const metadata::Image& image, BrokerId broker,
                                                  const metadata::TopicPartition& id,
                                                  const proto::ChangeTiers::Partition& asked,
                                                  HasOtherStore has_other_store) {
  const metadata::PartitionImage* state = image.partition(id);
  if (state == nullptr || !state->tier) return std::nullopt;
  if (!is_from_current_leader(*state, broker, asked) &&
      !is_repair_of_follower(*state, broker, asked)) {
    reached("tier: a change of an earlier leader");
    return std::nullopt;
  }
  const metadata::TierState& now = *state->tier;
  metadata::TierState next = metadata::tier_of(asked.next());
  const bool uploads = next.end > std::max(now.end, next.start) && !now.awaits_import();
  if (!asked.has_next() || !is_next_manifest(image, id, now, next) ||
      (uploads && !replicas_share_the_store(image, *state, has_other_store))) {
    next = now;
  } else {
    next.generation = now.generation;
    next.import_from.clear();
    if (next.foreign_folder.size() > kMaxManifestKeyBytes) next.foreign_folder.clear();
  }
  next.start = std::max({next.start, now.start, Offset{asked.start()}});
  if (next.start > next.end) {
    next.end = next.start;
    next.last_epoch = kNoLeaderEpoch;
  }
  if (next == now) return std::nullopt;
  proto::PartitionChange change;
  change.set_topic_id(id.topic.bytes());
  change.set_index(id.index.value());
  change.set_partition_epoch(state->partition_epoch.next().value());
  *change.mutable_tier() = metadata::tier_record(next);
  if (now.awaits_import() && !next.awaits_import()) {
    // Clients and followers expect the epochs in a log to grow.
    const int32_t imported = std::min(asked.imported_epoch(), kMaxImportedEpoch);
    change.set_leader(state->leader.value());
    change.set_leader_epoch(std::max(state->leader_epoch.value(), imported) + 1);
  }
  return change;
}

}  // namespace

proto::Decision decide_change_tiers(const metadata::Image& image, BrokerId broker,
                                    const proto::ChangeTiers& command,
                                    HasOtherStore has_other_store, const Limits& limits) {
  proto::Decision decision;
  const metadata::BrokerImage* sender = image.broker(broker);
  if (sender == nullptr || sender->epoch.value() != command.epoch()) return decision;
  // A new owner is decided alone, because the other parts are checked against the old one.
  if (!command.owner().empty()) decide_owner(image, command, decision);
  if (!decision.records().empty()) return decision;
  const auto has_room = [&] {
    return static_cast<size_t>(decision.records_size()) < limits.max_changes;
  };
  std::set<metadata::TopicPartition> seen;
  for (const proto::ChangeTiers::Partition& asked : command.partitions()) {
    const metadata::TopicPartition id{Uuid::from_bytes(asked.topic_id()).value_or(Uuid()),
                                      PartitionIndex{asked.index()}};
    if (!has_room() || !seen.insert(id).second) continue;
    if (auto change = decide_tier(image, broker, id, asked, has_other_store)) {
      *decision.add_records()->mutable_partition_change() = *std::move(change);
    }
  }
  for (const std::string& folder : command.emptied()) {
    if (!has_room() || !image.tiered_store().deleted.contains(folder)) continue;
    add_config(decision, proto::RESOURCE_TIERED_STORE, metadata::kDeletedTiersResource, folder);
  }
  std::set<Uuid> purged;
  for (const std::string& id : command.purge()) {
    const metadata::TrashedTopic* trashed = image.trashed(Uuid::from_bytes(id).value_or(Uuid()));
    if (!has_room() || trashed == nullptr || !trashed->topic.partitions[0].tier) continue;
    if (purged.insert(trashed->topic.id).second) add_purge(image, *trashed, decision);
  }
  return decision;
}

}  // namespace barnabas::controller
