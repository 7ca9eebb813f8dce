#include "metadata/key_levels.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/discarded_offsets.h"
#include "metadata/feature_levels.h"
#include "metadata/group_settings.h"
#include "metadata/move_settings.h"
#include "metadata/runtime_keys.h"
#include "metadata/sickness.h"
#include "metadata/topic_settings.h"

namespace barnabas::metadata {
namespace {

// Each covers its broker-level synonym too, which only adds a prefix.
constexpr std::string_view kKafka44Keys[] = {"max.decompressed.message.bytes",
                                             "remote.copy.lag.bytes",
                                             "remote.copy.lag.ms",
                                             "streams.acceptable.recovery.lag",
                                             "streams.assignor.name",
                                             "streams.assignor.offload.enable",
                                             "streams.assignors",
                                             "streams.num.warmup.replicas",
                                             "streams.rack.aware.assignment.tags",
                                             "streams.task.offset.interval.ms"};

Level level_of_key(std::string_view key) {
  if (key.starts_with("confluent.") || key.starts_with("schema.")) return Level::kSchemaRegistry;
  if (key == TopicSettings::deletion_protection_row.name) return Level::kDeletionGuards;
  if (key == DemotionSettings::enabled_row.name) return Level::kDemotions;
  if (key == ShareGroupSettings::kOrdering.name ||
      key == ShareGroupSettings::delivery_delay_row.name) {
    return Level::kOrderedShares;
  }
  const bool is_new =
      std::ranges::any_of(kKafka44Keys, [&](std::string_view name) { return key.ends_with(name); });
  return is_new ? Level::kKafka44Settings : Level::kInitial;
}

}  // namespace

bool is_described(const Image& image, std::string_view key) {
  const Level level = level_of_key(key);
  return level < Level::kKafka44Settings || is_finalized(image, level);
}

absl::Status check_key_level(const Image& image, std::string_view key) {
  if (const Level level = level_of_key(key);
      level != Level::kInitial && !is_finalized(image, level)) {
    return absl::FailedPreconditionError(absl::StrCat(std::string(key), " needs metadata.version ",
                                                      static_cast<int32_t>(level),
                                                      "; run 'barnabas upgrade finalize' first."));
  }
  RETURN_IF_ERROR(check_discard_allowed(image, key));
  RETURN_IF_ERROR(check_move_key_allowed(image, key));
  RETURN_IF_ERROR(check_group_feature_key_allowed(image, key));
  return check_runtime_key_allowed(image, key);
}

bool is_inherited(const Image& image, const ConfigKey& key, const std::string& value) {
  if (key.change == KeyChange::kRuntime || find_static_broker_key(key.name) != nullptr) {
    return false;  // the controllers do not know these lines of the brokers' files
  }
  const ConfigResources& all = image.all_configs();
  const std::string name(key.broker_key.empty() ? key.name : key.broker_key);
  const auto has_value = [&](const ConfigMap& defaults) {
    const auto found = defaults.find(name);
    return value == (found == defaults.end() ? key.default_value : found->second);
  };
  if (image.brokers().empty()) return has_value(cluster_defaults(all));
  return std::ranges::all_of(image.brokers(), [&](const auto& broker) {
    const std::string id = std::to_string(broker.first.value());
    return has_value(
        broker_defaults(all, broker.first, configs_of(all, ResourceType::kBrokerFile, id)));
  });
}

}  // namespace barnabas::metadata
