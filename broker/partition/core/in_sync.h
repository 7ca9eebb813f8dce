// The leader's view of one partition's ISR: the set that the controller has committed, and at most
// one proposed change in flight.
//
//   [stable] ---propose()--> [in flight] --newer partition epoch committed--> [stable]
//       ^                        |  ^  \ unknown outcome, or "done": stay, resend after a while
//       |                        |   `--/
//       +------------------------+
//        refused in a way that proves nothing was committed
//
// S14: the maximal ISR (committed and proposed members) counts from the step that proposes, for as
// long as the proposal may have been committed. The response to a proposal never changes the
// committed ISR: only a committed record does.
//
// Pure: no clock, no lock, no I/O.

#pragma once

#include <optional>
#include <vector>

#include "broker/partition/core/high_watermark.h"
#include "broker/partition/core/replication_types.h"
#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::partition {

class InSync {
 public:
  // A committed state. Ends the proposal if `epoch` is newer than the one it was made at.
  void commit(std::vector<BrokerId> members, PartitionEpoch epoch);
  // Call when leadership ends, so that the next one starts with no proposal in flight.
  void forget_proposal() { proposal_.reset(); }

  // Only while no proposal is in flight. `proposal.partition_epoch` is the committed one.
  void propose(InSyncProposal proposal, Instant now);
  // `error` is nullopt if the outcome is unknown. True if the proposal was dropped.
  bool answered(const InSyncProposal& proposal, std::optional<kafka::ErrorCode> error);
  // Returns the proposal to resend unchanged, once it has been in flight for `patience`. Resending
  // is safe: with the same partition epoch, the proposal can be committed only once.
  std::optional<InSyncProposal> due_again(Instant now, Duration patience);

  bool has_proposal() const { return proposal_.has_value(); }
  const std::vector<BrokerId>& committed() const { return committed_; }
  PartitionEpoch epoch() const { return epoch_; }
  const std::optional<InSyncProposal>& proposal() const { return proposal_; }
  bool is_committed(BrokerId broker) const;
  bool is_proposed(BrokerId broker) const;
  bool in_maximal(BrokerId broker) const { return is_committed(broker) || is_proposed(broker); }
  // Both sets, for HighWatermark::advance(). Valid until the next change.
  InSyncView view() const;

 private:
  std::vector<BrokerId> committed_;
  PartitionEpoch epoch_{-1};
  std::optional<InSyncProposal> proposal_;
  std::vector<BrokerId> proposed_;
  Instant sent_at_;
};

}  // namespace barnabas::partition
