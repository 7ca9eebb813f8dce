// The one place that computes a partition's leader, ISR and ELR (eligible leader replicas).
//
// It enforces these safety rules:
//   - Only ISR members lead. If none can, an ELR member joins the ISR and leads. Both sets hold
//     every record up to the high watermark, which does not advance while the ISR is smaller than
//     min ISR (KIP-966, S19).
//   - Any other replica leads only by an unclean election, which bumps the lineage (S13).
//   - The leader epoch increases whenever the leader changes, also to no leader (S9).
//   - A member that restarted uncleanly is unconfirmed. It leads only after a leader or a log
//     comparison has confirmed it (S30, best_copy.h), or when no other member is left.
//   - A demoted replica (metadata/values/sickness.h) leaves the ISR only if min ISR, and at least
//   two,
//     healthy members remain (S100).
//   - A broker that the active controller has not heard from is not elected (S105). If all
//     candidates are such, the election is deferred (deferred_elections.h).
//
//   in ISR --leaves, ISR stays >= min ISR--> plain replica
//          --leaves, ISR falls < min ISR---> in ELR --ISR is >= min ISR again--> plain replica
//          --restarts, log not trusted-----> plain replica, in neither set (S10)
//
// Pure. The ISR consists of brokers that may lead, and of brokers that have just restarted with a
// trusted log and will be unfenced soon. The latter hold back the high watermark, so they keep
// having every acknowledged record (S10,
// docs/internals/notes/replication.md#the-isr-after-a-restart).

#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <vector>

#include "controller/decide/rules/absent_replica.h"
#include "controller/decide/rules/move_state.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

struct BrokerEligibility {
  bool may_lead = false;
  bool may_be_in_sync = false;  // true with may_lead, and for a broker about to be unfenced
  bool draining = false;        // leads only if no other replica can
  const metadata::BrokerImage* broker = nullptr;  // for its offline and demoted directories
  bool demoted = false;                           // of one replica: see eligibility_of()

  bool is_unheard() const { return broker != nullptr && broker->unheard; }
};
using EligibilityLookup = absl::FunctionRef<BrokerEligibility(BrokerId)>;

struct PartitionRules {
  int32_t min_in_sync = 1;  // capped at the number of replicas
  bool unclean_election = false;
  metadata::Durability durability_wanted = metadata::Durability::kDurable;
  EligibilityLookup eligibility;
  int32_t min_in_sync_setting = 1;  // not capped: a move can change the number of replicas
  std::string_view topic = {};  // for the report of a broken invariant; without it, the topic id
};
// The eligibility of one replica. In an offline directory it is as on a fenced broker (S47).
inline BrokerEligibility eligibility_of(const PartitionRules& rules,
                                        const metadata::PartitionImage& partition, BrokerId id) {
  BrokerEligibility out = rules.eligibility(id);
  if (out.broker == nullptr) return out;
  out.demoted = out.broker->is_demoted(partition);
  return out.broker->is_offline(partition) ? BrokerEligibility() : out;
}
PartitionRules rules_of(const metadata::TopicSettings& settings, size_t replicas,
                        EligibilityLookup eligibility);

// True if the wait for a second log has no time limit. Otherwise the topic prefers availability.
inline bool requires_comparison(const PartitionRules& rules) {
  return rules.min_in_sync > 1 && !rules.unclean_election;
}

struct PartitionIntent {
  std::optional<std::vector<BrokerId>> in_sync;  // the leader's proposal
  bool prefer = false;                           // elect the preferred leader if it may lead
  bool unclean = false;                          // allow an unclean election
  // This broker may lack records that it acknowledged: its log is not trusted after a restart
  // (S10), or it reports the replica as damaged.
  std::optional<BrokerId> distrusted;
  // The distrusted broker now has another directory for this partition, so its replica is empty.
  std::optional<Uuid> new_directory;
  // The distrusted broker's previous directory, to be remembered if this change leaves no leader.
  std::optional<AbsentReplica> absent;
  // A remembered directory is back. `intact`: it has every record that it acknowledged.
  struct Returned {
    BrokerId broker;
    Uuid directory;
    bool intact = false;
    friend bool operator==(const Returned&, const Returned&) = default;
  };
  std::optional<Returned> returned;
  // The replica's new directory. `reopened`: the broker replaces a log that it had open. That needs
  // a new leader epoch, because leaders remember each replica's progress within one (S49).
  struct Placed {
    BrokerId broker;
    Uuid directory;
    bool reopened = false;
    friend bool operator==(const Placed&, const Placed&) = default;
  };
  std::optional<Placed> placed;
  std::optional<BrokerId> unconfirmed;  // restarted uncleanly (S30)
  std::vector<BrokerId> confirmed;      // hold every committed record
  bool stop_waiting = false;            // elect an unconfirmed member without a comparison
  bool min_in_sync_changed = false;     // S19
  bool recovered = false;               // the leader has recovered after an unclean election
  bool durable = false;                 // the ISR has synced past the switch to durable mode (S11)
  std::optional<MoveRequest> move;

  friend bool operator==(const PartitionIntent&, const PartitionIntent&) = default;
};

// Returns nullopt if the partition needs no change.
std::optional<proto::PartitionChange> partition_change(const metadata::TopicPartition& id,
                                                       const metadata::PartitionImage& now,
                                                       const PartitionRules& rules,
                                                       const PartitionIntent& intent);

// A fast check that covers most partitions. True: an empty intent would change nothing. False is
// inconclusive.
bool needs_no_repair(const metadata::PartitionImage& now, const PartitionRules& rules);

// Returns `now` with the change applied, for use in responses.
metadata::PartitionImage changed(const metadata::PartitionImage& now,
                                 const proto::PartitionChange& change);

}  // namespace barnabas::controller
