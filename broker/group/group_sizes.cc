// Shard: measures its groups.

#include "broker/group/group_sizes.h"

#include <algorithm>

#include "broker/group/consumer/consumer_group.h"
#include "broker/group/coordination.h"
#include "broker/group/shard.h"

namespace barnabas::group {
namespace {

size_t size_of(const Subscriptions& subscriptions) {
  size_t bytes = 0;
  for (const auto& [subscription, members] : subscriptions.all()) {
    bytes += name_bytes(subscription.topics) + subscription.regex.size();
  }
  return bytes;
}

size_t size_of(const ConsumerGroup& group) {
  size_t bytes = size_of(group.subscriptions());
  for (const auto& [regex, resolved] : group.regexes) bytes += name_bytes(resolved.topics);
  for (const auto& [id, member] : group.members()) {
    bytes += kMemberBytes + id.size() + member->client_id.size() + text_bytes(member->rack) +
             text_bytes(member->instance_id) + member->target.size() * kAssignedPartitionBytes;
    if (member->classic != nullptr) bytes += protocol_bytes(member->classic->protocols);
  }
  return bytes;
}

size_t size_of(const Group& group) {
  size_t bytes = text_bytes(group.protocol_type);
  for (const auto& [id, member] : group.members()) {
    bytes += kMemberBytes + 2 * id.size() + member->client_id.size() + member->assignment.size() +
             text_bytes(member->instance_id) + protocol_bytes(member->protocols());
  }
  for (const auto& [id, timer] : group.pending()) bytes += kMemberBytes + id.size();
  group.offsets.each_working([&](const std::string&, int32_t, const StoredOffset& offset) {
    bytes += kOffsetBytes + offset.metadata.size();
  });
  for (const auto& [topic, partitions] : group.offsets.committed()) {
    bytes += kOffsetBytes + topic.size();
  }
  const ConsumerGroup* consumers = ConsumerGroup::of(&group);
  return bytes + (consumers == nullptr ? 0 : size_of(*consumers));
}

size_t size_of(const ShareGroup& group) {
  size_t bytes = size_of(group.subscriptions) + group.topics.size() * kOffsetBytes;
  for (const auto& [id, member] : group.members) {
    bytes += kMemberBytes + id.size() + member.client_id.size() + text_bytes(member.rack) +
             member.target.size() * kAssignedPartitionBytes;
  }
  return bytes;
}

}  // namespace

bool Shard::has_group(std::string_view group) const {
  return coordination_->table.lookup(group) != nullptr || coordination_->shares.has(group);
}

size_t Shard::growth_by(const CommitOffsetsCommand& command) const {
  const Group* group = coordination_->table.lookup(command.group);
  size_t bytes = 0;
  for (const TopicOffsetsToCommit& topic : command.topics) {
    for (const OffsetToCommit& offset : topic.partitions) {
      const StoredOffset* stored =
          group == nullptr ? nullptr : group->offsets.find_committed(topic.topic, offset.partition);
      const size_t metadata = offset.metadata.size();
      if (command.transaction.has_value()) {
        bytes += pending_offset_bytes(command.group, topic.topic) + metadata;
      } else if (stored == nullptr) {
        bytes += 2 * kOffsetBytes + topic.topic.size() + metadata;
      } else {
        bytes += metadata - std::min(metadata, stored->metadata.size());
      }
    }
  }
  return bytes;
}

void Shard::each_size(absl::FunctionRef<void(std::string_view group, size_t bytes)> visit) const {
  for (const auto& [name, group] : coordination_->table.groups()) {
    visit(name, group_bytes(name) + size_of(*group));
  }
  for (const auto& [name, group] : coordination_->shares.groups()) {
    visit(name, group_bytes(name) + size_of(group));
  }
  coordination_->table.pending_offsets.each_of_all(
      [&](const std::string& group, const std::string& topic, int32_t, const StoredOffset& offset) {
        visit(group, pending_offset_bytes(group, topic) + offset.metadata.size());
      });
}

}  // namespace barnabas::group
