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
Growth growth_of(const Shard& /*shard*/, const Other& /*command*/) {
  return {};
}

Growth growth_of(const Shard& /*shard*/, const JoinCommand& command) {
  return {kMemberBytes + command.client_id.size() + command.protocol_type.size() +
              text_bytes(command.instance_id) + protocol_bytes(command.protocols),
          &command.user};
}

Growth growth_of(const Shard& /*shard*/, const SyncCommand& command) {
  size_t bytes = 0;
  for (const MemberAssignment& one : command.assignments) bytes += one.assignment.size();
  return {bytes, &command.user, ErrorCode::kCoordinatorNotAvailable};
}

Growth growth_of(const Shard& shard, const CommitOffsetsCommand& command) {
  return {shard.growth_by(command), &command.user, ErrorCode::kInvalidCommitOffsetSize};
}

// The heartbeat of any modern group.
template <class Heartbeat>
  requires requires(Heartbeat command) { command.rack; }
Growth growth_of(const Shard& /*shard*/, const Heartbeat& command) {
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

}  // namespace

MemoryCharge& GroupMemory::charge_of(const std::string& user) {
  return charges_.try_emplace(user, budget_.get(), MemoryUse::kCoordinators, user).first->second;
}

ErrorCode GroupMemory::admit(const Shard& shard, const Command& command, Instant now) {
  if (budget_ == nullptr || !shard.active()) return ErrorCode::kNone;
  const Growth growth = std::visit([&](const auto& one) { return growth_of(shard, one); }, command);
  if (growth.bytes == 0) return ErrorCode::kNone;
  const std::string_view group = group_of(command);
  const bool exists = shard.has_group(group);
  // Groups that exist must be able to rebalance after new ones are refused.
  const auto take = [&] {
    MemoryCharge& charge = charge_of(*growth.user);
    return charge.try_set(charge.bytes() + growth.bytes + (exists ? 0 : group_bytes(group)),
                          /*overdraws=*/exists);
  };
  bool is_taken = take();
  if (!is_taken && has_estimates_) {
    if (now - measured_at_ < kMeasureAtMostEvery) return ErrorCode::kCoordinatorNotAvailable;
    measure(shard, now);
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

void GroupMemory::measure(const Shard& shard, Instant now) {
  measured_at_ = now;
  has_estimates_ = false;
  if (budget_ == nullptr) return;
  std::map<std::string, size_t> by_user;
  decltype(owners_) living;
  shard.each_size([&](std::string_view group, size_t bytes) {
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

std::optional<Instant> GroupMemory::next_measurement() const {
  if (charges_.empty()) return std::nullopt;
  return measured_at_ + (has_estimates_ ? kMeasureAtMostEvery : kMeasureEvery);
}

void GroupMemory::clear() {
  owners_.clear();
  charges_.clear();
  has_estimates_ = false;
}

}  // namespace barnabas::group
