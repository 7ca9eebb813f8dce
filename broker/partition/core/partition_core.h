// The replication logic of one replica, as a pure state machine: no lock, clock, log or messages.
// The shell (partition_shell.h) passes in each event and the log's current offsets, and executes
// the effects.
//
//                       leader is another                    leader is this broker
//   [idle] --------------------------------> [following] <----------------------------> [leading]
//     ^                                           |            and the log does not       |
//     +---- no leader, or S9 forbids to lead -----+            hold this epoch yet (S9)    |
//     any state --- broken invariant, failed log ---> [fenced]: neither leads nor follows <+
//
// Guarantees, each tested under its safety rule:
//   - a leader never leads in an epoch that its log already holds from before (S9);
//   - the high watermark is the minimum progress over the maximal ISR, advances only with at least
//     min ISR members (S19), and never moves back within a lineage (S13);
//   - a replica joins the ISR by its durable end, checked in the step that proposes it (S14). It
//     must have reached the leader's log start offset, and sent a request since its removal;
//   - a durable report counts only with the current epochs and after the divergence check (S15).
//
// The caller holds the partition's lock for every call.

#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/types/span.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/core/follower_progress.h"
#include "broker/partition/core/high_watermark.h"
#include "broker/partition/core/in_sync.h"
#include "broker/partition/core/replication_types.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/invariant.h"
#include "metadata/image.h"

namespace barnabas::partition {

enum class Role { kIdle, kFollowing, kLeading, kFenced };

// The log's offsets at the time of the step. The durable end comes from the log itself (S17).
struct LogView {
  Offset local_start;
  Offset end;
  Offset durable_end;
  LeaderEpoch last_epoch;
};

struct Effects {
  std::optional<InSyncProposal> propose;
  // The leader begins this epoch at the log's end, before anything is appended.
  std::optional<LeaderEpoch> begin_epoch;
  // Leadership has ended: parked requests of its epoch fail (S21).
  bool leadership_ended = false;
  bool high_watermark_moved = false;
  // Role, leader or epoch changed: waiters are woken and fetchers are redirected.
  bool role_changed = false;
};

class PartitionCore {
 public:
  struct Limits {
    Duration replica_lag_max{std::chrono::seconds(30)};
    Duration flush_lag_max{std::chrono::seconds(10)};
    Duration proposal_patience{std::chrono::seconds(1)};  // before it is sent again
  };

  // `high_watermark` comes from the checkpoint and is a lower bound of the committed offset.
  // `lineage` is the lineage that it belongs to, if known.
  PartitionCore(BrokerId self, metadata::TopicPartition id, Offset high_watermark,
                std::optional<Lineage> lineage, Limits limits);

  // ---- Metadata ----
  // Applies the committed state. A state older than the current one is ignored (S8).
  void commit(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
              const std::map<BrokerId, BrokerEpoch>& epochs, const LogView& log, Instant now,
              Effects& effects);
  // The demoted replicas (metadata/values/sickness.h). Call before commit(), which acts on them.
  void set_demoted(std::vector<BrokerId> replicas) { demoted_ = std::move(replicas); }
  void set_min_in_sync(int32_t replicas, const LogView& log, Instant now, Effects& effects);
  void tick(const LogView& log, Instant now, Effects& effects);
  // False while tick() cannot have an effect, however much time passes.
  bool needs_ticks(const LogView& log) const;
  void answered(const InSyncProposal& proposal, std::optional<kafka::ErrorCode> error,
                const LogView& log, Instant now, Effects& effects);

  // ---- The log ----
  // Samples the current log end, for measuring follower lag.
  void before_append(Offset end, Instant now);
  void appended(const LogView& log, Instant now, Effects& effects);
  void flushed(const LogView& log, Instant now, Effects& effects);

  // ---- Leader ----
  // The log was restarted at `end`, and the records below it are committed.
  void restarted_at(Offset end) { high_watermark_.learn(end, end); }
  // Validates a follower's identity and leader epoch. Returns kNone, or the error for the response.
  kafka::ErrorCode check_replica(const ReplicaIdentity& from, LeaderEpoch epoch) const;
  // `agrees`: the log up to `offset` has been found equal to ours, by epoch and end offset.
  // `asked`: when the request arrived, if it has been parked since.
  void follower_fetched(BrokerId from, Offset offset, bool agrees, const LogView& log, Instant now,
                        Effects& effects, Instant asked = Instant::max());
  // `agrees`: our record before the durable end has the epoch that the report names. Call only
  // after check_replica().
  void follower_reported(BrokerId from, const DurableReport& report, bool agrees,
                         const LogView& log, Instant now, Effects& effects,
                         Instant asked = Instant::max());
  // Records the log start offset from a follower's request that passed check_replica().
  void follower_starts_at(BrokerId from, Offset local_start);
  // Call when a replica outside the ISR is told to discard its log, which voids its progress.
  void forget_progress(BrokerId from, Instant now);
  // The lowest log start offset among the replicas that a clean election can choose (S65): the
  // maximal ISR, with `own`, and the ELR. kNoOffset if that of an ISR member is unknown.
  Offset lowest_start(Offset own) const;
  void follower_compacted_to(BrokerId from, Offset offset);
  // Over all replicas, in sync or not: any of them may come back.
  Offset lowest_compacted_to(Offset own) const;
  // Of `candidates`, the in-sync follower that is known to hold `offset` and has copied most;
  // kNoBroker: none (KIP-392).
  BrokerId best_follower(absl::Span<const BrokerId> candidates, Offset offset) const;
  // Are there enough in-sync replicas for an acks=all append?
  bool enough_in_sync() const;
  size_t in_sync_count() const { return in_sync_.committed().size(); }
  size_t min_in_sync() const;

  // ---- Follower ----
  // The log has been found equal to the leader's up to its end, in the present epoch.
  void agreed(const LogView& log, Offset leader_high_watermark, Effects& effects);
  // The leader of `epoch` has sent its high watermark outside a fetch response.
  void told_high_watermark(LeaderEpoch epoch, Offset told, Effects& effects);
  // Whether the log may be truncated to `to`. S13: below the high watermark that is legal only if
  // the lineage has changed. On false, the caller fences the replica.
  bool may_truncate(Offset to) const;
  void truncated(Offset to);
  bool has_agreed() const { return agreed_end_.has_value(); }

  // ---- State ----
  // Call after each step. Returns the first invariant that was broken in any step, or nullptr. The
  // caller then fences the replica. Until then, the high watermark stays where it last was valid.
  const char* check_invariants(const LogView& log);
  void fence(std::string trouble, Effects& effects);
  bool is_demoted(BrokerId replica) const { return std::ranges::count(demoted_, replica) > 0; }
  Role role() const { return role_; }
  bool leading() const { return role_ == Role::kLeading; }
  BrokerId leader() const { return leader_; }
  LeaderEpoch leader_epoch() const { return leader_epoch_; }
  PartitionEpoch partition_epoch() const { return in_sync_.epoch(); }
  Offset epoch_start() const { return epoch_start_; }
  Offset high_watermark() const { return high_watermark_.value(); }
  // The lineage that the high watermark belongs to.
  std::optional<Lineage> lineage() const { return high_watermark_lineage_; }
  // True if only records on disk count as replicated (acks.durability).
  bool durable() const;
  // A replica that a move adds must report its durable end in either mode (S28).
  bool reports_durable_end() const { return durable() || state_.is_adding(self_); }
  const std::string& trouble() const { return trouble_; }
  BrokerEpoch own_epoch() const { return own_epoch_; }
  const metadata::PartitionImage& state() const { return state_; }
  const InSync& in_sync() const { return in_sync_; }
  std::optional<Offset> durable_end_of(BrokerId follower) const;

 private:
  void lead(const LogView& log, Effects& effects);
  void stop_leading(Effects& effects);
  void renew_followers(Instant now);
  std::optional<BrokerEpoch> epoch_of(BrokerId replica) const;
  FollowerProgress* progress_of(BrokerId broker);
  Offset counted_end(const LogView& log) const;
  // Discounts pauses of this process. Call before judging followers by elapsed time.
  void discount_process_pause(Instant now);
  // Runs after any change: proposes ISR changes, then advances the high watermark.
  void update_leader_state(const LogView& log, Instant now, Effects& effects);
  void advance_high_watermark(const LogView& log, Effects& effects);
  void check_leader(const LogView& log);
  // These two judge a result without the code that computed it.
  bool is_valid_high_watermark(Offset end, const LogView& log);
  bool is_valid_proposal(const InSyncProposal& proposal);
  void propose_isr_changes(const LogView& log, Instant now, Effects& effects);
  bool may_join(const FollowerProgress& follower, const LogView& log, Instant now) const;
  bool is_spared(BrokerId replica) const;
  bool may_advance_high_watermark() const;
  bool has_caught_up(const FollowerProgress& follower, const LogView& log, Instant now) const;
  bool may_confirm(const FollowerProgress& follower, const LogView& log, Instant now) const;
  bool must_leave(const FollowerProgress& follower, const LogView& log, Instant now) const;
  bool switch_has_passed(const LogView& log) const;
  void propose(const std::vector<BrokerId>& members, bool recovered, bool durable,
               const LogView& log, Instant now, Effects& effects);

  const BrokerId self_;
  const metadata::TopicPartition id_;
  const Limits limits_;

  Role role_ = Role::kIdle;
  std::string trouble_;
  metadata::PartitionImage state_;
  BrokerId leader_ = kNoBroker;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  absl::InlinedVector<std::pair<BrokerId, BrokerEpoch>, 3> epochs_;  // of the registered replicas
  std::vector<BrokerId> demoted_;
  int32_t min_in_sync_setting_ = 1;
  InSync in_sync_;

  HighWatermark high_watermark_;
  std::optional<Lineage> high_watermark_lineage_;
  Invariants invariants_;
  Offset checked_high_watermark_;  // at the last check, or truncation
  LeaderEpoch checked_leader_epoch_ = kNoLeaderEpoch;

  // Leader.
  Offset epoch_start_ = kNoOffset;
  std::optional<Offset> switch_end_;  // S11: the log end when durability was switched on
  std::vector<FollowerProgress> followers_;
  LogEndSamples samples_;
  Instant hold_proposals_until_;
  Instant last_step_at_;

  // Follower: how far the log equals the leader's; nullopt: not known yet in this epoch.
  std::optional<Offset> agreed_end_;
};

}  // namespace barnabas::partition
