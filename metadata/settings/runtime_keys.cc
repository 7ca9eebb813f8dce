#include "metadata/settings/runtime_keys.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <vector>

#include "common/config/host_limits.h"
#include "common/config/listener_keys.h"
#include "metadata/default_layers.h"

namespace barnabas::metadata {
namespace {

constexpr std::string_view kNotNeededHere = "it tunes a part that only Apache Kafka has";
constexpr std::string_view kNoNodeTickets = "nodes log in to each other with PLAIN or SCRAM";
constexpr std::string_view kNoJava = "Barnabas loads no Java classes";

constexpr ConfigKey ignored(std::string_view name, KeyType type, std::string_view why,
                            int64_t min = INT64_MIN, int64_t max = INT64_MAX) {
  return {name, type, "", why, "", min, max, "", /*has_effect=*/false, KeyChange::kRuntime};
}

// Keys that only Apache Kafka has.
constexpr ConfigKey kIgnoredAtRuntime[] = {
    ignored("background.threads", KeyType::kInt, kNotNeededHere, 1),
    ignored("config.providers", KeyType::kList, "providers are resolved only in files"),
    ignored("follower.fetch.last.tiered.offset.enable", KeyType::kBool, kNotNeededHere),
    ignored("group.coordinator.cached.buffer.max.bytes", KeyType::kInt, kNotNeededHere, 1),
    ignored("log.cleaner.io.buffer.load.factor", KeyType::kDouble, kNotNeededHere, 0, 1),
    ignored("log.cleaner.io.buffer.size", KeyType::kInt, kNotNeededHere, 0),
    ignored("metric.reporters", KeyType::kList, kNoJava),
    ignored("num.recovery.threads.per.data.dir", KeyType::kInt, kNotNeededHere, 1),
    ignored("remote.fetch.max.wait.ms", KeyType::kInt, kNotNeededHere, 1),
    ignored("remote.list.offsets.request.timeout.ms", KeyType::kLong, kNotNeededHere, 1),
    ignored("remote.log.index.file.cache.total.size.bytes", KeyType::kLong, kNotNeededHere, 1),
    ignored("remote.log.manager.expiration.thread.pool.size", KeyType::kInt, kNotNeededHere, 1),
    ignored("remote.log.manager.fetch.max.bytes.per.second", KeyType::kLong,
            "NOT ENFORCED: limit consumers with barnabas quota set", 1),
    ignored("remote.log.manager.follower.thread.pool.size", KeyType::kInt, kNotNeededHere, 1),
    ignored("sasl.kerberos.kinit.cmd", KeyType::kString, kNoNodeTickets),
    ignored("sasl.kerberos.min.time.before.relogin", KeyType::kLong, kNoNodeTickets),
    ignored("sasl.kerberos.ticket.renew.jitter", KeyType::kDouble, kNoNodeTickets, 0, 1),
    ignored("sasl.kerberos.ticket.renew.window.factor", KeyType::kDouble, kNoNodeTickets, 0, 1),
    ignored("sasl.login.refresh.buffer.seconds", KeyType::kInt, kNoNodeTickets, 0),
    ignored("sasl.login.refresh.min.period.seconds", KeyType::kInt, kNoNodeTickets, 0),
    ignored("sasl.login.refresh.window.factor", KeyType::kDouble, kNoNodeTickets, 0, 1),
    ignored("sasl.login.refresh.window.jitter", KeyType::kDouble, kNoNodeTickets, 0, 1),
    ignored("share.coordinator.cached.buffer.max.bytes", KeyType::kInt, kNotNeededHere, 1),
    ignored("ssl.keymanager.algorithm", KeyType::kString, kNoJava),
    ignored("ssl.provider", KeyType::kString, kNoJava),
    ignored("ssl.secure.random.implementation", KeyType::kString, kNoJava),
    ignored("ssl.trustmanager.algorithm", KeyType::kString, kNoJava),
    ignored("transaction.partition.verification.enable", KeyType::kBool,
            "partitions are always verified"),
};

std::vector<ConfigKey> make_ignored_keys() {
  std::vector<ConfigKey> keys(std::begin(kIgnoredAtRuntime), std::end(kIgnoredAtRuntime));
  for (const ConfigKey& key : static_broker_keys()) {
    if (key.ignored_at_runtime.empty()) continue;
    keys.push_back(ignored(key.name, key.type, key.ignored_at_runtime, key.min));
  }
  return keys;
}

bool is_store_key(std::string_view base) {
  return base.starts_with("ssl.keystore.") || base.starts_with("ssl.truststore.") ||
         base == "ssl.key.password";
}

}  // namespace

const ConfigKey* find_runtime_key(std::string_view name) {
  const std::string_view base = without_listener_prefix(name);
  static const auto& ignored_keys = *new std::vector<ConfigKey>(make_ignored_keys());
  const auto found = std::ranges::find(ignored_keys, base, &ConfigKey::name);
  if (found != ignored_keys.end()) return &*found;
  const ConfigKey* const key = find_static_broker_key(base);
  if (key == nullptr) return nullptr;
  if (base != name) return is_store_key(base) ? key : nullptr;
  return key->change == KeyChange::kRuntime ? key : nullptr;
}

absl::Status check_runtime_value(std::string_view name, std::string_view value) {
  constexpr size_t kMaxNameBytes = 512;
  if (name.size() > kMaxNameBytes || value.size() > kMaxRuntimeValueBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        "A key has at most ", kMaxNameBytes, " bytes, and its value ", kMaxRuntimeValueBytes, "."));
  }
  if (name != kHostLimitsKey) return absl::OkStatus();
  const auto limits = parse_host_limits(value);
  if (limits.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("Invalid value for '", kHostLimitsKey, "': ", limits.status().message(), "."));
}

std::string why_not_at_runtime(std::string_view name) {
  constexpr size_t kShownBytes = 200;
  const std::string_view base = without_listener_prefix(name);
  const std::string shown(name.substr(0, kShownBytes));
  if (base == name && is_store_key(base)) {
    return absl::StrCat("'", shown, "' needs its listener's prefix, as in listener.name.internal.",
                        shown, ", and is set for one broker.");
  }
  if (base == "max.connection.creation.rate" || (base != name && base == "max.connections")) {
    return absl::StrCat("'", shown,
                        "' would not be enforced. Set max.connections, max.connections.per.ip or "
                        "the quota connection_creation_rate.");
  }
  if (base == name && base != "principal.builder.class" && !base.starts_with("ssl.")) return "";
  if (find_static_broker_key(name) != nullptr) return "";
  return absl::StrCat("'", shown,
                      "' cannot be changed on a running broker. Of a listener's settings, only its "
                      "key store and trust store can.");
}

bool is_public_key(std::string_view name) {
  for (const auto find : {find_topic_key, find_group_key, find_broker_key, find_static_broker_key,
                          find_runtime_key, find_client_metrics_key}) {
    if (const ConfigKey* const key = find(name)) return key->type != KeyType::kPassword;
  }
  return false;
}

ConfigMap runtime_values(const Image& image, BrokerId broker) {
  ConfigMap values;
  for (const std::string& resource : {std::to_string(broker.value()), std::string()}) {
    for (const auto& entry : configs_of(image.all_configs(), ResourceType::kBroker, resource)) {
      if (find_runtime_key(entry.first) != nullptr) values.insert(entry);
    }
  }
  return values;
}

}  // namespace barnabas::metadata
