#include "broker/network/quota_gate.h"

#include <algorithm>

#include "kafka/messages/fetch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/share_fetch.h"

namespace barnabas::network {

quota::ClientThrottle* QuotaGate::throttle() {
  if (facts_.throttle == nullptr && quotas_.version() != 0 && !facts_.principal.node.has_value()) {
    facts_.throttle = std::make_shared<quota::ClientThrottle>(quotas_);
  }
  return facts_.throttle.get();
}

bool QuotaGate::admit() {
  quota::ClientThrottle* client = throttle();
  return client == nullptr || client->admit(facts_.peer.host, facts_.opened);
}

Duration QuotaGate::before_request(const api::Request& request) {
  using quota::ClientThrottle;
  ClientThrottle* client = throttle();
  if (client == nullptr) return Duration::zero();
  if (facts_.is_broker) client->exempt();
  const Instant now = request.received;
  client->identify(facts_.principal.name, request.client_id, now);
  Duration wait = std::clamp(client->debt(metadata::kRequestQuota, now) - ClientThrottle::kMaxLead,
                             Duration::zero(), ClientThrottle::kMaxShortThrottle);
  if (request.api_key == kafka::ProduceRequest::kApiKey) {
    wait = std::max(wait, client->debt(metadata::kProduceQuota, now) - ClientThrottle::kMaxLead);
    client->charge(metadata::kProduceQuota, static_cast<double>(request.frame.size()), now);
  }
  return wait;
}

void QuotaGate::refund(const api::Request& request) {
  if (facts_.throttle == nullptr || request.api_key != kafka::ProduceRequest::kApiKey) return;
  facts_.throttle->charge(metadata::kProduceQuota, -static_cast<double>(request.frame.size()),
                          facts_.loop->now());
}

int32_t QuotaGate::charge_response(int16_t api_key, size_t bytes) {
  if (facts_.throttle == nullptr) return 0;
  const Instant now = facts_.loop->now();
  if (api_key == kafka::FetchRequest::kApiKey || api_key == kafka::ShareFetchRequest::kApiKey) {
    facts_.throttle->charge(metadata::kFetchQuota, static_cast<double>(bytes), now);
  }
  return facts_.throttle->throttle_ms(now);
}

bool QuotaGate::is_throttled() {
  if (facts_.throttle == nullptr) return false;
  const Instant now = facts_.loop->now();
  const Instant until = facts_.throttle->muted_until();
  if (until <= now) return false;
  if (!timer_.pending()) timer_.after(until - now, [this] { unthrottled_(); });
  return true;
}

void QuotaGate::stop() { timer_.cancel(); }

}  // namespace barnabas::network
