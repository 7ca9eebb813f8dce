#include "broker/group/group_memory.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/group/state/group_sizes.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

struct Growth {
  size_t bytes = 0;
  const std::string* user = nullptr;
  ErrorCode refusal = ErrorCode::kGroupMaxSizeReached;
};

template <class Other>
Growth growth_of(GroupTable& /*table*/, const Other& /*command*/) {
  return {};
}

Growth growth_of(GroupTable& /*table*/, const JoinCommand& command) {
  return {kMemberBytes + command.client_id.size() + command.protocol_type.size() +
              text_bytes(command.instance_id) + protocol_bytes(command.protocols),
          &command.user};
}

Growth growth_of(GroupTable& /*table*/, const SyncCommand& command) {
  size_t bytes = 0;
  for (const MemberAssignment& one : command.assignments) bytes += one.assignment.size();
  return {bytes, &command.user, ErrorCode::kCoordinatorNotAvailable};
}

Growth growth_of(GroupTable& table, const CommitOffsetsCommand& command) {
  const Group* group = table.lookup(command.group);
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
  return {bytes, &command.user, ErrorCode::kInvalidCommitOffsetSize};
}

Growth growth_of(GroupTable& /*table*/, const StreamsHeartbeatCommand& command) {
  if (command.member_epoch < kJoinEpoch) return {};
  size_t bytes = command.detail_bytes();
  for (const auto* offsets : {&command.offsets, &command.end_offsets}) {
    if (offsets->has_value()) bytes += offset_bytes_of(**offsets);
  }
  if (command.topology.has_value()) {
    bytes += kMemberBytes + command.member_id.size() + command.client_id.size() +
             command.topology->bytes();
  }
  return {bytes, &command.user};
}

// The heartbeat of a consumer or share group.
template <class Heartbeat>
  requires requires(Heartbeat command) { command.rack, command.topics; }
Growth growth_of(GroupTable& /*table*/, const Heartbeat& command) {
  if (command.member_epoch < kJoinEpoch) return {};
  size_t bytes = text_bytes(command.rack);
  if (command.member_epoch == kJoinEpoch) {
    bytes += kMemberBytes + command.member_id.size() + command.client_id.size();
  }
  if (command.topics.has_value()) bytes += name_bytes(*command.topics);
  if constexpr (requires { command.instance_id; }) bytes += text_bytes(command.instance_id);
  if constexpr (requires { command.regex; }) bytes += text_bytes(command.regex);
  return {bytes, &command.user};
}

// A group may be visited several times.
void each_size(const GroupTable& table, GroupKind::VisitSize visit) {
  for (const auto& [name, group] : table.groups()) {
    visit(name, group_bytes(name) + group->bytes());
  }
  for (const auto& kind : table.kinds) kind->each_size(visit);
  table.pending_offsets.each_of_all(
      [&](const std::string& group, const std::string& topic, int32_t, const StoredOffset& offset) {
        visit(group, pending_offset_bytes(group, topic) + offset.metadata.size());
      });
}

}  // namespace

MemoryCharge& GroupMemory::charge_of(const std::string& user) {
  return charges_.try_emplace(user, budget_.get(), MemoryUse::kCoordinators, user).first->second;
}

ErrorCode GroupMemory::admit(const Command& command, Instant now) {
  if (budget_ == nullptr) return ErrorCode::kNone;
  const Growth growth =
      std::visit([&](const auto& one) { return growth_of(table_, one); }, command);
  if (growth.bytes == 0) return ErrorCode::kNone;
  const std::string_view group = group_of(command);
  const bool exists = table_.lookup(group) != nullptr || table_.kind_of(group) != nullptr;
  // Groups that exist must be able to rebalance after new ones are refused.
  const auto take = [&] {
    MemoryCharge& charge = charge_of(*growth.user);
    return charge.try_set(charge.bytes() + growth.bytes + (exists ? 0 : group_bytes(group)),
                          /*overdraws=*/exists);
  };
  bool is_taken = take();
  if (!is_taken && has_estimates_) {
    if (now - measured_at_ < kMeasureAtMostEvery) return ErrorCode::kCoordinatorNotAvailable;
    measure(now);
    is_taken = take();
  }
  if (!is_taken) {
    charge_of(*growth.user).count_refusal();
    return growth.refusal;
  }
  has_estimates_ = true;
  owners_.insert_or_assign(std::string(group), *growth.user);
  return ErrorCode::kNone;
}

void GroupMemory::measure(Instant now) {
  measured_at_ = now;
  has_estimates_ = false;
  if (budget_ == nullptr) return;
  std::map<std::string, size_t> by_user;
  decltype(owners_) living;
  each_size(table_, [&](std::string_view group, size_t bytes) {
    if (const auto owner = owners_.find(group); owner != owners_.end()) {
      living.insert(owners_.extract(owner));
    }
    const auto owner = living.find(group);
    by_user[owner == living.end() ? "" : owner->second] += bytes;
  });
  owners_ = std::move(living);
  std::erase_if(charges_, [&](const auto& charge) { return !by_user.contains(charge.first); });
  for (const auto& [user, bytes] : by_user) charge_of(user).set(bytes);
}

Instant GroupMemory::next_measurement() const {
  if (charges_.empty()) return Instant::max();
  return measured_at_ + (has_estimates_ ? kMeasureAtMostEvery : kMeasureEvery);
}

void GroupMemory::clear() {
  owners_.clear();
  charges_.clear();
  has_estimates_ = false;
}

}  // namespace barnabas::group
