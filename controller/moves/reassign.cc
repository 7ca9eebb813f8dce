#include "controller/moves/reassign.h"

#include <absl/algorithm/container.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include "controller/decide/rules/partition_sweep.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

Failure check_target(const Image& image, const PartitionImage& partition,
                     const std::vector<BrokerId>& target) {
  const auto invalid = [](auto... words) -> Failure {
    return {ErrorCode::kInvalidReplicaAssignment, absl::StrCat("The new assignment ", words...)};
  };
  if (target.empty()) return invalid("names no broker.");
  absl::flat_hash_set<BrokerId> seen;
  for (const BrokerId id : target) {
    if (!seen.insert(id).second) return invalid("names broker ", id.value(), " twice.");
    const BrokerImage* broker = image.broker(id);
    if (broker == nullptr) {
      return invalid("names broker ", id.value(), ", which is not registered.");
    }
    const bool stays =
        partition.has_replica(id) && absl::c_linear_search(partition.final_replicas(), id);
    if (broker->decommissioning && !stays) {
      return invalid("names broker ", id.value(), ", which is being decommissioned.");
    }
    if (broker->cordoned && !partition.has_replica(id)) {
      return invalid("names broker ", id.value(), ", whose log directories are all cordoned.");
    }
  }
  return {};
}

class Reassignments {
 public:
  Reassignments(const Image& image, const proto::AlterReassignmentsRequest& request,
                PartitionSweep& sweep)
      : image_(image), request_(request), sweep_(sweep) {}

  Failure decide(const proto::Reassignment& asked) {
    const metadata::TopicImage* topic = image_.topic_by_name(asked.topic());
    const TopicPartition id{topic == nullptr ? Uuid() : topic->id,
                            PartitionIndex{asked.partition()}};
    const PartitionImage* partition = image_.partition(id);
    if (partition == nullptr) {
      return {ErrorCode::kUnknownTopicOrPartition,
              topic == nullptr ? "The topic does not exist." : "The topic has no such partition."};
    }
    if (!seen_.insert(id).second) {
      return {ErrorCode::kInvalidRequest, "The partition is named twice in one request."};
    }
    if (asked.cancel()) {
      if (!partition->has_move()) {
        return {ErrorCode::kNoReassignmentInProgress, "The partition is not being moved."};
      }
      sweep_.add(id, cancel_intent(image_, *partition));
      return {};
    }
    std::vector<BrokerId> target = metadata::brokers_of(asked.replicas());
    if (Failure failure = check(*partition, asked, target); failure.failed()) return failure;
    const int64_t throttle =
        request_.has_throttle() ? request_.throttle() : partition->move_throttle;
    sweep_.add(id, move_intent(image_, std::move(target), throttle, request_.queue()));
    return {};
  }

 private:
  Failure check(const PartitionImage& partition, const proto::Reassignment& asked,
                const std::vector<BrokerId>& target) const {
    if (Failure failure = check_target(image_, partition, target); failure.failed()) return failure;
    if (request_.keep_replication_factor() && target.size() != partition.replication_factor()) {
      return {ErrorCode::kInvalidReplicationFactor,
              absl::StrCat("The replication factor would change from ",
                           partition.replication_factor(), " to ", target.size(), ".")};
    }
    if (asked.expected().empty() || partition.final_replicas() == target) return {};
    if (metadata::brokers_of(asked.expected()) == partition.original_replicas()) return {};
    return {ErrorCode::kReassignmentInProgress,
            "The assignment has changed since this move was planned."};
  }

  const Image& image_;
  const proto::AlterReassignmentsRequest& request_;
  PartitionSweep& sweep_;
  absl::flat_hash_set<TopicPartition> seen_;
};

}  // namespace

Failure check_throttle(int64_t throttle) {
  if (throttle >= 0) return {};
  return {ErrorCode::kInvalidRequest,
          absl::StrCat("The throttle is in bytes per second and cannot be ", throttle, ".")};
}

PartitionIntent move_intent(const Image& image, std::vector<BrokerId> target, int64_t throttle,
                            bool queue) {
  PartitionIntent intent;
  intent.prefer = queue;
  MoveRequest& move = intent.move.emplace();
  for (const BrokerId id : target) {
    const BrokerImage* broker = image.broker(id);
    move.directories.push_back(broker == nullptr ? Uuid() : broker->directory_of_new_replica());
  }
  move.target = std::move(target);
  move.throttle = throttle;
  move.queue = queue;
  return intent;
}

PartitionIntent cancel_intent(const Image& image, const PartitionImage& partition) {
  return move_intent(image, partition.original_replicas(), /*throttle=*/0, /*queue=*/false);
}

DecidedOrRefused<proto::AlterReassignmentsAnswer> decide_alter_reassignments(
    const Image& image, const proto::AlterReassignmentsRequest& request, const Limits& limits) {
  DecidedOrRefused<proto::AlterReassignmentsAnswer> out;
  out.failure = check_throttle(request.throttle());
  if (static_cast<size_t>(request.partitions_size()) > limits.max_changes) {
    out.failure = {ErrorCode::kPolicyViolation,
                   absl::StrCat("One request moves at most ", limits.max_changes,
                                " partitions, not ", request.partitions_size(), ".")};
  }
  if (out.failure.failed()) return out;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, out.decision);
  Reassignments reassignments(image, request, sweep);
  for (const proto::Reassignment& asked : request.partitions()) {
    const Failure failure = reassignments.decide(asked);
    if (!failure.failed()) continue;
    proto::RefusedReassignment& refused = *out.answer.add_refused();
    refused.set_topic(asked.topic());
    refused.set_partition(asked.partition());
    set_error(refused.mutable_error(), failure);
  }
  if (request.validate_only()) out.decision.Clear();
  return out;
}

}  // namespace barnabas::controller
