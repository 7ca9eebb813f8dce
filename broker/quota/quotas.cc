#include "broker/quota/quotas.h"

#include <optional>
#include <vector>

namespace barnabas::quota {
namespace {

using metadata::QuotaEntity;

constexpr Duration kSweepInterval = std::chrono::seconds(10);

// The entities whose quotas can apply to a client, the most specific first.
std::vector<QuotaEntity> candidates(QuotaKind kind, const Client& client) {
  const auto choices = [](const char* type, std::string_view name) {
    // One byte more than any entity has, so that a longer name matches none.
    const std::string kept(name.substr(0, metadata::kMaxQuotaNameBytes + 1));
    return std::vector{QuotaEntity{{type, kept}}, QuotaEntity{{type, std::nullopt}}, QuotaEntity{}};
  };
  if (kind == metadata::kConnectionQuota) return choices(metadata::kQuotaIp, client.address);
  std::vector<QuotaEntity> all;
  for (const QuotaEntity& user : choices(metadata::kQuotaUser, client.user)) {
    for (QuotaEntity& entity : choices(metadata::kQuotaClientId, client.id)) {
      entity.insert(user.begin(), user.end());
      all.push_back(std::move(entity));
    }
  }
  return all;
}

}  // namespace

void Quotas::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (delta.whole) return replace(metadata::client_quotas(image));
  for (const auto& [type, name] : delta.configs) {
    if (type != metadata::ResourceType::kClientQuota) continue;
    const QuotaEntity entity = metadata::quota_entity_named(name);
    const std::optional<metadata::QuotaLimits> limits = metadata::client_quota(image, name);
    const MutexLock lock(mutex_);
    if (limits.has_value()) {
      limits_[entity] = *limits;
    } else {
      limits_.erase(entity);
    }
    version_.fetch_add(1, std::memory_order_release);
  }
}

void Quotas::replace(std::map<QuotaEntity, metadata::QuotaLimits> limits) {
  const MutexLock lock(mutex_);
  if (limits == limits_) return;
  limits_.swap(limits);
  version_.fetch_add(1, std::memory_order_release);
}

std::shared_ptr<Meter> Quotas::meter(QuotaKind kind, const Client& client, Instant now) {
  const std::vector<QuotaEntity> entities = candidates(kind, client);
  const MutexLock lock(mutex_);
  if (now >= next_sweep_) {
    next_sweep_ = now + kSweepInterval;
    std::erase_if(meters_, [&](const auto& entry) {
      return entry.second.use_count() == 1 && entry.second->is_full(now);
    });
  }
  for (const QuotaEntity& entity : entities) {
    const auto found = limits_.find(entity);
    if (found == limits_.end() || !found->second[kind].has_value()) continue;
    // A default gives each user, client id or address an allowance of its own.
    MeterKey key{kind, entity};
    for (auto& [type, name] : key.second) name = entities.front().at(type);
    if (meters_.size() >= kMaxMeters && !meters_.contains(key)) key.second = entity;
    std::shared_ptr<Meter>& meter = meters_[key];
    const double rate = *found->second[kind];
    if (meter == nullptr || meter->rate() != rate) meter = std::make_shared<Meter>(rate, burst_);
    return meter;
  }
  return nullptr;
}

size_t Quotas::meter_count() const {
  const MutexLock lock(mutex_);
  return meters_.size();
}

}  // namespace barnabas::quota
