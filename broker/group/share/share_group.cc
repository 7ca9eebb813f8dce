#include "broker/group/share/share_group.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "broker/group/state/record_codec.h"
#include "common/status.h"
#include "kafka/messages/records_group.h"

namespace barnabas::group {
namespace {

template <class Topics>
void add_partition_range(const Uuid& id, const ShareTopic& topic, int32_t first, int32_t end,
                         Topics& out) {
  if (first == end) return;
  auto& entry = out.emplace_back();
  entry.topic_id = id;
  entry.topic_name = topic.name;
  entry.partitions.resize(static_cast<size_t>(end - first));
  std::iota(entry.partitions.begin(), entry.partitions.end(), first);
}

void apply_share_value(const kafka::ShareGroupMetadataKey&,
                       const kafka::ShareGroupMetadataValue& value, ShareGroup& group) {
  group.epoch = value.epoch;
}

void apply_share_value(const kafka::ShareGroupStatePartitionMetadataKey&,
                       const kafka::ShareGroupStatePartitionMetadataValue& value,
                       ShareGroup& group) {
  group.topics.clear();
  for (const auto* list : {&value.initialized_topics, &value.initializing_topics}) {
    for (const auto& entry : *list) {
      ShareTopic& topic = group.topics[entry.topic_id];
      const auto count = static_cast<int32_t>(entry.partitions.size());
      topic.name = entry.topic_name;
      topic.tracked += count;
      if (list == &value.initialized_topics) topic.initialized += count;
    }
  }
}

void apply_share_value(const kafka::ShareGroupMemberMetadataKey& key,
                       const kafka::ShareGroupMemberMetadataValue& value, ShareGroup& group) {
  ShareMember& member = group.find_or_add(key.member_id);
  member.rack = value.rack_id;
  member.client_id = value.client_id;
  member.client_host = value.client_host;
  group.subscribe(member, std::vector<std::string>(value.subscribed_topic_names.begin(),
                                                   value.subscribed_topic_names.end()));
}

void apply_share_value(const kafka::ShareGroupCurrentMemberAssignmentKey& key,
                       const kafka::ShareGroupCurrentMemberAssignmentValue& value,
                       ShareGroup& group) {
  ShareMember& member = group.find_or_add(key.member_id);
  member.epoch = value.member_epoch;
  member.previous_epoch = value.previous_member_epoch;
  member.assigned = partition_set_of(value.assigned_partitions);
}

// After compaction, records of one group come in any order. So any of them creates the group.
template <class Key, class Value>
absl::Status replay_share_as(ByteReader& in, std::optional<std::string_view> bytes,
                             ShareGroupMap& groups) {
  Key key;
  RETURN_IF_ERROR(decode_message(in, 0, "key of a share group", key));
  if (bytes.has_value()) {
    Value value;
    RETURN_IF_ERROR(decode_value(*bytes, "share group", value));
    apply_share_value(key, value, groups[std::string(key.group_id)]);
    return absl::OkStatus();
  }
  const auto found = groups.find(key.group_id);
  if (found == groups.end()) return absl::OkStatus();
  ShareGroup& group = found->second;
  if constexpr (requires { key.member_id; }) {
    // The two tombstones of a member are adjacent, but a crash may keep only the first.
    ShareMember* member = group.members.find(key.member_id);
    if (member == nullptr) return absl::OkStatus();
    if (Key::kRecordId == kafka::ShareGroupCurrentMemberAssignmentKey::kRecordId) {
      member->epoch = member->previous_epoch = 0;
      member->assigned.clear();
    } else {
      group.remove(*member);
    }
  } else if (Key::kRecordId == kafka::ShareGroupMetadataKey::kRecordId) {
    groups.erase(found);
  } else {
    group.topics.clear();
  }
  return absl::OkStatus();
}

}  // namespace

ShareMember& ShareGroup::find_or_add(std::string_view member_id) {
  if (ShareMember* member = members.find(member_id)) return *member;
  auto member = std::make_unique<ShareMember>();
  member->id = member_id;
  return members.add(std::move(member));
}

void ShareGroup::remove(const ShareMember& member) {
  if (member.subscription != nullptr) subscriptions.release(member.subscription);
  members.take(member.id);
  CHECK(!members.empty() || subscriptions.all().empty()) << "a subscription has no member";
}

void ShareGroup::subscribe(ShareMember& member, std::vector<std::string> names) {
  const Subscription* before = std::exchange(
      member.subscription, subscriptions.acquire({.topics = std::move(names), .regex = ""}));
  if (before != nullptr) subscriptions.release(before);
}

LogRecord share_epoch_record(std::string_view id, const ShareGroup* group) {
  LogRecord record = group_tombstone<kafka::ShareGroupMetadataKey>(id);
  if (group == nullptr) return record;
  kafka::ShareGroupMetadataValue value;
  value.epoch = group->epoch;
  value.metadata_hash = metadata_hash(group->subscribed);
  record.value = encode_value(value, 0);
  return record;
}

LogRecord share_topics_record(std::string_view id, const ShareGroup* group) {
  LogRecord record = group_tombstone<kafka::ShareGroupStatePartitionMetadataKey>(id);
  if (group == nullptr) return record;
  kafka::ShareGroupStatePartitionMetadataValue value;
  for (const auto& [topic_id, topic] : group->topics) {
    CHECK_LE(topic.initialized, topic.tracked);
    add_partition_range(topic_id, topic, 0, topic.initialized, value.initialized_topics);
    add_partition_range(topic_id, topic, topic.initialized, topic.tracked,
                        value.initializing_topics);
  }
  record.value = encode_value(value, 0);
  return record;
}

LogRecord share_member_record(std::string_view id, std::string_view member_id,
                              const ShareMember* member) {
  LogRecord record = group_tombstone<kafka::ShareGroupMemberMetadataKey>(id, member_id);
  if (member == nullptr) return record;
  kafka::ShareGroupMemberMetadataValue value;
  value.rack_id = member->rack;
  value.client_id = member->client_id;
  value.client_host = member->client_host;
  const std::vector<std::string>& names = member->subscription->topics;
  value.subscribed_topic_names.assign(names.begin(), names.end());
  record.value = encode_value(value, 0);
  return record;
}

LogRecord share_assignment_record(std::string_view id, std::string_view member_id,
                                  const ShareMember* member) {
  LogRecord record = group_tombstone<kafka::ShareGroupCurrentMemberAssignmentKey>(id, member_id);
  if (member == nullptr) return record;
  kafka::ShareGroupCurrentMemberAssignmentValue value;
  value.member_epoch = member->epoch;
  value.previous_member_epoch = member->previous_epoch;
  write_partition_set(member->assigned, value.assigned_partitions);
  record.value = encode_value(value, 0);
  return record;
}

absl::Status replay_share_record(std::string_view key, std::optional<std::string_view> value,
                                 ShareGroupMap& groups) {
  using namespace kafka;  // NOLINT(google-build-using-namespace)
  ByteReader in(key);
  switch (in.read_int16()) {
    case ShareGroupMetadataKey::kRecordId:
      return replay_share_as<ShareGroupMetadataKey, ShareGroupMetadataValue>(in, value, groups);
    case ShareGroupStatePartitionMetadataKey::kRecordId:
      return replay_share_as<ShareGroupStatePartitionMetadataKey,
                             ShareGroupStatePartitionMetadataValue>(in, value, groups);
    case ShareGroupMemberMetadataKey::kRecordId:
      return replay_share_as<ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue>(in, value,
                                                                                         groups);
    case ShareGroupCurrentMemberAssignmentKey::kRecordId:
      return replay_share_as<ShareGroupCurrentMemberAssignmentKey,
                             ShareGroupCurrentMemberAssignmentValue>(in, value, groups);
    default:
      return absl::OkStatus();
  }
}

}  // namespace barnabas::group
