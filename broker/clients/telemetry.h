// Client telemetry (KIP-714): tells clients which metrics to push, and keeps each instance's latest
// push. Only clients that match a subscription take memory. Thread-safe.
//
// A subscription id is a hash of what the client must push, so every broker computes the same one
// and a client can move between brokers.

#pragma once

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/clients/identity.h"
#include "broker/clients/pushed_metrics.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/random.h"
#include "kafka/errors.h"
#include "metadata/settings/client_metrics.h"

namespace barnabas::clients {

// Beyond it, the user with the most instances loses its least recent one.
inline constexpr size_t kMaxTelemetryInstances = 5000;

struct TelemetrySender {
  Identity identity;
  uint16_t port = 0;
  Uuid instance;  // zero: the client asks for one
};

struct TelemetryTerms {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Uuid instance{};
  int32_t subscription_id = 0;
  int32_t interval_ms = metadata::kDefaultPushIntervalMs;
  std::vector<std::string> metrics = {};  // prefixes; empty: none
};

struct TelemetryPush {
  int32_t subscription_id = 0;
  bool terminating = false;
  int8_t compression = 0;
  std::string_view metrics;
};

// One instance's latest push.
struct TelemetryReport {
  Identity identity;
  Uuid instance;
  Instant at{};
  bool terminated = false;
  PushedMetrics metrics;
};

class Telemetry {
 public:
  // `max_bytes`: telemetry.max.bytes.
  Telemetry(size_t max_bytes, std::unique_ptr<Random> random,
            size_t max_instances = kMaxTelemetryInstances)
      : max_bytes_(max_bytes), max_instances_(max_instances), random_(std::move(random)) {}

  void set_subscriptions(std::vector<metadata::ClientMetricsSubscription> subscriptions);
  // 0: telemetry is off.
  size_t subscriptions() const { return subscription_count_; }
  size_t max_bytes() const { return max_bytes_; }

  TelemetryTerms subscribe(TelemetrySender sender, Instant now);
  // After an error, the instance's previous push stays.
  kafka::ErrorCode push(const TelemetrySender& sender, const TelemetryPush& push, Instant now);
  // Forgets the instances that have missed three pushes.
  void expire(Instant now);

  std::vector<std::shared_ptr<const TelemetryReport>> reports() const;
  struct Counts {
    uint64_t accepted = 0;  // pushes
    uint64_t refused = 0;
    uint64_t evicted = 0;  // instances
  };
  Counts counts() const;

 private:
  struct Instance {
    Uuid id;
    int32_t subscription_id = 0;  // to which the next three belong
    std::optional<Instant> subscribed = {};
    std::optional<Instant> pushed = {};
    bool must_subscribe = false;  // an error has told it to
    bool terminated = false;
    Instant expires{};
    std::shared_ptr<const TelemetryReport> report = {};
  };
  // An instance id means nothing to another user.
  struct OfUser {
    std::list<Instance> instances;  // the least recent first
    std::map<Uuid, std::list<Instance>::iterator> by_id;
  };

  TelemetryTerms terms_of(const TelemetrySender& sender) const REQUIRES(mutex_);
  Instance& touch(const TelemetrySender& sender, const TelemetryTerms& terms, Instant now)
      REQUIRES(mutex_);
  kafka::ErrorCode admit(const TelemetrySender& sender, const TelemetryPush& push, Instant now);
  kafka::ErrorCode keep(const TelemetrySender& sender, const TelemetryPush& push, Instant now);

  const size_t max_bytes_;
  const size_t max_instances_;
  std::atomic<size_t> subscription_count_ = 0;
  mutable Mutex mutex_;
  const std::unique_ptr<Random> random_ PT_GUARDED_BY(mutex_);
  std::vector<metadata::ClientMetricsSubscription> subscriptions_ GUARDED_BY(mutex_);
  std::map<std::string, OfUser> users_ GUARDED_BY(mutex_);
  size_t instances_ GUARDED_BY(mutex_) = 0;
  Counts counts_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::clients
