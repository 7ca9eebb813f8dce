#include "broker/network/quota_gate.h"

#include <utility>

#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/durable_report.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/write_txn_markers.h"

namespace barnabas::network {
namespace {

// The Fetch handler exempts a follower's connection, once it has identified the follower.
bool is_between_brokers(const api::Request& request) {
  const auto key = static_cast<kafka::ApiKey>(request.api_key);
  return (key >= kafka::ApiKey::kInitializeShareGroupState &&
          key <= kafka::ApiKey::kReadShareGroupStateSummary) ||
         request.api_key == kafka::DurableReportRequest::kApiKey ||
         request.api_key == kafka::WriteTxnMarkersRequest::kApiKey ||
         (request.api_key == kafka::AddPartitionsToTxnRequest::kApiKey && request.version >= 4);
}

}  // namespace

quota::ClientThrottle* QuotaGate::throttle() {
  if (facts_.throttle == nullptr && quotas_ != nullptr && quotas_->version() != 0 &&
      !facts_.principal.node.has_value()) {
    facts_.throttle = std::make_shared<quota::ClientThrottle>(*quotas_);
  }
  return facts_.throttle.get();
}

bool QuotaGate::admit() {
  quota::ClientThrottle* client = throttle();
  return client == nullptr || client->admit(facts_.peer.host, facts_.opened);
}

void QuotaGate::before_request(const api::Request& request) {
  quota::ClientThrottle* client = throttle();
  charging_ = client != nullptr && !is_between_brokers(request);
  if (!charging_) return;
  client->identify(facts_.principal.name, request.client_id, request.received);
  if (request.api_key == kafka::ProduceRequest::kApiKey) {
    client->charge(metadata::kProduceQuota, static_cast<double>(request.frame.size()),
                   request.received);
  }
}

void QuotaGate::after_request(Instant received) {
  if (!std::exchange(charging_, false)) return;
  const Instant now = facts_.loop->now();
  facts_.throttle->charge(metadata::kRequestQuota,
                          std::chrono::duration<double>(now - received).count(), now);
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
  if (timer_ == 0) {
    timer_ = facts_.loop->after(until - now, [this] {
      timer_ = 0;
      unthrottled_();
    });
  }
  return true;
}

void QuotaGate::stop() {
  if (timer_ != 0) facts_.loop->cancel(std::exchange(timer_, 0));
}

}  // namespace barnabas::network
