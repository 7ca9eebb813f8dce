#include "broker/quota/client_throttle.h"

#include <glog/logging.h>

#include "common/escape.h"
#include "common/log_limit.h"

namespace barnabas::quota {

bool ClientThrottle::admit(std::string_view address, Instant now) {
  const auto meter = quotas_.meter(metadata::kConnectionQuota, {"", "", address}, now);
  if (meter == nullptr) return true;
  const Duration wait = meter->charge(1, now);
  throttle(metadata::kConnectionQuota, std::min(wait, kMaxShortThrottle), now);
  if (wait <= kMaxShortThrottle) return true;
  meter->charge(-1, now);
  return false;
}

void ClientThrottle::identify(std::string_view principal, std::string_view client_id, Instant now) {
  const uint64_t version = quotas_.version();
  if (exempt_ || (version == version_ && client_id == client_id_ && principal == principal_)) {
    return;
  }
  version_ = version;
  principal_ = principal;
  client_id_ = client_id;
  const Client client{principal.substr(principal.find(':') + 1), client_id, ""};
  for (size_t kind = 0; kind < meters_.size(); ++kind) {
    meters_[kind] = quotas_.meter(static_cast<QuotaKind>(kind), client, now);
  }
}

void ClientThrottle::exempt() {
  exempt_ = true;
  meters_ = {};
}

void ClientThrottle::charge(QuotaKind kind, double amount, Instant now) {
  Meter* meter = meters_[kind].get();
  if (meter == nullptr) return;
  if (kind != metadata::kRequestQuota) return throttle(kind, meter->charge(amount, now), now);
  throttle(kind, std::min(meter->charge(amount * 100, now), kMaxShortThrottle), now);
}

bool ClientThrottle::charge_unless_exceeded(QuotaKind kind, double amount, Instant now) {
  Meter* meter = meters_[kind].get();
  if (meter == nullptr) return true;
  const Duration debt = meter->charge(0, now);
  if (debt == Duration::zero()) meter->charge(amount, now);
  throttle(kind, debt, now);
  return debt == Duration::zero();
}

Duration ClientThrottle::debt(QuotaKind kind, Instant now) const {
  Meter* meter = meters_[kind].get();
  return meter == nullptr ? Duration::zero() : meter->charge(0, now);
}

size_t ClientThrottle::max_fetch_bytes() const {
  const Meter* meter = meters_[metadata::kFetchQuota].get();
  if (meter == nullptr) return SIZE_MAX;
  return static_cast<size_t>(std::min<double>(meter->burst_units(), INT32_MAX));
}

int32_t ClientThrottle::throttle_ms(Instant now) const {
  if (muted_until_ <= now) return 0;
  return static_cast<int32_t>(
      std::chrono::ceil<std::chrono::milliseconds>(muted_until_ - now).count());
}

void ClientThrottle::throttle(QuotaKind kind, Duration wait, Instant now) {
  const Duration added = now + wait - std::max(muted_until_, now);
  if (added <= Duration::zero()) return;
  muted_until_ = now + wait;
  quotas_.throttled[kind].events.add(1);
  quotas_.throttled[kind].microseconds.add(
      std::chrono::duration_cast<std::chrono::microseconds>(added).count());
  static LogLimit limit(std::chrono::seconds(10));
  if (kind != metadata::kConnectionQuota && limit.admit(now).has_value()) {
    LOG(INFO) << "throttling " << escape_text(principal_) << " with client id '"
              << escape_text(client_id_) << "' for " << throttle_ms(now) << " ms: it exceeds its "
              << metadata::kQuotaKeys[kind];
  }
}

}  // namespace barnabas::quota
