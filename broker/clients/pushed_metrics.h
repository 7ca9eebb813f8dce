// The metrics of one telemetry push, packed into a bounded string.
//
// A push is OpenTelemetry's MetricsData. Kafka's clients send gauges and sums, and other kinds of
// metric are skipped. The parser walks the encoded message, so its memory does not depend on it.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace barnabas::clients {

inline constexpr size_t kMaxPushedBytes = 10'000;   // kept of one push
inline constexpr size_t kMaxMetricTextBytes = 255;  // of a name, and of its attributes

struct MetricPoint {
  std::string_view name;
  std::string_view attributes;  // "node_id=1,topic=a"
  double value = 0;
  bool is_counter = false;
};

class PushedMetrics {
 public:
  // InvalidArgument if `otlp` is malformed. If the points do not all fit, those without attributes
  // go first, because they describe the whole client. A point whose value is not finite is left
  // out.
  static absl::StatusOr<PushedMetrics> parse(std::string_view otlp);

  // The texts are UTF-8, and valid during the call.
  void each(absl::FunctionRef<void(const MetricPoint&)> visit) const;
  int32_t dropped() const { return dropped_; }
  size_t bytes() const { return packed_.size(); }

 private:
  std::string packed_;
  int32_t dropped_ = 0;
};

}  // namespace barnabas::clients
