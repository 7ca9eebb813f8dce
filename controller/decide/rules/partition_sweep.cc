#include "controller/decide/rules/partition_sweep.h"

#include "controller/decide/rules/partition_invariants.h"
#include "metadata/default_layers.h"

namespace barnabas::controller {

using metadata::TopicPartition;

namespace {

// In the trash no replica leads, and only a lost copy leaves the ISR.
constexpr auto kEligibilityInTrash = [](BrokerId) {
  return BrokerEligibility{.may_lead = false, .may_be_in_sync = true};
};

}  // namespace

void PartitionSweep::load_topic(const Uuid& topic) {
  if (topic_ != nullptr && topic_->id == topic) return;
  const metadata::TrashedTopic* trashed = image_.trashed(topic);
  is_trashed_ = trashed != nullptr;
  topic_ = is_trashed_ ? &trashed->topic : image_.topic(topic);
  settings_ = is_trashed_ ? metadata::topic_settings(
                                trashed->configs, metadata::cluster_defaults(image_.all_configs()))
                          : metadata::topic_settings(image_, topic_->name);
}

PartitionRules PartitionSweep::rules(const TopicPartition& id) {
  load_topic(id.topic);
  const metadata::PartitionImage& now = topic_->partitions[static_cast<size_t>(id.index.value())];
  PartitionRules out =
      rules_of(settings_, now.replication_factor(),
               is_trashed_ ? EligibilityLookup(kEligibilityInTrash) : eligibility_);
  out.topic = topic_->name;
  return out;
}

bool PartitionSweep::add(const TopicPartition& id, const PartitionIntent& intent) {
  load_topic(id.topic);
  const metadata::PartitionImage& now = topic_->partitions[static_cast<size_t>(id.index.value())];
  std::optional<proto::PartitionChange> change = partition_change(id, now, rules(id), intent);
  if (!change) return true;
  if (room_ == 0) {
    complete_ = false;
    return false;
  }
  --room_;
  *decision_.add_records()->mutable_partition_change() = *std::move(change);
  return true;
}

bool PartitionSweep::repair(const TopicPartition& id) {
  const int before = decision_.records_size();
  if (!add(id, {})) return false;
  if (decision_.records_size() > before &&
      decision_.records(before).partition_change().partition_epoch() == kRefusedEpoch.value()) {
    decision_.mutable_records()->RemoveLast();
    ++room_;
  }
  return true;
}

// Returns false if the decision is full; `at_` then says where to resume.
bool Repair::walk(const metadata::Image& image, PartitionSweep& sweep) {
  const auto may_lead = may_lead_in(image);
  const auto& topics = image.topics_by_name();
  for (auto topic = topics.lower_bound(at_.topic); topic != topics.end(); ++topic) {
    // The saved partition index applies only to the saved topic, which may have been deleted.
    size_t i = topic->first == at_.topic ? at_.partition : 0;
    const metadata::PartitionList& partitions = image.topic(topic->second)->partitions;
    for (; i < partitions.size(); ++i) {
      if (at_.pass == Pass::kLeaders && may_lead(partitions[i].leader)) continue;
      if (sweep.repair({topic->second, PartitionIndex{static_cast<int32_t>(i)}})) continue;
      at_.topic = topic->first;
      at_.partition = i;
      return false;
    }
  }
  return true;
}

proto::Decision Repair::next(const metadata::Image& image, const Limits& limits) {
  proto::Decision decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  while (at_.pass != Pass::kIdle && walk(image, sweep)) {
    at_ = {at_.pass == Pass::kLeaders ? Pass::kEverything : Pass::kIdle, {}, 0};
    // The passes must not share a decision: both could change one partition from the same image.
    if (!decision.records().empty()) break;
  }
  return decision;
}

proto::Decision repair(const metadata::Image& image, const Limits& limits) {
  Repair repair;
  repair.begin();
  return repair.next(image, limits);
}

}  // namespace barnabas::controller
