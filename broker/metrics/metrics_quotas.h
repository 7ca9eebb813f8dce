// How much each kind of client quota throttles.

#pragma once

#include "broker/quota/quotas.h"
#include "common/metrics/metrics.h"

namespace barnabas::broker {

inline void show_quotas(const quota::Quotas& quotas, Exposition& into) {
  for (size_t kind = 0; kind < metadata::kQuotaKeys.size(); ++kind) {
    const Labels labels{{"quota", std::string(metadata::kQuotaKeys[kind])}};
    const quota::ThrottleCounts& counts = quotas.throttled[kind];
    into.counter("barnabas_quota_throttles_total", "Times that a client quota muted a connection",
                 counts.events.value(), labels);
    into.counter("barnabas_quota_throttle_seconds_total",
                 "Time for which client quotas muted connections",
                 static_cast<double>(counts.microseconds.value()) / 1e6, labels);
  }
}

}  // namespace barnabas::broker
