#include "metadata/settings/client_metrics.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

constexpr int64_t kMaxMatchMemoryBytes = 64 << 10;  // of one compiled pattern

constexpr ConfigKey kClientMetricsKeys[] = {
    {"interval.ms", KeyType::kInt, "300000", "How often the matching clients push their metrics.",
     "", 100, 3'600'000},
    {kClientMatchKey, KeyType::kList, "",
     "SELECTOR=PATTERN pairs that a client must all match; empty: every client. The selectors are "
     "client_instance_id, client_id, client_software_name, client_software_version, "
     "client_source_address and client_source_port.",
     ""},
    {"metrics", KeyType::kList, "",
     "Prefixes of the names of the metrics that clients push; * is all of them.", ""},
};

}  // namespace

absl::Span<const ConfigKey> client_metrics_keys() { return kClientMetricsKeys; }

absl::StatusOr<ClientMatch> parse_client_match(std::string_view text) {
  ClientMatch match;
  const absl::string_view list(text.data(), text.size());
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const auto invalid = [&](const std::string& why) {
      return absl::InvalidArgumentError(
          absl::StrCat("Illegal client matching pattern '", item.substr(0, 200), "': ", why, "."));
    };
    const size_t equals = item.find('=');
    const std::string name(absl::StripAsciiWhitespace(item.substr(0, equals)));
    const auto* selector = std::ranges::find(kClientSelectors, name);
    if (equals == item.npos || selector == kClientSelectors.end()) {
      return invalid("write a selector and a pattern, as in client_id=orders-.*");
    }
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(kMaxMatchMemoryBytes);
    auto pattern = std::make_shared<const RE2>(
        std::string(absl::StripAsciiWhitespace(item.substr(equals + 1))), options);
    if (!pattern->ok()) return invalid(pattern->error());
    match[static_cast<size_t>(selector - kClientSelectors.begin())] = std::move(pattern);
  }
  return match;
}

bool ClientMetricsSubscription::matches(const ClientSelectors& client) const {
  for (size_t i = 0; i < match.size(); ++i) {
    if (match[i] != nullptr && !RE2::FullMatch(client[i], *match[i])) return false;
  }
  return true;
}

std::vector<ClientMetricsSubscription> client_metrics_subscriptions(const Image& image) {
  std::vector<ClientMetricsSubscription> all;
  for (const auto& [resource, stored] :
       resources_of(image.all_configs(), ResourceType::kClientMetrics)) {
    ConfigMap values = stored;
    const absl::StatusOr<ClientMatch> match = parse_client_match(values[kClientMatchKey]);
    if (!match.ok()) continue;  // the controller's RE2 accepted more than ours
    ClientMetricsSubscription& one = all.emplace_back();
    one.match = *match;
    one.metrics = absl::StrSplit(values["metrics"], ',', absl::SkipEmpty());
    if (!absl::SimpleAtoi(values["interval.ms"], &one.interval_ms)) {
      one.interval_ms = kDefaultPushIntervalMs;
    }
  }
  return all;
}

}  // namespace barnabas::metadata
