#include "metadata/settings/group_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/config/java_text.h"
#include "common/status.h"
#include "common/topic_names.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kMaxResetDuration = std::chrono::days(100 * 365);
constexpr const char* kStandbysKey = StreamsGroupSettings::standby_replicas_row.c_name();
constexpr const char* kMaxStandbysKey = StreamsGroupSettings::kMaxStandbyReplicas.c_name();

// "share.session.timeout.ms" has the bounds "group.share.min.session.timeout.ms" and "...max...".
std::string bound_key(std::string_view key, const char* side) {
  const size_t dot = key.find('.');
  return absl::StrCat("group.", std::string(key.substr(0, dot + 1)), side,
                      std::string(key.substr(dot)));
}

// Stored values have passed their checks.
class GroupValues {
 public:
  GroupValues(const ConfigMap& own, const ConfigMap& defaults) : own_(own), defaults_(defaults) {}

  std::string broker_text(const std::string& name) const {
    const auto found = defaults_.find(name);
    if (found != defaults_.end()) return found->second;
    const ConfigKey* key = find_broker_key(name);
    CHECK(key != nullptr) << name;
    return std::string(key->default_value);
  }
  int32_t broker_number(const std::string& name) const { return number_of(broker_text(name)); }

  std::string text(const std::string& name) const {
    if (const auto found = own_.find(name); found != own_.end()) return found->second;
    const ConfigKey* key = find_group_key(name);
    CHECK(key != nullptr) << name;
    return key->broker_key.empty() ? std::string(key->default_value)
                                   : broker_text(std::string(key->broker_key));
  }
  int32_t unclamped(const std::string& name) const { return number_of(text(name)); }
  int32_t number(const std::string& name) const {
    const auto range = own_.contains(name) ? bounds(name) : std::nullopt;
    if (!range.has_value()) return unclamped(name);
    return std::max(range->first, std::min(unclamped(name), range->second));
  }

  std::optional<std::pair<int32_t, int32_t>> bounds(std::string_view name) const {
    const std::string min = bound_key(name, "min");
    if (find_broker_key(min) == nullptr) return std::nullopt;
    return std::pair(broker_number(min), broker_number(bound_key(name, "max")));
  }

  template <class Settings>
  Settings read_rows() const {
    Settings settings;
    for (const auto& [key, field] : declared_settings(settings)) {
      if (field.has_value()) assign_setting(key, effective_text(key), *field);
    }
    return settings;
  }

  // Defaults and bounds can change after a group's values were checked.
  template <class Settings>
  Settings read_group() const {
    Settings settings = read_rows<Settings>();
    if (settings.heartbeat_interval >= settings.session_timeout) {
      settings.heartbeat_interval = settings.session_timeout / 2;
    }
    return settings;
  }

 private:
  std::string effective_text(const ConfigKey& key) const {
    const std::string name(key.name);
    if (is_for_all_groups(key)) return broker_text(name);
    return key.type == KeyType::kInt ? std::to_string(number(name)) : text(name);
  }

  static int32_t number_of(const std::string& text) {
    int32_t value = 0;
    static_cast<void>(absl::SimpleAtoi(text, &value));
    return value;
  }

  const ConfigMap& own_;
  const ConfigMap& defaults_;
};

absl::Status check_dead_letter_name(const std::string& topic, const std::string& prefix) {
  if (topic.empty()) return absl::OkStatus();
  const auto invalid = [&](const std::string& why) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid value '", topic, "' for '", kDeadLetterTopicKey, "': ", why, "."));
  };
  if (!is_topic_name(topic)) return invalid("it is not a legal topic name");
  if (topic.starts_with("__")) return invalid("names that start with __ are for internal topics");
  if (topic.starts_with(prefix)) return absl::OkStatus();
  return invalid(absl::StrCat("it must start with '", prefix, "' (", kDeadLetterPrefixKey, ")"));
}

}  // namespace

std::optional<ShareOffsetReset> parse_share_offset_reset(std::string_view text) {
  using Kind = ShareOffsetReset::Kind;
  constexpr std::string_view kByDuration = "by_duration:";
  if (text == "latest") return ShareOffsetReset{.kind = Kind::kLatest};
  if (text == "earliest") return ShareOffsetReset{.kind = Kind::kEarliest};
  // A stored duration has no sign and no decimal comma.
  if (!text.starts_with(kByDuration) || text.find_first_of("+-,") != text.npos) return std::nullopt;
  const auto duration = parse_iso_duration(text.substr(kByDuration.size()));
  if (!duration.ok()) return std::nullopt;
  return ShareOffsetReset{.kind = Kind::kByDuration,
                          .duration = std::min(*duration, kMaxResetDuration)};
}

ConsumerGroupSettings consumer_group_settings(const ConfigMap& own, const ConfigMap& defaults) {
  const GroupValues values(own, defaults);
  auto settings = values.read_group<ConsumerGroupSettings>();
  if (settings.assignors.empty()) settings.assignors = ConsumerGroupSettings().assignors;
  const std::string policy = values.broker_text(ConsumerGroupSettings::kMigrationPolicy.c_name());
  settings.may_upgrade = policy == "bidirectional" || policy == "upgrade";
  settings.may_downgrade = policy == "bidirectional" || policy == "downgrade";
  return settings;
}

ShareGroupSettings share_group_settings(const ConfigMap& own, const ConfigMap& defaults) {
  const GroupValues values(own, defaults);
  auto settings = values.read_group<ShareGroupSettings>();
  settings.auto_offset_reset =
      parse_share_offset_reset(values.text(ShareGroupSettings::kOffsetReset.c_name()))
          .value_or(ShareOffsetReset());
  settings.read_committed =
      values.text(ShareGroupSettings::kIsolationLevel.c_name()) == "read_committed";
  settings.orders_keys = values.text(ShareGroupSettings::kOrdering.c_name()) == "key";
  settings.retry = values.read_rows<RetryBackoff>();
  return settings;
}

StreamsGroupSettings streams_group_settings(const ConfigMap& own, const ConfigMap& defaults) {
  const GroupValues values(own, defaults);
  auto settings = values.read_group<StreamsGroupSettings>();
  settings.standby_replicas =
      std::min(settings.standby_replicas, values.broker_number(kMaxStandbysKey));
  return settings;
}

StreamsGroupSettings streams_group_settings(const Image& image, std::string_view group,
                                            BrokerId broker, const ConfigMap& file) {
  return streams_group_settings(configs_of(image.all_configs(), ResourceType::kGroup, group),
                                broker_defaults(image.all_configs(), broker, file));
}

ConsumerGroupSettings consumer_group_settings(const Image& image, std::string_view group,
                                              BrokerId broker, const ConfigMap& file) {
  return consumer_group_settings(configs_of(image.all_configs(), ResourceType::kGroup, group),
                                 broker_defaults(image.all_configs(), broker, file));
}

ShareGroupSettings share_group_settings(const Image& image, std::string_view group, BrokerId broker,
                                        const ConfigMap& file) {
  return share_group_settings(configs_of(image.all_configs(), ResourceType::kGroup, group),
                              broker_defaults(image.all_configs(), broker, file));
}

bool affects_group_settings(const Delta& delta) {
  return delta.whole || std::ranges::any_of(delta.configs, [](const auto& resource) {
           return resource.first == ResourceType::kGroup ||
                  resource.first == ResourceType::kBroker ||
                  resource.first == ResourceType::kBrokerFile;
         });
}

absl::Status check_dead_letter_topic(const Image& image, std::string_view topic) {
  const std::string name(topic);
  if (image.topic_by_name(name) == nullptr || name.starts_with("__")) {
    return absl::NotFoundError(absl::StrCat("dead letter topic ", name, " does not exist"));
  }
  const ConfigMap& own = configs_of(image.all_configs(), ResourceType::kTopic, name);
  const auto enabled = own.find(kDeadLetterEnableKey);
  if (enabled != own.end() && enabled->second == "true") return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("dead letter topic ", name, " does not have ", kDeadLetterEnableKey, "=true"));
}

absl::Status check_group_settings(const ConfigMap& before, const ConfigMap& after,
                                  const ConfigMap& defaults) {
  const GroupValues values(after, defaults);
  const auto is_new = [&](const std::string& key) {
    return after.contains(key) && (!before.contains(key) || before.at(key) != after.at(key));
  };
  for (const auto& [key, value] : after) {
    const auto range = is_new(key) ? values.bounds(key) : std::nullopt;
    if (!range.has_value()) continue;
    const int32_t number = values.unclamped(key);
    if (number >= range->first && number <= range->second) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "Invalid value '", value, "' for '", key, "': it must be between ", range->first, " (",
        bound_key(key, "min"), ") and ", range->second, " (", bound_key(key, "max"), ")."));
  }
  if (is_new(kStandbysKey) && values.number(kStandbysKey) > values.broker_number(kMaxStandbysKey)) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid value '", after.at(kStandbysKey), "' for '", kStandbysKey,
                     "': it must be at most ", values.broker_number(kMaxStandbysKey), " (",
                     kMaxStandbysKey, ")."));
  }
  for (const char* protocol : {"consumer", "share", "streams"}) {
    const std::string session = absl::StrCat(protocol, ".session.timeout.ms");
    const std::string heartbeat = absl::StrCat(protocol, ".heartbeat.interval.ms");
    if (!is_new(session) && !is_new(heartbeat)) continue;
    if (values.number(session) > values.number(heartbeat)) continue;
    return absl::InvalidArgumentError(absl::StrCat(session, " (", values.number(session),
                                                   ") must be greater than ", heartbeat, " (",
                                                   values.number(heartbeat), ")."));
  }
  if (is_new(kDeadLetterTopicKey)) {
    RETURN_IF_ERROR(check_dead_letter_name(after.at(kDeadLetterTopicKey),
                                           values.broker_text(kDeadLetterPrefixKey)));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::metadata
