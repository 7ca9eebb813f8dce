#include "broker/clients/telemetry.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kafka/records/compression.h"

namespace barnabas::clients {
namespace {

using kafka::ErrorCode;

constexpr Duration kShortestInstanceLife = std::chrono::minutes(1);

// FNV-1a.
int32_t subscription_id_of(const TelemetryTerms& terms) {
  uint32_t hash = 0x811c9dc5;
  const auto mix = [&](std::string_view text) {
    for (const char byte : text) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x01000193;
  };
  mix(terms.instance.view());
  mix(std::to_string(terms.interval_ms));
  for (const std::string& prefix : terms.metrics) mix("," + prefix);
  return static_cast<int32_t>(hash >> 1U);
}

// A request may come a little early, because the previous one may have been delayed.
bool is_too_early(const std::optional<Instant>& last, const TelemetryTerms& terms, Instant now) {
  return last.has_value() && now - *last < std::chrono::milliseconds(terms.interval_ms) / 2;
}

}  // namespace

void Telemetry::set_subscriptions(std::vector<metadata::ClientMetricsSubscription> subscriptions) {
  const MutexLock lock(mutex_);
  subscriptions_ = std::move(subscriptions);
  subscription_count_ = subscriptions_.size();
  if (!subscriptions_.empty()) return;
  users_.clear();
  instances_ = 0;
}

TelemetryTerms Telemetry::terms_of(const TelemetrySender& sender) const {
  const Identity& who = sender.identity;
  const metadata::ClientSelectors selectors = {
      sender.instance.text(), who.client_id, who.software,
      who.software_version,   who.host,      std::to_string(sender.port)};
  TelemetryTerms terms{.instance = sender.instance};
  std::set<std::string> metrics;
  for (const metadata::ClientMetricsSubscription& subscription : subscriptions_) {
    if (!subscription.matches(selectors)) continue;
    metrics.insert(subscription.metrics.begin(), subscription.metrics.end());
    terms.interval_ms = std::min(terms.interval_ms, subscription.interval_ms);
  }
  if (metrics.contains(metadata::kAllMetrics)) metrics = {metadata::kAllMetrics};
  terms.metrics.assign(metrics.begin(), metrics.end());
  terms.subscription_id = subscription_id_of(terms);
  return terms;
}

Telemetry::Instance& Telemetry::touch(const TelemetrySender& sender, const TelemetryTerms& terms,
                                      Instant now) {
  OfUser& user = users_[sender.identity.user];
  const auto [place, is_new] = user.by_id.try_emplace(sender.instance);
  if (is_new) {
    place->second = user.instances.insert(user.instances.end(), Instance{sender.instance});
    ++instances_;
  }
  Instance& instance = *place->second;
  user.instances.splice(user.instances.end(), user.instances, place->second);
  if (std::exchange(instance.subscription_id, terms.subscription_id) != terms.subscription_id) {
    instance.subscribed = instance.pushed = std::nullopt;
  }
  instance.expires = now + std::max<Duration>(kShortestInstanceLife,
                                              3 * std::chrono::milliseconds(terms.interval_ms));
  if (instances_ <= max_instances_) return instance;
  const auto largest = std::ranges::max_element(users_, {}, [&](const auto& entry) {
    return std::pair(entry.second.instances.size(), &entry.second != &user);
  });
  largest->second.by_id.erase(largest->second.instances.front().id);
  largest->second.instances.pop_front();
  if (largest->second.instances.empty()) users_.erase(largest);
  --instances_;
  ++counts_.evicted;
  return instance;
}

TelemetryTerms Telemetry::subscribe(TelemetrySender sender, Instant now) {
  const MutexLock lock(mutex_);
  if (sender.instance.is_none()) sender.instance = Uuid::make(*random_);
  TelemetryTerms terms = terms_of(sender);
  if (terms.metrics.empty()) return terms;
  Instance& instance = touch(sender, terms, now);
  if (!std::exchange(instance.must_subscribe, false) &&
      is_too_early(std::max(instance.subscribed, instance.pushed), terms, now)) {
    return {.error = ErrorCode::kThrottlingQuotaExceeded};
  }
  instance.subscribed = now;
  instance.pushed.reset();
  return terms;
}

ErrorCode Telemetry::admit(const TelemetrySender& sender, const TelemetryPush& push, Instant now) {
  if (sender.instance.is_none()) return ErrorCode::kInvalidRequest;
  const MutexLock lock(mutex_);
  const TelemetryTerms terms = terms_of(sender);
  if (terms.metrics.empty()) return ErrorCode::kUnknownSubscriptionId;
  Instance& instance = touch(sender, terms, now);
  if (instance.terminated) return ErrorCode::kInvalidRequest;
  if (!push.terminating && is_too_early(instance.pushed, terms, now)) {
    return ErrorCode::kThrottlingQuotaExceeded;
  }
  instance.pushed = now;
  instance.terminated = push.terminating;
  if (push.terminating) instance.expires = now + kShortestInstanceLife;
  const bool is_known = push.subscription_id == terms.subscription_id;
  instance.must_subscribe =
      !is_known || push.compression < 0 || push.compression >= kafka::kCodecCount;
  if (!instance.must_subscribe) return ErrorCode::kNone;
  return is_known ? ErrorCode::kUnsupportedCompressionType : ErrorCode::kUnknownSubscriptionId;
}

// Decodes without the lock.
ErrorCode Telemetry::keep(const TelemetrySender& sender, const TelemetryPush& push, Instant now) {
  if (push.metrics.size() > max_bytes_) return ErrorCode::kTelemetryTooLarge;
  if (push.metrics.empty()) return ErrorCode::kNone;
  const absl::StatusOr<std::string> otlp = kafka::decompress(
      static_cast<kafka::Codec>(push.compression), push.metrics, {.max_output = max_bytes_});
  if (absl::IsResourceExhausted(otlp.status())) return ErrorCode::kTelemetryTooLarge;
  if (!otlp.ok()) return ErrorCode::kInvalidRecord;
  absl::StatusOr<PushedMetrics> metrics = PushedMetrics::parse(*otlp);
  if (!metrics.ok()) return ErrorCode::kInvalidRecord;
  auto report = std::make_shared<const TelemetryReport>(TelemetryReport{
      sender.identity, sender.instance, now, push.terminating, *std::move(metrics)});
  const MutexLock lock(mutex_);
  const auto user = users_.find(sender.identity.user);
  if (user == users_.end()) return ErrorCode::kNone;
  const auto instance = user->second.by_id.find(sender.instance);
  if (instance != user->second.by_id.end()) instance->second->report = std::move(report);
  return ErrorCode::kNone;
}

ErrorCode Telemetry::push(const TelemetrySender& sender, const TelemetryPush& push, Instant now) {
  ErrorCode error = admit(sender, push, now);
  if (error == ErrorCode::kNone) error = keep(sender, push, now);
  const MutexLock lock(mutex_);
  ++(error == ErrorCode::kNone ? counts_.accepted : counts_.refused);
  return error;
}

void Telemetry::expire(Instant now) {
  const MutexLock lock(mutex_);
  for (auto entry = users_.begin(); entry != users_.end();) {
    OfUser& user = entry->second;
    instances_ -= user.instances.remove_if([&](const Instance& instance) {
      return instance.expires <= now && user.by_id.erase(instance.id) > 0;
    });
    entry = user.instances.empty() ? users_.erase(entry) : std::next(entry);
  }
}

std::vector<std::shared_ptr<const TelemetryReport>> Telemetry::reports() const {
  std::vector<std::shared_ptr<const TelemetryReport>> all;
  const MutexLock lock(mutex_);
  for (const auto& [name, user] : users_) {
    for (const Instance& instance : user.instances) {
      if (instance.report != nullptr) all.push_back(instance.report);
    }
  }
  return all;
}

Telemetry::Counts Telemetry::counts() const {
  const MutexLock lock(mutex_);
  return counts_;
}

}  // namespace barnabas::clients
