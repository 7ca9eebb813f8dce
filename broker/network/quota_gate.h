// Applies client quotas to one connection. While the cluster has never had a quota, a request costs
// one atomic load here.

#pragma once

#include "broker/api/request.h"
#include "broker/quota/client_throttle.h"
#include "common/timer.h"

namespace barnabas::network {

class QuotaGate {
 public:
  // `unthrottled` runs when a throttle time has ended.
  QuotaGate(quota::Quotas& quotas, const api::ConnectionFacts& facts, Task unthrottled)
      : quotas_(quotas), facts_(facts), unthrottled_(std::move(unthrottled)) {}
  QuotaGate(const QuotaGate&) = delete;
  QuotaGate& operator=(const QuotaGate&) = delete;

  // False: the new connection exceeds connection_creation_rate.
  bool admit();
  // Charges the request's bytes. Returns how long it must wait before it is handled.
  Duration before_request(const api::Request& request);
  // For a request that has waited and will not be handled.
  void refund(const api::Request& request);
  int32_t charge_response(int16_t api_key, size_t bytes);

  // Whether the connection must not be read now.
  bool is_throttled();
  void stop();

 private:
  quota::ClientThrottle* throttle();

  quota::Quotas& quotas_;
  const api::ConnectionFacts& facts_;
  Task unthrottled_;
  Timer timer_{*facts_.loop};
};

}  // namespace barnabas::network
