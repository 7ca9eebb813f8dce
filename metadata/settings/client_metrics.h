// Subscriptions to client metrics (KIP-714). Each is a kClientMetrics config resource.

#pragma once

#include <absl/status/statusor.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace re2 {
class RE2;
}

namespace barnabas::metadata {

inline constexpr size_t kMaxClientMetricsSubscriptions = 100;
inline constexpr size_t kMaxClientMetricsNameBytes = 255;
inline constexpr size_t kMaxClientMetricsValueBytes = 8192;
inline constexpr int32_t kDefaultPushIntervalMs = 300'000;
inline constexpr char kClientMatchKey[] = "match";
inline constexpr char kAllMetrics[] = "*";

inline constexpr std::array<std::string_view, 6> kClientSelectors = {
    "client_instance_id",    "client_id",         "client_software_name", "client_software_version",
    "client_source_address", "client_source_port"};
// A client's value for each of kClientSelectors.
using ClientSelectors = std::array<std::string, kClientSelectors.size()>;
// A pattern for each of kClientSelectors; null: any value matches.
using ClientMatch = std::array<std::shared_ptr<const re2::RE2>, kClientSelectors.size()>;

// "SELECTOR=PATTERN,...". A pattern must match the whole value.
absl::StatusOr<ClientMatch> parse_client_match(std::string_view text);

struct ClientMetricsSubscription {
  std::vector<std::string> metrics;  // prefixes of names, or kAllMetrics
  int32_t interval_ms = kDefaultPushIntervalMs;
  ClientMatch match = {};

  bool matches(const ClientSelectors& client) const;
};

std::vector<ClientMetricsSubscription> client_metrics_subscriptions(const Image& image);

}  // namespace barnabas::metadata
