#include "console/history/estimate.h"

#include <algorithm>
#include <optional>

namespace barnabas::console {

std::vector<Estimate> estimate_throughput(size_t partitions, OffsetsAt offsets_at, int64_t from_ms,
                                          int64_t to_ms) {
  if (partitions == 0) return {};
  const int64_t steps = std::min((to_ms - from_ms) / kMinEstimateStepMs,
                                 static_cast<int64_t>(kMaxEstimateLookups / partitions) - 1);
  if (steps < 2) return {};
  auto starts = offsets_at(client::kAtStart);
  if (!starts) return {};
  auto ends = offsets_at(client::kAtEnd);
  if (!ends) return {};
  const int64_t step_ms = (to_ms - from_ms) / steps;
  std::vector<Estimate> estimates;
  std::optional<double> later_before;
  for (int64_t step = steps; step >= 0; --step) {
    const int64_t time_ms = to_ms - step * step_ms;
    const auto found = offsets_at(time_ms);
    if (!found) return {};
    double later = 0;  // the records from this time on
    bool complete = true;
    for (const auto& [partition, first] : found.value()) {
      const client::OffsetAnswer& start = starts.value()[partition];
      const client::OffsetAnswer& end = ends.value()[partition];
      if (first.code != kafka::ErrorCode::kNone || start.code != kafka::ErrorCode::kNone ||
          end.code != kafka::ErrorCode::kNone)
        return {};
      if (first.offset < 0) continue;
      later += static_cast<double>(std::max<int64_t>(0, end.offset - first.offset));
      complete &= start.offset == 0 || first.offset > start.offset;
    }
    if (later_before.has_value()) {
      estimates.push_back(
          {time_ms, std::max(0.0, *later_before - later) * 1000 / static_cast<double>(step_ms)});
    }
    later_before = complete ? std::optional(later) : std::nullopt;
  }
  return estimates;
}

}  // namespace barnabas::console
