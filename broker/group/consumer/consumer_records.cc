#include "broker/group/consumer/consumer_records.h"

#include <algorithm>
#include <utility>

#include "broker/group/state/record_codec.h"
#include "common/status.h"
#include "kafka/messages/records_group.h"

namespace barnabas::group {
namespace {

using GroupKey = kafka::ConsumerGroupMetadataKey;
using GroupValue = kafka::ConsumerGroupMetadataValue;
using MemberKey = kafka::ConsumerGroupMemberMetadataKey;
using MemberValue = kafka::ConsumerGroupMemberMetadataValue;
using AssignmentKey = kafka::ConsumerGroupTargetAssignmentMetadataKey;
using AssignmentValue = kafka::ConsumerGroupTargetAssignmentMetadataValue;
using TargetKey = kafka::ConsumerGroupTargetAssignmentMemberKey;
using TargetValue = kafka::ConsumerGroupTargetAssignmentMemberValue;
using CurrentKey = kafka::ConsumerGroupCurrentMemberAssignmentKey;
using CurrentValue = kafka::ConsumerGroupCurrentMemberAssignmentValue;
using RegexKey = kafka::ConsumerGroupRegularExpressionKey;
using RegexValue = kafka::ConsumerGroupRegularExpressionValue;

constexpr char kConsumerRecord[] = "record of a consumer group";

// ---- Writing ----

class RecordList {
 public:
  explicit RecordList(const ConsumerGroup& group) : group_(group) {}

  std::vector<LogRecord> take() { return std::move(records_); }

  void group_epoch() {
    GroupValue value;
    value.epoch = group_.epoch;
    value.metadata_hash = group_.metadata_hash;
    put<GroupKey>("", value);
  }

  void assignment_epoch() {
    AssignmentValue value;
    value.assignment_epoch = group_.assignment_epoch;
    value.assignment_timestamp = group_.assignment_ms;
    put<AssignmentKey>("", value);
  }

  void metadata(const Consumer& member) {
    MemberValue value;
    value.instance_id = member.instance_id;
    value.rack_id = member.rack;
    value.client_id = member.client_id;
    value.client_host = member.client_host;
    value.subscribed_topic_names.assign(member.subscription->topics.begin(),
                                        member.subscription->topics.end());
    value.subscribed_topic_regex = member.subscription->regex;
    value.rebalance_timeout_ms = member.rebalance_timeout_ms;
    value.server_assignor = member.assignor;
    value.classic_member_metadata.reset();
    if (member.classic != nullptr) {
      MemberValue::ClassicMemberMetadata classic;
      classic.session_timeout_ms = member.classic->session_timeout_ms;
      for (const Protocol& protocol : member.classic->protocols) {
        auto& out = classic.supported_protocols.emplace_back();
        out.name = protocol.name;
        out.metadata = protocol.metadata;
      }
      value.classic_member_metadata = std::move(classic);
    }
    put<MemberKey>(member.id, value);
  }

  void target(const Consumer& member) {
    TargetValue value;
    write_partition_set(member.target, value.topic_partitions);
    put<TargetKey>(member.id, value);
  }

  void current(const Consumer& member) {
    CurrentValue value;
    value.member_epoch = member.epoch;
    value.previous_member_epoch = member.previous_epoch;
    value.state = static_cast<int8_t>(member.state);
    write_owned(member.assigned, value.assigned_partitions);
    write_owned(member.revoking, value.partitions_pending_revocation);
    put<CurrentKey>(member.id, value);
  }

  void regex(const std::string& pattern) {
    const auto found = group_.regexes.find(pattern);
    if (found == group_.regexes.end()) return erase<RegexKey>(pattern);
    RegexValue value;
    value.topics.assign(found->second.topics.begin(), found->second.topics.end());
    value.timestamp = found->second.resolved_ms;
    put<RegexKey>(pattern, value);
  }

  // The metadata goes last: a member without it does not exist.
  void erase_member(std::string_view member_id) {
    erase<CurrentKey>(member_id);
    erase<TargetKey>(member_id);
    erase<MemberKey>(member_id);
  }

  template <class Key>
  void erase(std::string_view name) {
    records_.push_back(group_tombstone<Key>(group_.base.id(), name));
  }

 private:
  template <class Key, class Value>
  void put(std::string_view name, const Value& value) {
    erase<Key>(name);
    records_.back().value = encode_value(value, 0);
  }

  void write_owned(const PartitionSet& set, std::vector<CurrentValue::TopicPartitions>& out) const {
    write_partition_set(set, out);
    for (CurrentValue::TopicPartitions& topic : out) {
      std::vector<int32_t>& epochs = topic.assignment_epochs.emplace();
      for (const int32_t index : topic.partitions) {
        epochs.push_back(group_.owned_since({topic.topic_id, index}));
      }
    }
  }

  const ConsumerGroup& group_;
  std::vector<LogRecord> records_;
};

// ---- Reading ----

void restore_metadata(ConsumerGroup& group, const std::string& member_id,
                      const MemberValue& value) {
  if (value.instance_id.has_value() && group.find_static(*value.instance_id) != nullptr) return;
  Consumer& member = group.add(member_id, owned_text(value.instance_id));
  member.rack = value.rack_id;
  member.assignor = value.server_assignor;
  member.client_id = value.client_id;
  member.client_host = value.client_host;
  member.rebalance_timeout_ms = value.rebalance_timeout_ms;
  Subscription subscription{
      {value.subscribed_topic_names.begin(), value.subscribed_topic_names.end()},
      std::string(value.subscribed_topic_regex.value_or(""))};
  if (!subscription.regex.empty()) group.regexes.try_emplace(subscription.regex);
  group.subscribe(member, std::move(subscription));
  if (!value.classic_member_metadata.has_value()) return;
  ClassicDetails classic{value.classic_member_metadata->session_timeout_ms, {}};
  for (const auto& protocol : value.classic_member_metadata->supported_protocols) {
    classic.protocols.push_back({std::string(protocol.name), std::string(protocol.metadata)});
  }
  if (!classic.protocols.empty()) group.set_classic(member, std::move(classic));
}

void restore_current(ConsumerGroup& group, Consumer& member, const CurrentValue& value) {
  for (const bool revoking : {false, true}) {
    for (const auto& topic :
         revoking ? value.partitions_pending_revocation : value.assigned_partitions) {
      const auto& epochs = topic.assignment_epochs;
      for (size_t i = 0; i < topic.partitions.size(); ++i) {
        const bool known = epochs.has_value() && i < epochs->size();
        group.restore_partition(member, {topic.topic_id, topic.partitions[i]},
                                known ? (*epochs)[i] : value.member_epoch, revoking);
      }
    }
  }
  // Derived where possible, so that an unknown state only causes another reconciliation.
  ConsumerState state = value.state == 0 ? ConsumerState::kStable : ConsumerState::kUnreleased;
  if (!member.revoking.empty()) state = ConsumerState::kUnrevoked;
  group.restore_progress(member, std::min(value.member_epoch, group.assignment_epoch),
                         std::min(value.previous_member_epoch, group.assignment_epoch), state);
}

}  // namespace

std::vector<LogRecord> changed_records(const ConsumerGroup& group) {
  const ConsumerGroup::Changes& changes = group.changes;
  const auto has = [](const Consumer* member, Consumer::Record record) {
    return (member->changed & record) != 0;
  };
  RecordList list(group);
  if (changes.group) list.group_epoch();
  for (const std::string& member_id : changes.removed) list.erase_member(member_id);
  // A static member that changes its id takes its target along without a new group epoch. These
  // records are small enough to share the first batch with the old id's tombstones.
  for (const Consumer* member : changes.members) {
    if (!has(member, Consumer::kMetadata)) continue;
    list.metadata(*member);
    if (has(member, Consumer::kTarget)) list.target(*member);
  }
  for (const std::string& pattern : changes.regexes) list.regex(pattern);
  for (const Consumer* member : changes.members) {
    if (has(member, Consumer::kTarget) && !has(member, Consumer::kMetadata)) list.target(*member);
  }
  if (changes.assignment) list.assignment_epoch();
  for (const Consumer* member : changes.members) {
    if (has(member, Consumer::kCurrent)) list.current(*member);
  }
  return list.take();
}

std::vector<LogRecord> all_records(const ConsumerGroup& group) {
  RecordList list(group);
  list.group_epoch();
  for (const auto& [id, member] : group.members()) list.metadata(*member);
  for (const auto& [pattern, regex] : group.regexes) list.regex(pattern);
  for (const auto& [id, member] : group.members()) list.target(*member);
  list.assignment_epoch();
  for (const auto& [id, member] : group.members()) list.current(*member);
  return list.take();
}

std::vector<LogRecord> ConsumerGroup::tombstones() const {
  RecordList list(*this);
  for (const auto& [id, member] : members_) list.erase_member(id);
  for (const auto& [pattern, regex] : regexes) list.erase<RegexKey>(pattern);
  list.erase<AssignmentKey>("");
  list.erase<GroupKey>("");
  return list.take();
}

absl::Status ReplayedConsumerGroups::replay(std::string_view key,
                                            std::optional<std::string_view> value) {
  switch (ByteReader(key).read_int16()) {
    case GroupKey::kRecordId:
      return groups_.store<GroupKey, GroupValue>(key, value, kConsumerRecord);
    case MemberKey::kRecordId:
      return groups_.store<MemberKey, MemberValue>(key, value, kConsumerRecord);
    case AssignmentKey::kRecordId:
      return groups_.store<AssignmentKey, AssignmentValue>(key, value, kConsumerRecord);
    case TargetKey::kRecordId:
      return groups_.store<TargetKey, TargetValue>(key, value, kConsumerRecord);
    case CurrentKey::kRecordId:
      return groups_.store<CurrentKey, CurrentValue>(key, value, kConsumerRecord);
    case RegexKey::kRecordId:
      return groups_.store<RegexKey, RegexValue>(key, value, kConsumerRecord);
    default:
      return absl::OkStatus();
  }
}

std::vector<std::string> ReplayedConsumerGroups::ids() const {
  return groups_.ids_with(GroupKey::kRecordId);
}

// The ascending record ids give the order that is needed: members and the assignment epoch come
// before the members' assignments, and subscriptions before their regexes.
std::unique_ptr<ConsumerGroup> ReplayedConsumerGroups::restore(Group& base) const {
  auto group = std::make_unique<ConsumerGroup>(base);
  for (const auto& [slot, bytes] : groups_.values_of(base.id())) {
    const auto& [record_id, name] = slot;
    Consumer* const member = group->find(name);
    if (record_id == GroupKey::kRecordId) {
      const auto value = ReplayedGroups::decoded<GroupValue>(bytes);
      group->epoch = std::max(value.epoch, 1);
      group->metadata_hash = value.metadata_hash;
    } else if (record_id == MemberKey::kRecordId) {
      restore_metadata(*group, name, ReplayedGroups::decoded<MemberValue>(bytes));
    } else if (record_id == AssignmentKey::kRecordId) {
      const auto value = ReplayedGroups::decoded<AssignmentValue>(bytes);
      group->assignment_epoch = std::clamp(value.assignment_epoch, 1, group->epoch);
      group->assignment_ms = value.assignment_timestamp;
    } else if (record_id == TargetKey::kRecordId && member != nullptr) {
      group->set_target(
          *member, partition_set_of(ReplayedGroups::decoded<TargetValue>(bytes).topic_partitions));
    } else if (record_id == CurrentKey::kRecordId && member != nullptr) {
      restore_current(*group, *member, ReplayedGroups::decoded<CurrentValue>(bytes));
    } else if (record_id == RegexKey::kRecordId && group->regexes.contains(name)) {
      const auto value = ReplayedGroups::decoded<RegexValue>(bytes);
      ResolvedRegex& regex = group->regexes[name];
      regex.topics.assign(value.topics.begin(), value.topics.end());
      sort_unique(regex.topics);
      regex.resolved_ms = value.timestamp;
    }
  }
  group->clear_changes();
  return group;
}

}  // namespace barnabas::group
