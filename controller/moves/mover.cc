#include "controller/moves/mover.h"

#include <absl/algorithm/container.h>
#include <glog/logging.h>

#include "common/probe.h"
#include "controller/moves/cluster_layout.h"
#include "controller/moves/decommission.h"
#include "controller/moves/internal_growth.h"
#include "controller/moves/move_invariants.h"
#include "controller/moves/move_queue.h"
#include "controller/moves/progress.h"
#include "metadata/recovery.h"

namespace barnabas::controller {

using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

// Free space and sizes change without a commit, and a decision can be refused.
constexpr Duration kRetryDelay = std::chrono::milliseconds(250);
// A step looks at every move, so steps become rarer as the queue grows.
constexpr Duration kStepDelay = std::chrono::milliseconds(5);
constexpr Duration kStepDelayPerMove = std::chrono::microseconds(2);
// The same for plans, which look at every partition.
constexpr Duration kPlanDelayPerPartition = std::chrono::microseconds(50);
constexpr Duration kSizeHold = std::chrono::seconds(5);

}  // namespace

void Mover::active() {
  const metadata::Image& image = ledger_.committed();
  moves_.clear();
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::PartitionList& partitions = image.topic(id)->partitions;
    for (size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].has_move()) moves_.insert({id, PartitionIndex{static_cast<int32_t>(i)}});
    }
  }
  if (!moves_.empty()) {
    reached("controller: a new controller takes over moves");
    INJECTED_BUG("controller: a new controller forgets queued moves", moves_.clear());
  }
  read_settings();
  growth_due_ = is_growth_due(image);
  evacuate_at_ = balanced_at_ = loop_.now();
  if (has_work()) step_at(loop_.now() + kStepDelay);
}

void Mover::passive() {
  timer_.cancel();
  moves_.clear();
}

void Mover::committed(const metadata::Delta& delta) {
  const metadata::Image& image = ledger_.committed();
  bool changed = !delta.brokers.empty() || !delta.configs.empty();
  for (const TopicPartition& id : delta.partitions) {
    if (image.partition(id)->has_move()) {
      changed = true;
      moves_.insert(id);
    } else if (moves_.erase(id) > 0) {
      changed = true;
      usage_.hold_size(id, loop_.now() + kSizeHold);
    }
  }
  if (!delta.removed_topics.empty()) {
    absl::erase_if(moves_, [&](const TopicPartition& id) { return !image.topic(id.topic); });
  }
  for (const BrokerId broker : delta.brokers) {
    if (image.broker(broker) == nullptr) usage_.forget(broker);
    evacuate_at_ = loop_.now();
  }
  if (!delta.configs.empty() && delta.configs.rbegin()->first != metadata::ResourceType::kTopic) {
    read_settings();
  }
  if (changed) growth_due_ = is_growth_due(image);
  if (changed && has_work()) {
    step_at(loop_.now() + kStepDelay + kStepDelayPerMove * static_cast<int64_t>(moves_.size()));
  }
}

proto::ListReassignmentsAnswer Mover::totals() const {
  if (!ledger_.is_active()) return {};
  if (moves_.empty() && decommissioning_brokers(ledger_.committed()).empty()) return {};
  proto::ListReassignmentsRequest request;
  request.set_limit(0);
  return list_reassignments(ledger_.committed(), usage_, request);
}

void Mover::read_settings() {
  settings_ = metadata::balance_settings(ledger_.committed());
  usage_.set_disk_reserve(settings_.disk_reserve_bytes);
}

bool Mover::has_work() const {
  if (metadata::is_recovery_pending(ledger_.committed())) return false;
  return !moves_.empty() || growth_due_ || settings_.continuous || usage_.holds_sizes() ||
         !decommissioning_brokers(ledger_.committed()).empty();
}

void Mover::step_at(Instant when) {
  if (timer_.pending() && timer_when_ <= when) return;
  timer_when_ = when;
  timer_.at(when, [this] { step(); });
}

bool Mover::commit(const proto::Decision& decision) {
  if (decision.records().empty()) return ledger_.is_active();
  const char* const violation =
      move_violation(ledger_.working(), decision, moves_, settings_.max_moves_per_broker);
  if (invariants_.require(violation == nullptr, violation)) {
    ledger_.commit(decision, [](CommitResult) {});
  }
  return ledger_.is_active();
}

bool Mover::tracks_only_moves() const {
  return absl::c_all_of(moves_, [this](const TopicPartition& id) {
    const PartitionImage* partition = ledger_.committed().partition(id);
    return partition != nullptr && partition->has_move();
  });
}

void Mover::step() {
  if (!ledger_.is_active()) return;
  // Such a move would hold back continuous balancing for ever. active() reads the moves again.
  if (!invariants_.require(tracks_only_moves(), "the controller waits for a move that has ended")) {
    return active();
  }
  usage_.release_sizes(loop_.now());
  if (!commit(decide_move_starts(ledger_.working(), usage_, moves_, settings_.max_moves_per_broker,
                                 limits_))) {
    return;
  }
  grow();
  if (ledger_.is_active()) decommission();
  if (ledger_.is_active()) balance();
  if (ledger_.is_active() && has_work()) step_at(loop_.now() + kRetryDelay);
}

void Mover::grow() {
  if (!growth_due_) return;
  const proto::Decision decision = decide_internal_growth(ledger_.working(), limits_);
  growth_due_ = !decision.records().empty();  // it may be refused
  const auto moves = absl::c_count_if(decision.records(), [](const proto::Record& record) {
    return record.has_partition_change();
  });
  LOG_IF(INFO, moves > 0) << "adding replicas to " << moves << " partition(s) of internal topics";
  commit(decision);
}

void Mover::decommission() {
  size_t planned = 0;
  size_t unplanned = 0;
  for (const BrokerId broker : decommissioning_brokers(ledger_.working())) {
    const size_t before = planned + unplanned;
    ledger_.working().for_each_partition_of(
        broker, [&](const TopicPartition&, const PartitionImage& partition) {
          ++(absl::c_linear_search(partition.final_replicas(), broker) ? unplanned : planned);
        });
    if (planned + unplanned > before) continue;
    const proto::Decision retirement = decide_retirement(ledger_.working(), broker);
    if (retirement.records().empty()) {
      LOG_EVERY_N(WARNING, 1000) << "broker " << broker << " cannot be removed: its file sets "
                                 << "min.insync.replicas; set that as a cluster-wide default";
      continue;
    }
    reached("controller: a broker is decommissioned");
    LOG(INFO) << "broker " << broker << " has no replicas left and is removed from the cluster";
    if (!commit(retirement)) return;
  }
  // Few enough moves at a time that one decision can cancel them all.
  const size_t window = limits_.max_changes;
  if (unplanned == 0 || planned > window / 2 || loop_.now() < evacuate_at_) return;
  const metadata::Image& image = ledger_.working();
  evacuate_at_ =
      loop_.now() + kPlanDelayPerPartition * static_cast<int64_t>(image.partition_count());
  const proto::Decision decision = decide_evacuation(image, usage_, window - planned);
  LOG_IF(INFO, !decision.records().empty())
      << "moving " << decision.records_size() << " partition(s) off decommissioning brokers";
  commit(decision);
}

void Mover::balance() {
  if (!settings_.continuous || !moves_.empty()) return;
  if (loop_.now() - balanced_at_ < settings_.interval) return;
  balanced_at_ = loop_.now();
  const proto::Decision decision =
      decide_continuous_balance(ledger_.working(), usage_, settings_.continuous_throttle, limits_);
  LOG_IF(INFO, !decision.records().empty())
      << "continuous balancing moves " << decision.records_size() << " partition(s)";
  commit(decision);
}

}  // namespace barnabas::controller
