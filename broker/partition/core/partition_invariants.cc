// The invariants of PartitionCore. Each message says what is wrong if its condition is false.

#include <absl/algorithm/container.h>

#include <utility>

#include "broker/partition/core/partition_core.h"

namespace barnabas::partition {

const char* PartitionCore::check_invariants(const LogView& log) {
  if (role_ == Role::kFenced) return invariants_.broken();
  const Offset committed = high_watermark();
  invariants_.require(log.local_start <= log.end && log.durable_end <= log.end,
                      "the log start offset or the durable end is above the log end offset");
  invariants_.require(committed <= log.end, "the high watermark is above the log end offset");
  invariants_.require(committed >= std::exchange(checked_high_watermark_, committed),
                      "the high watermark went back without a truncation (S13)");
  invariants_.require(leader_epoch_ >= std::exchange(checked_leader_epoch_, leader_epoch_),
                      "the leader epoch went back (S8)");
  if (role_ == Role::kLeading) {
    check_leader(log);
    return invariants_.broken();
  }
  invariants_.require(followers_.empty() && !in_sync_.has_proposal(),
                      "a replica that does not lead tracks followers or proposes an ISR (S15)");
  invariants_.require(role_ != Role::kFollowing || (leader_ != self_ && leader_ != kNoBroker),
                      "a follower has no leader");
  invariants_.require(agreed_end_.value_or(log.end) <= log.end,
                      "a follower agrees with its leader beyond its log end offset");
  return invariants_.broken();
}

void PartitionCore::check_leader(const LogView& log) {
  invariants_.require(leader_ == self_, "a replica leads although the metadata names another");
  invariants_.require(in_sync_.is_committed(self_), "the leader is not in the ISR (I31)");
  invariants_.require(log.last_epoch <= leader_epoch_,
                      "the leader's log has a later epoch than its own (S9)");
  invariants_.require(!agreed_end_.has_value(), "a leader also follows");
  for (const FollowerProgress& follower : followers_) {
    invariants_.require(follower.fetched_end().value_or(log.end) <= log.end,
                        "a follower counts as ahead of its leader (S15)");
  }
  if (const std::optional<InSyncProposal>& proposal = in_sync_.proposal()) {
    invariants_.require(
        proposal->leader_epoch == leader_epoch_ && proposal->partition_epoch == in_sync_.epoch(),
        "an ISR proposal outlives the state that it was made for (S14)");
  }
}

bool PartitionCore::is_valid_high_watermark(Offset end, const LogView& log) {
  const bool on_disk = state_.durability == metadata::Durability::kDurable;
  const auto has_records = [&](const FollowerProgress& follower) {
    return !in_sync_.in_maximal(follower.broker()) || follower.end(on_disk) >= end;
  };
  return invariants_.require(enough_in_sync(), "the high watermark advances below min ISR (S19)") &&
         invariants_.require(!state_.recovering,
                             "the high watermark advances while the leader recovers (S13)") &&
         invariants_.require((on_disk ? log.durable_end : log.end) >= end,
                             "the high watermark passes the leader's own copy (S11)") &&
         invariants_.require(absl::c_all_of(followers_, has_records),
                             "the high watermark passes a member of the maximal ISR (S14)");
}

bool PartitionCore::is_valid_proposal(const InSyncProposal& proposal) {
  const bool on_disk = state_.durability == metadata::Durability::kDurable;
  const auto is_leader = [&](const InSyncProposal::Member& one) { return one.broker == self_; };
  const auto has_records = [&](const InSyncProposal::Member& one) {
    if (one.broker == self_ || (in_sync_.is_committed(one.broker) && !one.confirmed)) return true;
    const FollowerProgress* const follower = progress_of(one.broker);
    return follower != nullptr && follower->end(on_disk) >= high_watermark();
  };
  return invariants_.require(!in_sync_.has_proposal(),
                             "a second ISR change while one is in flight (S14)") &&
         invariants_.require(absl::c_any_of(proposal.in_sync, is_leader),
                             "a leader proposes an ISR without itself (I31)") &&
         invariants_.require(absl::c_all_of(proposal.in_sync, has_records),
                             "a replica joins the ISR without the committed records (S14, S30)");
}

}  // namespace barnabas::partition
