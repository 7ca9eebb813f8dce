#include "metadata/settings/published_keys.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <string>

#include "metadata/default_layers.h"

namespace barnabas::metadata {
namespace {

// Empty if the broker has not published the key.
std::string published_value(const Image& image, BrokerId broker, const char* key) {
  const ConfigMap& file =
      configs_of(image.all_configs(), ResourceType::kBrokerFile, std::to_string(broker.value()));
  const auto found = file.find(key);
  return found == file.end() ? std::string() : found->second;
}

}  // namespace

bool is_published_key(std::string_view key) {
  return key == kDeleteTopicEnable ||
         std::ranges::any_of(kReplicationKeys, [&](const auto& of) { return key == of.key; });
}

std::optional<BrokerId> broker_that_forbids_deletion(const Image& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (published_value(image, id, kDeleteTopicEnable) == "false") return id;
  }
  return std::nullopt;
}

int32_t configured_replication_factor(const Image& image, const ReplicationKey& of) {
  int32_t highest = 0;
  for (const auto& [id, broker] : image.brokers()) {
    int32_t factor = 0;
    if (absl::SimpleAtoi(published_value(image, id, of.key), &factor)) {
      highest = std::max(highest, factor);
    }
  }
  return highest;
}

}  // namespace barnabas::metadata
