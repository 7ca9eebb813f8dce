// Kafka request metrics, both as histograms and as Kafka's quantile gauges.

#pragma once

#include <map>
#include <string>

#include "broker/api/request_metrics.h"
#include "common/clock.h"
#include "common/metrics/histogram.h"
#include "common/metrics/metrics.h"

namespace barnabas::broker {

class RequestCollector {
 public:
  void collect(const api::RequestMetrics& requests, Instant now, Exposition& into);

 private:
  struct OfApi {
    RecentHistogram total;
    RecentHistogram local;
    RecentHistogram remote;
  };
  void show(const std::string& name, const api::RequestMetrics::OfApi& counted, Instant now,
            Exposition& into);

  std::map<std::string, OfApi> apis_;
};

}  // namespace barnabas::broker
