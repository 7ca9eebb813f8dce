#include "tests/simulation/checks/metadata/metadata_history.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "controller/decide/testing/invariants.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::simulation {
namespace {

// A registration may also change a directory, but the new broker epoch tells those logs apart.
bool replaces_log_within_epoch(const metadata::Image& earlier, const metadata::Image& image,
                               const metadata::PartitionImage& before,
                               const metadata::PartitionImage& after) {
  if (after.leader == kNoBroker || after.leader_epoch != before.leader_epoch) return false;
  return std::ranges::any_of(after.replicas, [&](BrokerId id) {
    const metadata::BrokerImage* const then = earlier.broker(id);
    const metadata::BrokerImage* const now = image.broker(id);
    return then != nullptr && now != nullptr && then->epoch == now->epoch &&
           !before.directory_of(id).is_none() && before.directory_of(id) != after.directory_of(id);
  });
}

}  // namespace

void MetadataHistory::committed(const metadata::Image& image) {
  if (image.index() <= newest_.index()) return;
  const std::string broken = controller::broken_progress(newest_, image);
  if (!broken.empty()) {
    findings_.report(broken, absl::StrCat("between index ", newest_.index().value(), " and ",
                                          image.index().value()));
  }
  // A quorum recovery starts from older metadata, and gives every partition a new lineage.
  if (metadata::is_recovery_pending(image) || metadata::is_recovery_pending(newest_))
    partitions_.clear();
  check_topics(image);
  newest_ = image;
}

void MetadataHistory::decided(const metadata::Image& image) {
  for (const auto& [name, id] : image.topics_by_name()) {
    for (const metadata::PartitionImage& partition : image.topic(id)->partitions) {
      const std::string broken = controller::broken_election(image, partition);
      if (broken.empty()) continue;
      findings_.report(broken, absl::StrCat(name, " at index ", image.index().value()));
    }
  }
}

void MetadataHistory::check_topics(const metadata::Image& image) {
  std::set<Uuid> now;
  for (const auto& [name, id] : image.topics_by_name()) {
    now.insert(id);
    if (dead_.count(id) != 0) {
      findings_.report("I30 topic ids are never reused",
                       absl::StrCat("topic ", name, " has the id of one that was deleted"));
    }
    const metadata::TopicImage* const topic = image.topic(id);
    for (size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
      partition(image, name, {id, static_cast<int32_t>(i)}, topic->partitions[i]);
    }
  }
  // An undelete continues from the state in the trash, which this class does not follow.
  for (const auto& [id, trashed] : image.trash()) {
    now.insert(id);
    for (size_t i = 0; i < trashed.topic.partitions.size(); ++i) {
      partitions_.erase({id, static_cast<int32_t>(i)});
    }
  }
  for (const Uuid& id : alive_) {
    if (now.count(id) == 0) dead_.insert(id);
  }
  alive_ = std::move(now);
}

void MetadataHistory::partition(const metadata::Image& image, const std::string& topic,
                                const Place& place, const metadata::PartitionImage& partition) {
  const auto report = [&](const std::string& invariant, const std::string& what) {
    findings_.report(invariant, absl::StrCat(topic, "-", place.partition, " at index ",
                                             image.index().value(), ": ", what));
  };
  // So few partitions are changed by one decision each time: none is ever left unfinished.
  const std::string broken =
      controller::broken_partition(image, topic, partition, /*at_rest=*/true);
  if (!broken.empty()) report(broken, "after a decision that is complete");
  for (const BrokerId id : partition.in_sync) {
    if (image.broker(id) == nullptr || !image.broker(id)->is_offline(partition)) continue;
    report("S47 an offline replica is not in the ISR", absl::StrCat("broker ", id.value()));
  }
  const auto [found, is_new] = partitions_.emplace(place, partition);
  if (is_new) return;
  metadata::PartitionImage& before = found->second;
  if (partition.leader_epoch < before.leader_epoch ||
      partition.partition_epoch < before.partition_epoch || partition.lineage < before.lineage) {
    report("I32 epochs never go back",
           absl::StrCat("leader epoch ", before.leader_epoch.value(), " to ",
                        partition.leader_epoch.value(), ", partition epoch ",
                        before.partition_epoch.value(), " to ", partition.partition_epoch.value()));
  }
  if (partition.leader != before.leader && partition.leader != kNoBroker &&
      partition.leader_epoch == before.leader_epoch) {
    report("I32 the leader epoch is bumped at each leader change",
           absl::StrCat("broker ", before.leader.value(), " and ", partition.leader.value(),
                        " in epoch ", partition.leader_epoch.value()));
  }
  if (replaces_log_within_epoch(newest_, image, before, partition)) {
    report("S49 a replica changes its directory only with a new leader epoch",
           absl::StrCat("epoch ", partition.leader_epoch.value()));
  }
  if (partition != before && partition.partition_epoch == before.partition_epoch) {
    report("I31 each change of a partition has an epoch of its own",
           absl::StrCat("epoch ", partition.partition_epoch.value(), " says two things"));
  }
  if (partition.partition_epoch == before.partition_epoch.next()) {
    const std::string removal = controller::broken_removal(image, topic, before, partition);
    const auto text = [&](const metadata::PartitionImage& state) {
      return metadata::partition_record({place.topic, PartitionIndex{place.partition}}, state)
          .ShortDebugString();
    };
    if (!removal.empty()) report(removal, absl::StrCat(text(before), " became ", text(partition)));
  }
  // The change that admits the last replica that a move waits for also removes the old leader.
  const bool moved_to_leader = before.leader != kNoBroker && before.is_moving() &&
                               before.has_replica(partition.leader) &&
                               !partition.has_replica(before.leader);
  // A demoted leader leaves in the change that confirms one healthy member and admits a second.
  const metadata::BrokerImage* const old_leader = image.broker(before.leader);
  const bool was_spared =
      !before.unconfirmed.empty() && old_leader != nullptr && old_leader->is_demoted(partition);
  if (partition.lineage != before.lineage) {
    ++unclean_elections_;
    // Whoever was chosen uncleanly a moment ago may turn out to be damaged.
    if (!metadata::topic_settings(image, topic).unclean_leader_election && !before.recovering) {
      report("I34 unclean elections only where they are allowed", "the lineage moved");
    }
  } else if (partition.leader != before.leader && partition.leader != kNoBroker &&
             partition.partition_epoch == before.partition_epoch.next() &&
             !before.is_in_sync(partition.leader) && !partition.is_in_sync(before.leader) &&
             !moved_to_leader && !was_spared) {
    // One step only: what lies between two looks that are further apart is not known. And a leader
    // that stays in the set vouches for whom it lets in, also for one that leads in its place.
    ++eligible_elections_;
    if (std::find(before.eligible.begin(), before.eligible.end(), partition.leader) ==
        before.eligible.end()) {
      report("I34 without a new lineage only an in-sync or eligible replica is elected",
             absl::StrCat("broker ", partition.leader.value(), " was neither"));
    }
  }
  before = partition;
}

}  // namespace barnabas::simulation
