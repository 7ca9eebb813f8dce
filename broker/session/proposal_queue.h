// Batches ISR proposals for the controller. A proposal that was in flight when the stream broke has
// an unknown outcome, so it is resent to the next active controller until it gets a response. The
// controller answers a duplicate from its committed state. A proposal is never abandoned, because
// its partition counts both the old and the proposed ISR until it knows the outcome (S14).
// On the session's loop only.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <map>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "kafka/errors.h"

namespace barnabas::proto {
class AlterPartitionsAnswer;
}

namespace barnabas::broker {

class ProposalQueue {
 public:
  static constexpr size_t kMaxInOneMessage = 1000;

  using Batch = std::vector<partition::InSyncProposal>;
  using Send = absl::AnyInvocable<void(uint64_t correlation, const Batch&)>;
  using Answered = absl::AnyInvocable<void(const partition::InSyncProposal&, kafka::ErrorCode)>;
  ProposalQueue(Send send, Answered answered)
      : send_(std::move(send)), answered_(std::move(answered)) {}

  // Replaces any unsent proposal for the same partition.
  void add(partition::InSyncProposal proposal);
  void flush();  // sends the waiting proposals, if attached
  void attached();
  void detached();
  // False: the response is NOT_CONTROLLER.
  bool answered(const proto::AlterPartitionsAnswer& answer);

  bool is_attached() const { return attached_; }
  size_t waiting() const { return waiting_.size(); }
  size_t under_way() const { return under_way_.size(); }

 private:
  Send send_;
  Answered answered_;
  bool attached_ = false;
  std::map<metadata::TopicPartition, partition::InSyncProposal> waiting_;
  std::map<uint64_t, Batch> under_way_;
  std::map<metadata::TopicPartition, partition::InSyncProposal> sent_;  // the newest in flight
  uint64_t last_correlation_ = 0;
};

}  // namespace barnabas::broker
