#include "controller/decide/topics/trash.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <string>

#include "common/probe.h"
#include "common/topic_names.h"
#include "controller/decide/rules/partition_invariants.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/delete_topics.h"
#include "controller/decide/topics/tiers.h"
#include "controller/decide/topics/topic_name.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/rules/trash.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::PartitionImage;
using metadata::TrashedTopic;

namespace {

Failure not_in_trash(const std::string& name, const std::string& id) {
  return {
      ErrorCode::kUnknownTopicOrPartition,
      absl::StrCat("No deleted topic '", name.substr(0, kMaxTopicNameLength),
                   id.empty() ? "' is kept. It" : "' with this id is kept. The id is wrong, or it",
                   " was purged, its grace period is over, or its last copy is gone.")};
}

// An empty `id` matches every topic with the name.
bool is_named(const TrashedTopic& trashed, const std::string& name, const std::string& id) {
  return trashed.topic.name == name && (id.empty() || trashed.topic.id.view() == id);
}

Failure check_undeleted_name(const Image& image, const std::string& old, const std::string& name) {
  if (Failure failure = check_topic_name(name); failure.failed()) return failure;
  if (image.topic_by_name(name) != nullptr && name == old && is_internal_topic(name)) {
    return {ErrorCode::kTopicAlreadyExists,
            absl::StrCat("A client has created '", name, "' again. Undelete with --replace.")};
  }
  if (image.topic_by_name(name) != nullptr) {
    return {ErrorCode::kTopicAlreadyExists,
            absl::StrCat("Topic '", name, "' already exists. Undelete under another name.")};
  }
  if (name != old && is_internal_topic(name)) {
    return {ErrorCode::kInvalidTopicException, "Another topic cannot become an internal topic."};
  }
  if (name.find_first_of("._") == std::string::npos) return {};
  if (const std::string* existing = colliding_topic(image, name)) {
    return {ErrorCode::kInvalidTopicException,
            absl::StrCat("Topic '", name, "' collides with existing topics: ", *existing,
                         " ('.' and '_' count as one).")};
  }
  return {};
}

// `namesake` may be null. Other topics need no replacement: they are usable under a new name.
Failure check_replacement(const Image& image, const proto::UndeleteTopicRequest& command,
                          const metadata::TopicImage* namesake, const Limits& limits) {
  const bool is_renamed = !command.new_name().empty() && command.new_name() != command.name();
  if (!is_internal_topic(command.name()) || is_renamed) {
    return {ErrorCode::kInvalidRequest,
            "Only an internal topic can replace another, and only under its own name."};
  }
  if (namesake == nullptr) return {};
  // A repeated command would bring back the topic that the first one has replaced.
  if (command.id().empty() && namesake->partitions[0].undeleted_epoch > LeaderEpoch{0}) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("Topic '", namesake->name,
                         "' is undeleted already. To replace it, name a deleted topic by its id.")};
  }
  const Failure disabled = check_deletion_enabled(image, limits);
  return disabled.failed() ? disabled : check_unprotected(image, *namesake);
}

// Replaces the replicas whose brokers have left the cluster since the deletion with empty ones
// outside the ISR, and gives up a move that involves such a broker. `turn` spreads the new ones.
PartitionImage on_registered_brokers(const Image& image, const PartitionImage& old, size_t turn) {
  const auto is_registered = [&](BrokerId id) { return image.broker(id) != nullptr; };
  if (std::ranges::all_of(old.replicas, is_registered) &&
      std::ranges::all_of(old.target, is_registered)) {
    return old;
  }
  PartitionImage next = old;
  next.replicas = next.adding = next.removing = next.target = {};
  next.directories.clear();
  next.move_throttle = 0;
  for (const BrokerId id : old.replicas) {
    if (!is_registered(id) || (old.is_adding(id) && !metadata::has_whole_copy(old, id))) continue;
    next.replicas.push_back(id);
    next.directories.push_back(old.directory_of(id));
  }
  std::vector<const metadata::BrokerImage*> spare;
  for (const auto& [id, broker] : image.brokers()) {
    if (next.has_replica(id) || broker.decommissioning || broker.cordoned) continue;
    spare.push_back(&broker);
  }
  for (size_t i = 0; i < spare.size() && next.replicas.size() < old.replication_factor(); ++i) {
    const metadata::BrokerImage& broker = *spare[(turn + i) % spare.size()];
    next.replicas.push_back(broker.id);
    next.directories.push_back(broker.directory_of_new_replica());
  }
  if (next.replicas.empty()) return old;
  for (auto* set : {&next.in_sync, &next.eligible, &next.last_known_eligible, &next.unconfirmed}) {
    std::erase_if(*set, [&](BrokerId id) { return !next.has_replica(id); });
  }
  return next;
}

// A copy goes on only under its own name, and while its mirror exists. Else it becomes writable.
void detach_from_mirror(const Image& image, bool is_renamed, PartitionImage& partition) {
  if (!partition.mirror) return;
  metadata::MirrorState next = *partition.mirror;
  const auto link = image.mirrors().find(next.name);
  if (!is_renamed && link != image.mirrors().end() && link->second.id == next.id) return;
  next.id = Uuid();
  if (!next.is_promoted()) next.promoted_epoch = partition.leader_epoch.next();
  next.synced_ms = -1;
  next.stop_cause.clear();
  next.stop_detail.clear();
  ++next.version;
  partition.mirror = metadata::Mirror(std::move(next));
}

// The objects wait only for a leader that has missed the deletion, not for a grace period.
void add_purged_tier(const Image& image, const metadata::TopicImage& topic,
                     std::chrono::milliseconds grace, proto::Decision& decision) {
  const int64_t longest = metadata::TopicSettings().file_delete_delay_ms;
  add_deleted_tier(image, topic, decision, std::min<int64_t>(grace.count(), longest));
}

// Elects the leaders as after a restart of all brokers.
void add_undeleted_partitions(const Image& image, const TrashedTopic& trashed, bool is_renamed,
                              proto::Decision& decision) {
  const metadata::TopicSettings settings =
      metadata::topic_settings(trashed.configs, metadata::cluster_defaults(image.all_configs()));
  const auto eligibility = eligibility_in(image);
  for (size_t i = 0; i < trashed.topic.partitions.size(); ++i) {
    const metadata::TopicPartition id{trashed.topic.id, PartitionIndex{static_cast<int32_t>(i)}};
    PartitionImage state = on_registered_brokers(image, trashed.topic.partitions[i], i);
    detach_from_mirror(image, is_renamed, state);
    state.undeleted_epoch = state.leader_epoch.next();
    const PartitionRules rules = rules_of(settings, state.replication_factor(), eligibility);
    if (const auto change = partition_change(id, state, rules, {})) state = changed(state, *change);
    if (!check_new_partition(id, state)) state.partition_epoch = kRefusedEpoch;
    metadata::write_partition(id, state, decision.add_records()->mutable_partition());
  }
}

}  // namespace

TrashIntake::TrashIntake(const Image& image, const Clock* clock, const Limits& limits,
                         const TrashedTopic* leaving)
    : image_(image), clock_(clock), limits_(limits), earlier_(metadata::trashed_topics(image)) {
  std::erase(earlier_, leaving);
  std::ranges::reverse(earlier_);
  for (const TrashedTopic* trashed : earlier_) {
    earlier_partitions_ += trashed->topic.partitions.size();
  }
}

bool TrashIntake::has_room_for(size_t partitions) const {
  // The undelete must fit one decision.
  return partitions <= limits_.max_changes && admitted_ < metadata::kMaxTrashedTopics &&
         admitted_partitions_ + partitions <= metadata::kMaxTrashedPartitions;
}

int64_t TrashIntake::add_deletion(const metadata::TopicImage& topic, proto::Decision& decision) {
  proto::RemoveTopic& removal = *decision.add_records()->mutable_remove_topic();
  removal.set_id(topic.id.bytes());
  const std::chrono::milliseconds grace = metadata::grace_of(image_, topic.name);
  if (clock_ == nullptr || grace.count() <= 0 || !has_room_for(topic.partitions.size())) {
    add_purged_tier(image_, topic, grace, decision);
    return 0;
  }
  ++admitted_;
  admitted_partitions_ += topic.partitions.size();
  const int64_t now_ms = clock_->wall().time_since_epoch().count();
  removal.mutable_grace()->set_deleted_ms(now_ms);
  removal.mutable_grace()->set_length_ms(grace.count());
  removal.mutable_grace()->set_clock_confirmed(clock_->expiry_time().has_value());
  while (admitted_ + earlier_.size() > metadata::kMaxTrashedTopics ||
         admitted_partitions_ + earlier_partitions_ > metadata::kMaxTrashedPartitions) {
    add_purge(image_, *earlier_.back(), decision);
    earlier_partitions_ -= earlier_.back()->topic.partitions.size();
    earlier_.pop_back();
  }
  return now_ms + grace.count();
}

void add_purge(const Image& image, const TrashedTopic& trashed, proto::Decision& decision) {
  proto::RemoveTopic& removal = *decision.add_records()->mutable_remove_topic();
  removal.set_id(trashed.topic.id.bytes());
  removal.set_purged(true);
  add_purged_tier(image, trashed.topic, trashed.grace, decision);
}

Decided<proto::DeleteTopicsAnswer> decide_purge_topics(const Image& image,
                                                       const proto::PurgeTopicsRequest& command,
                                                       const Failure& forbidden) {
  Decided<proto::DeleteTopicsAnswer> out;
  std::multimap<std::string_view, const TrashedTopic*> by_name;
  for (const auto& [id, trashed] : image.trash()) by_name.emplace(trashed.topic.name, &trashed);
  for (const proto::TopicName& asked : command.topics()) {
    proto::DeletedTopic& answer = *out.answer.add_topics();
    answer.set_name(asked.name());
    if (forbidden.failed()) {
      set_error(answer.mutable_error(), forbidden);
      continue;
    }
    const int before = out.decision.records_size();
    for (auto [entry, end] = by_name.equal_range(asked.name()); entry != end;) {
      if (!is_named(*entry->second, asked.name(), asked.id())) {
        ++entry;
        continue;
      }
      answer.set_id(entry->second->topic.id.bytes());
      add_purge(image, *entry->second, out.decision);
      entry = by_name.erase(entry);
    }
    if (out.decision.records_size() == before) {
      set_error(answer.mutable_error(), not_in_trash(asked.name(), asked.id()));
    }
  }
  return out;
}

DecidedOrRefused<proto::UndeleteTopicAnswer> decide_undelete_topic(
    const Image& image, const proto::UndeleteTopicRequest& command, const Limits& limits,
    const Clock* clock) {
  DecidedOrRefused<proto::UndeleteTopicAnswer> out;
  const TrashedTopic* newest = nullptr;
  for (const TrashedTopic* trashed : metadata::trashed_topics(image)) {
    if (is_named(*trashed, command.name(), command.id())) newest = trashed;
  }
  const std::string& name = command.new_name().empty() ? command.name() : command.new_name();
  if (newest == nullptr) {
    out.failure = not_in_trash(command.name(), command.id());
    return out;
  }
  const metadata::TopicImage* const namesake = image.topic_by_name(name);
  if (command.replace()) out.failure = check_replacement(image, command, namesake, limits);
  const bool replaces = command.replace() && namesake != nullptr;
  if (!out.failure.failed() && !replaces) {
    out.failure = check_undeleted_name(image, command.name(), name);
  }
  if (out.failure.failed()) return out;

  if (replaces) {
    proto::DeletedTopic& replaced = *out.answer.mutable_replaced();
    replaced.set_name(name);
    replaced.set_id(namesake->id.bytes());
    replaced.set_kept_until_ms(
        TrashIntake(image, clock, limits, newest).add_deletion(*namesake, out.decision));
  }
  reached("controller: a topic is undeleted");
  proto::Topic& topic = *out.decision.add_records()->mutable_topic();
  topic.set_name(name);
  topic.set_id(newest->topic.id.bytes());
  topic.set_undeleted(true);
  add_undeleted_partitions(image, *newest, name != command.name(), out.decision);
  for (const auto& [key, value] : newest->configs) {
    add_config(out.decision, proto::RESOURCE_TOPIC, name, key).set_value(value);
  }
  out.answer.set_name(name);
  out.answer.set_id(topic.id());
  out.answer.set_partitions(static_cast<int32_t>(newest->topic.partitions.size()));
  out.answer.set_lost_partitions(
      static_cast<int32_t>(metadata::count_lost_partitions(image, newest->topic)));
  return out;
}

}  // namespace barnabas::controller
