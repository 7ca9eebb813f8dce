// A broker's client quotas, and the meters of the clients that they apply to. Thread-safe.

#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <string_view>

#include "broker/quota/meter.h"
#include "common/metrics/histogram.h"
#include "common/mutex.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::quota {

using metadata::QuotaKind;

struct Client {
  std::string_view user;  // the principal without "User:"
  std::string_view id;
  std::string_view address;
};

struct ThrottleCounts {
  Count events;
  Count microseconds;
};

class Quotas {
 public:
  // Beyond this many meters, new clients under one default quota share a meter.
  static constexpr size_t kMaxMeters = 20'000;

  explicit Quotas(Duration burst) : burst_(burst) {}

  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  void replace(std::map<metadata::QuotaEntity, metadata::QuotaLimits> limits);

  // Grows with every change, and is 0 while the cluster has never had a quota.
  uint64_t version() const { return version_.load(std::memory_order_acquire); }

  // The meter of the most specific quota of this kind, in Kafka's order. nullptr: none applies.
  std::shared_ptr<Meter> meter(QuotaKind kind, const Client& client, Instant now);
  size_t meter_count() const;

  std::array<ThrottleCounts, metadata::kQuotaKeys.size()> throttled;  // by QuotaKind

 private:
  using MeterKey = std::pair<QuotaKind, metadata::QuotaEntity>;

  const Duration burst_;
  std::atomic<uint64_t> version_{0};
  mutable Mutex mutex_;
  std::map<metadata::QuotaEntity, metadata::QuotaLimits> limits_ GUARDED_BY(mutex_);
  std::map<MeterKey, std::shared_ptr<Meter>> meters_ GUARDED_BY(mutex_);
  Instant next_sweep_ GUARDED_BY(mutex_) = Instant::min();
};

}  // namespace barnabas::quota
