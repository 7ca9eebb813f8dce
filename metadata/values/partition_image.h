// One partition, as committed records describe it.

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"
#include "metadata/values/mirror_state.h"
#include "metadata/values/tier_state.h"

namespace barnabas::metadata {

enum class Durability : uint8_t { kDurable, kReplicated };

struct PartitionImage {
  std::vector<BrokerId> replicas;  // in order of preference: the first is the preferred leader
  std::vector<Uuid> directories;   // one per replica (S10)
  std::vector<BrokerId> in_sync;   // sorted by preference
  std::vector<BrokerId> eligible;  // KIP-966
  std::vector<BrokerId> last_known_eligible;
  BrokerId leader = kNoBroker;
  LeaderEpoch leader_epoch{0};
  PartitionEpoch partition_epoch{0};
  Lineage lineage{0};
  Durability durability = Durability::kDurable;
  Durability durability_wanted = Durability::kDurable;
  bool recovering = false;
  // A move is queued while only `target` is set. While it runs, `replicas` is the original
  // assignment followed by `adding`, and `removing` is `replicas` without `target`.
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
  std::vector<BrokerId> target = {};
  int64_t move_throttle = 0;  // bytes per second and broker; 0: no limit
  // ISR and ELR members that restarted uncleanly, and so may have lost records unnoticed. They do
  // not lead until their log was compared with a second one, or has caught up with a leader (S30).
  std::vector<BrokerId> unconfirmed = {};
  // The last leader epoch whose leader was elected unconfirmed, and may lack acknowledged records.
  // Followers keep a copy of the older records that they truncate (S31). 0: none.
  LeaderEpoch uncompared_epoch{0};
  Tier tier = {};      // set in every partition of a tiered topic, and in no other
  Mirror mirror = {};  // stays after a promotion
  // The first leader epoch after the last undelete; 0: there was none. Transactions from before it
  // may still await their markers (S85).
  LeaderEpoch undeleted_epoch{0};

  bool is_mirrored() const { return mirror && !mirror->is_promoted(); }
  // The import of its tier decides where the log continues, and then starts a new leader epoch.
  bool is_being_restored() const { return tier && tier->awaits_import(); }
  bool has_move() const { return !target.empty(); }
  bool is_moving() const { return !adding.empty() || !removing.empty(); }
  // Replicas that a move has added count only once it completes.
  size_t replication_factor() const { return replicas.size() - adding.size(); }
  // Whether no other broker could serve the partition in place of this one's replica.
  bool is_only_copy(BrokerId broker) const {
    return replication_factor() == 1 && !is_adding(broker) && in_sync.size() + eligible.size() <= 1;
  }
  std::vector<BrokerId> original_replicas() const {
    return {replicas.begin(), replicas.end() - static_cast<std::ptrdiff_t>(adding.size())};
  }
  const std::vector<BrokerId>& final_replicas() const { return has_move() ? target : replicas; }
  bool is_adding(BrokerId broker) const {
    return std::find(adding.begin(), adding.end(), broker) != adding.end();
  }

  bool is_unconfirmed(BrokerId broker) const {
    return std::find(unconfirmed.begin(), unconfirmed.end(), broker) != unconfirmed.end();
  }
  bool awaits_comparison() const { return leader == kNoBroker && !unconfirmed.empty(); }

  bool has_replica(BrokerId broker) const;
  // The zero id if the broker has no replica.
  Uuid directory_of(BrokerId broker) const;
  bool is_in_sync(BrokerId broker) const;
  friend bool operator==(const PartitionImage&, const PartitionImage&) = default;
};

}  // namespace barnabas::metadata
