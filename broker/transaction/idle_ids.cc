#include "broker/transaction/idle_ids.h"

#include <glog/logging.h>

namespace barnabas::transaction {
namespace {

size_t bytes_of_id(std::string_view id) { return 384 + id.size(); }

}  // namespace

void IdleIds::add(Place& place, std::string_view id, const std::string& user) {
  CHECK(place.owner == nullptr);
  auto found = owners_.find(user);
  if (found == owners_.end()) {
    found = owners_.emplace(user, Owner{{budget_.get(), MemoryUse::kCoordinators, user}}).first;
  }
  place.owner = &*found;
  Owner& owner = found->second;
  ++owner.ids;
  owner.charge.set(owner.charge.bytes() + bytes_of_id(id));
}

void IdleIds::remove(Place& place, std::string_view id) {
  set_idle_since(place, id, std::nullopt);
  auto& [user, owner] = *std::exchange(place.owner, nullptr);
  owner.charge.set(owner.charge.bytes() - bytes_of_id(id));
  if (--owner.ids == 0) owners_.erase(owners_.find(user));
}

void IdleIds::set_idle_since(Place& place, std::string_view id, std::optional<int64_t> wall_ms) {
  if (place.idle_since == wall_ms) return;
  auto& idle = place.owner->second.idle;
  if (place.idle_since.has_value()) CHECK_EQ(idle.erase({*place.idle_since, id}), 1U);
  place.idle_since = wall_ms;
  if (wall_ms.has_value()) idle.emplace(*wall_ms, id);
}

bool IdleIds::has_memory(const std::string& user, std::string_view id) {
  return MemoryCharge(budget_.get(), MemoryUse::kCoordinators, user).try_set(bytes_of_id(id));
}

void IdleIds::count_refusal(const std::string& user) const {
  MemoryCharge(budget_.get(), MemoryUse::kCoordinators, user).count_refusal();
}

std::optional<std::string_view> IdleIds::longest_idle_of(const std::string& user) const {
  const auto found = owners_.find(user);
  if (found == owners_.end() || found->second.idle.empty()) return std::nullopt;
  return found->second.idle.begin()->second;
}

std::optional<std::string_view> IdleIds::longest_idle_of_heaviest() const {
  const Owner* heaviest = nullptr;
  for (const auto& [user, owner] : owners_) {
    if (!owner.idle.empty() && (heaviest == nullptr || owner.ids > heaviest->ids))
      heaviest = &owner;
  }
  if (heaviest == nullptr) return std::nullopt;
  return heaviest->idle.begin()->second;
}

}  // namespace barnabas::transaction
