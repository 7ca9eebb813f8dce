#include "controller/moves/decommission.h"

#include <absl/algorithm/container.h>
#include <absl/container/btree_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <map>
#include <set>

#include "controller/decide/retire_broker.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/moves/cluster_layout.h"
#include "controller/moves/progress.h"
#include "controller/moves/reassign.h"
#include "metadata/retired_brokers.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

constexpr size_t kStrandedNamed = 20;  // for each reason

// A broker that was decommissioned earlier is left out.
Failure find_brokers(const Image& image, const proto::DecommissionBrokersRequest& request,
                     std::set<BrokerId>& out) {
  if (request.brokers().empty()) return {ErrorCode::kInvalidRequest, "No broker was named."};
  for (const int32_t number : request.brokers()) {
    const BrokerId id{number};
    if (image.broker(id) != nullptr) {
      out.insert(id);
    } else if (!image.partitions_of(id).empty()) {
      return {ErrorCode::kBrokerIdNotRegistered,
              absl::StrCat("Broker ", number, " was unregistered while it had replicas. ",
                           "Run `barnabas balance` to replace them.")};
    } else if (!metadata::was_retired(image, id)) {
      return unknown_broker(number);
    } else if (request.cancel()) {
      return {ErrorCode::kBrokerIdNotRegistered,
              absl::StrCat("Broker ", number, " has already been decommissioned.")};
    }
  }
  return {};
}

Failure check_evacuation(const Image& image, const StorageUsage& usage,
                         const std::set<BrokerId>& asked) {
  std::set<BrokerId> leaving = decommissioning_brokers(image);
  const size_t before = leaving.size();
  leaving.insert(asked.begin(), asked.end());
  if (leaving.size() == before) return {};
  if (leaving.size() == image.brokers().size() && image.partition_count() == 0) {
    return {ErrorCode::kInvalidReplicaAssignment, "The cluster would have no broker left."};
  }
  if (Failure failure = check_sizes_known(image, usage, leaving); failure.failed()) return failure;
  const ClusterLayout cluster = cluster_layout(image, usage, leaving, Purpose::kEvacuation);
  std::map<std::string, std::vector<TopicPartition>> by_reason;
  const auto add = [&](const TopicPartition& id) {
    const std::string reason = why_stranded(image, usage, id, leaving);
    by_reason[reason.empty() ? "the other brokers have too little free disk space" : reason]
        .push_back(id);
  };
  for (const size_t index : plan::plan_evacuation(cluster.layout).stranded) add(cluster.ids[index]);
  if (by_reason.empty()) return {};
  std::string message = "Not every replica can be moved, so nothing was changed.";
  for (const auto& [reason, ids] : by_reason) {
    std::vector<std::string> names;
    for (size_t i = 0; i < std::min(ids.size(), kStrandedNamed); ++i) {
      names.push_back(partition_name(image, ids[i]));
    }
    absl::StrAppend(&message, " ", absl::StrJoin(names, ", "));
    if (ids.size() > names.size()) {
      absl::StrAppend(&message, " and ", ids.size() - names.size(), " more");
    }
    absl::StrAppend(&message, ": ", reason, ".");
  }
  return {ErrorCode::kInvalidReplicaAssignment, message};
}

// Cancels the moves that take a replica off these brokers, or gives them the new throttle.
void update_moves(const Image& image, const std::set<BrokerId>& brokers,
                  const proto::DecommissionBrokersRequest& request, const Limits& limits,
                  proto::Decision& decision) {
  absl::btree_set<TopicPartition> moves;
  for (const BrokerId broker : brokers) {
    if (!image.broker(broker)->decommissioning) continue;
    image.for_each_partition_of(broker, [&](const TopicPartition& id, const PartitionImage& state) {
      if (!absl::c_linear_search(state.final_replicas(), broker)) moves.insert(id);
    });
  }
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const TopicPartition& id : moves) {
    const PartitionImage& state = *image.partition(id);
    const PartitionIntent intent =
        request.cancel() ? cancel_intent(image, state)
                         : move_intent(image, state.target, request.throttle(), /*queue=*/true);
    if (!sweep.add(id, intent)) break;
  }
}

// The lowest limit among the decommissions that the move serves.
int64_t evacuation_throttle(const Image& image, const PartitionImage& partition) {
  int64_t lowest = 0;
  for (const BrokerId id : partition.final_replicas()) {
    const BrokerImage* broker = image.broker(id);
    if (broker == nullptr || broker->decommission_throttle == 0) continue;
    if (lowest == 0 || broker->decommission_throttle < lowest) {
      lowest = broker->decommission_throttle;
    }
  }
  return lowest != 0 ? lowest : partition.move_throttle;
}

}  // namespace

DecidedOrRefused<proto::DecommissionBrokersAnswer> decide_decommission(
    const Image& image, const StorageUsage& usage, const proto::DecommissionBrokersRequest& request,
    const Limits& limits) {
  DecidedOrRefused<proto::DecommissionBrokersAnswer> out;
  std::set<BrokerId> brokers;
  out.failure = check_throttle(request.throttle());
  if (!out.failure.failed()) out.failure = find_brokers(image, request, brokers);
  if (!out.failure.failed() && !request.cancel() && !brokers.empty()) {
    out.failure = check_evacuation(image, usage, brokers);
  }
  if (out.failure.failed()) return out;
  for (const BrokerId id : brokers) {
    image.for_each_partition_of(id, [&](const TopicPartition& at, const PartitionImage& state) {
      out.answer.set_replicas(out.answer.replicas() + 1);
      out.answer.set_bytes(out.answer.bytes() + usage.partition_bytes(at, state));
    });
    const BrokerImage& broker = *image.broker(id);
    const bool active = !request.cancel();
    int64_t throttle = request.has_throttle() ? request.throttle() : broker.decommission_throttle;
    if (!active) throttle = 0;
    if (active == broker.decommissioning && throttle == broker.decommission_throttle) continue;
    proto::BrokerChange& change = *out.decision.add_records()->mutable_broker_change();
    change.set_id(id.value());
    change.set_epoch(broker.epoch.value());
    change.mutable_decommission()->set_active(active);
    change.mutable_decommission()->set_throttle(throttle);
  }
  if (request.cancel() || request.has_throttle()) {
    update_moves(image, brokers, request, limits, out.decision);
  }
  if (request.validate_only()) out.decision.Clear();
  return out;
}

proto::Decision decide_evacuation(const Image& image, const StorageUsage& usage, size_t max_moves) {
  proto::Decision decision;
  const std::set<BrokerId> leaving = decommissioning_brokers(image);
  if (check_sizes_known(image, usage, leaving).failed()) return decision;
  const ClusterLayout cluster = cluster_layout(image, usage, leaving, Purpose::kEvacuation);
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, max_moves, decision);
  for (const plan::Move& move : plan::plan_evacuation(cluster.layout).moves) {
    const TopicPartition& id = cluster.ids[move.partition];
    const PartitionImage& state = *image.partition(id);
    const std::vector<BrokerId> target(move.replicas.begin(), move.replicas.end());
    // A queued target can name a broker that has left since. The mover cancels such a move.
    if (absl::c_any_of(target, [&](BrokerId replica) {
          return image.broker(replica) == nullptr && !state.has_replica(replica);
        })) {
      continue;
    }
    const int64_t throttle = evacuation_throttle(image, state);
    if (!sweep.add(id, move_intent(image, target, throttle, /*queue=*/true))) break;
  }
  return decision;
}

proto::Decision decide_retirement(const Image& image, BrokerId id) {
  proto::Decision decision;
  const BrokerImage* broker = image.broker(id);
  if (broker == nullptr || !broker->decommissioning || !image.partitions_of(id).empty() ||
      add_unregistration(image, *broker, decision).failed()) {
    return {};
  }
  for (const Uuid& directory : broker->directories) {
    add_config(decision, proto::RESOURCE_RETIRED_BROKER, std::to_string(id.value()),
               directory.text())
        .set_value("");
  }
  return decision;
}

}  // namespace barnabas::controller
