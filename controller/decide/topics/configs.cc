#include "controller/decide/topics/configs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>

#include "common/config/host_limits.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/group_configs.h"
#include "controller/decide/topics/tiers.h"
#include "controller/decide/topics/topic_name.h"
#include "metadata/default_layers.h"
#include "metadata/mirrors.h"
#include "metadata/rules/advertised.h"
#include "metadata/settings/client_metrics.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/dead_letter_settings.h"
#include "metadata/settings/discarded_offsets.h"
#include "metadata/settings/group_settings.h"
#include "metadata/settings/inherited_values.h"
#include "metadata/settings/published_keys.h"
#include "metadata/settings/runtime_keys.h"
#include "metadata/settings/schema_settings.h"
#include "metadata/settings/tier_settings.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {

using metadata::ConfigMap;
using metadata::Image;
using metadata::ResourceType;
using metadata::TopicSettings;

namespace {

using Resource = std::pair<ResourceType, std::string>;

const ConfigMap& current(const Image& image, const Resource& resource) {
  return metadata::configs_of(image.all_configs(), resource.first, resource.second);
}

bool is_one_broker(const Resource& resource) {
  return resource.first == ResourceType::kBroker && !resource.second.empty();
}

// The broker has checked the value of such a key, and readers ignore a malformed one.
bool is_published(const Resource& resource, const std::string& key) {
  return resource.first == ResourceType::kBrokerFile && metadata::is_published_key(key);
}

const ConfigKey* find_key(const Resource& resource, const std::string& key) {
  if (resource.first == ResourceType::kTopic) return metadata::find_topic_key(key);
  if (resource.first == ResourceType::kGroup) return metadata::find_group_key(key);
  if (resource.first == ResourceType::kClientMetrics) return metadata::find_client_metrics_key(key);
  if (is_published(resource, key)) return metadata::find_static_broker_key(key);
  if (const ConfigKey* known = metadata::find_broker_key(key)) return known;
  if (const ConfigKey* runtime = metadata::find_runtime_key(key)) return runtime;
  const ConfigKey* of_file = metadata::find_static_broker_key(key);
  const bool can_be = of_file != nullptr && of_file->change == KeyChange::kBroker;
  return can_be && is_one_broker(resource) ? of_file : nullptr;
}

Failure check(const Resource& resource, const std::string& key, const std::string& value) {
  if (is_published(resource, key)) return {};
  if (resource.first == ResourceType::kClientMetrics) {
    const absl::Status status = metadata::check_client_metrics_config(key, value);
    if (status.ok()) return {};
    // As in Kafka.
    return {
        key == metadata::kClientMatchKey ? ErrorCode::kInvalidConfig : ErrorCode::kInvalidRequest,
        std::string(status.message())};
  }
  const absl::Status status =
      resource.first == ResourceType::kTopic   ? metadata::check_topic_config(key, value)
      : resource.first == ResourceType::kGroup ? metadata::check_group_config(key, value)
      : !is_one_broker(resource)               ? metadata::check_broker_config(key, value)
                                               : metadata::check_one_broker_config(key, value);
  if (status.ok()) return {};
  // A known key that is not allowed here gets a different error code than an unknown key.
  return {
      absl::IsFailedPrecondition(status) ? ErrorCode::kInvalidRequest : ErrorCode::kInvalidConfig,
      std::string(status.message())};
}

// Checks advertised listeners against the broker's registered listeners, and rewrites `value` in
// the normalized form that all brokers read.
Failure normalize_advertised(const Image& image, const std::string& broker, std::string& value) {
  int32_t id = -1;
  static_cast<void>(absl::SimpleAtoi(broker, &id));
  const auto text = metadata::checked_advertised(value, *image.broker(BrokerId{id}));
  if (!text.ok()) return {ErrorCode::kInvalidConfig, std::string(text.status().message())};
  value = *text;
  return {};
}

Failure check_broker_name(const Image& image, const std::string& name) {
  int32_t id = -1;
  if (name.empty()) return {};  // the cluster-wide default
  if (!absl::SimpleAtoi(name, &id) || id < 0 || std::to_string(id) != name) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("A broker is named by its number, not by '", name.substr(0, 80), "'.")};
  }
  if (image.broker(BrokerId{id}) != nullptr) return {};
  return unknown_broker(id);
}

Failure check_subscription_name(const std::string& name) {
  if (!name.empty() && name.size() <= metadata::kMaxClientMetricsNameBytes) return {};
  return {ErrorCode::kInvalidRequest,
          absl::StrCat("The name of a subscription has 1 to ", metadata::kMaxClientMetricsNameBytes,
                       " bytes.")};
}

// `count` includes the subscriptions that the request has added so far.
Failure admit_subscription(const ConfigMap& before, const ConfigMap& after, size_t& count) {
  if (!before.empty() || after.empty() || ++count <= metadata::kMaxClientMetricsSubscriptions) {
    return {};
  }
  return {ErrorCode::kPolicyViolation,
          absl::StrCat("A cluster has at most ", metadata::kMaxClientMetricsSubscriptions,
                       " subscriptions to client metrics.")};
}

Failure check_runtime_values(const ConfigMap& values) {
  const auto prefixed = std::ranges::count_if(
      values, [](const auto& entry) { return entry.first.starts_with("listener.name."); });
  if (std::cmp_greater(prefixed, metadata::kMaxListenerKeys)) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("At most ", metadata::kMaxListenerKeys, " keys can name a listener.")};
  }
  const auto per_ip = values.find("max.connections.per.ip");
  const auto hosts = values.find(kHostLimitsKey);
  int32_t limit = 1;
  if (per_ip == values.end() || !absl::SimpleAtoi(per_ip->second, &limit) || limit > 0 ||
      (hosts != values.end() && !hosts->second.empty())) {
    return {};
  }
  return {ErrorCode::kInvalidConfig,
          absl::StrCat("With max.connections.per.ip=0 no client could connect. List the allowed "
                       "hosts in ",
                       kHostLimitsKey, ".")};
}

Failure check_resource(const Image& image, const proto::ConfigResource& asked) {
  if (asked.type() == static_cast<int32_t>(ResourceType::kTopic)) {
    if (image.topic_by_name(asked.name()) != nullptr) return {};
    return unknown_topic(asked.name());
  }
  if (asked.type() == static_cast<int32_t>(ResourceType::kBroker)) {
    return check_broker_name(image, asked.name());
  }
  if (asked.type() == proto::RESOURCE_GROUP) return check_group_resource(asked.name());
  if (asked.type() == proto::RESOURCE_CLIENT_METRICS) {
    return check_subscription_name(asked.name());
  }
  if (asked.type() == static_cast<int32_t>(ResourceType::kBrokerFile) && !asked.name().empty()) {
    return check_broker_name(image, asked.name());
  }
  return {ErrorCode::kInvalidRequest, absl::StrCat("Unknown resource type ", asked.type(), ".")};
}

std::vector<std::string> list_of(const ConfigKey& key, const std::string& value) {
  return absl::StrSplit(metadata::normalized_value(key, value), ',', absl::SkipEmpty());
}

// Applies an APPEND or SUBTRACT to a list setting. An unset list starts from its default.
Failure change_list(const ConfigKey& key, const proto::ConfigChange& change, ConfigMap& values) {
  if (key.type != KeyType::kList) {
    return {ErrorCode::kInvalidConfig,
            absl::StrCat("'", change.key(),
                         "' is not a list: nothing can be appended to it or subtracted from it.")};
  }
  const auto found = values.find(change.key());
  // The value in the broker's file is unknown here, so such a list starts empty.
  const bool of_file = metadata::find_static_broker_key(key.name) != nullptr;
  const std::string initial(of_file ? std::string_view() : key.default_value);
  std::vector<std::string> list = list_of(key, found == values.end() ? initial : found->second);
  for (const std::string& part : list_of(key, change.value())) {
    const auto at = std::find(list.begin(), list.end(), part);
    const bool append = change.operation() == proto::ConfigChange::APPEND;
    if (append && at == list.end()) list.push_back(part);
    if (!append && at != list.end()) list.erase(at);
  }
  values[change.key()] = absl::StrJoin(list, ",");
  return {};
}

// Whether the key is described for this resource, but only the cluster or a mirror may change it.
bool is_set_elsewhere(const Image& image, const Resource& resource, const ConfigKey& key) {
  if (is_one_broker(resource)) {
    return key.change == KeyChange::kCluster;
  }
  const metadata::TopicImage* topic =
      resource.first == ResourceType::kTopic ? image.topic_by_name(resource.second) : nullptr;
  return topic != nullptr && topic->is_mirrored() && metadata::is_mirrored_key(key.name);
}

Failure apply(const Image& image, const proto::ConfigResource& asked, bool replace, bool by_mirror,
              ConfigMap& values) {
  const Resource resource{static_cast<ResourceType>(asked.type()), asked.name()};
  if (replace) values.clear();
  std::set<std::string> seen;
  for (const proto::ConfigChange& change : asked.changes()) {
    if (!seen.insert(change.key()).second) {
      return {ErrorCode::kInvalidRequest,
              absl::StrCat("Key '", change.key(), "' is changed twice in one request.")};
    }
    if (!proto::ConfigChange::Operation_IsValid(change.operation())) {
      return {ErrorCode::kInvalidRequest,
              absl::StrCat("Key '", change.key(), "' has an unknown operation.")};
    }
    const ConfigKey* key = find_key(resource, change.key());
    if (key == nullptr) return check(resource, change.key(), change.value());
    if (change.operation() == proto::ConfigChange::DELETE) {
      values.erase(change.key());
      continue;
    }
    if (change.operation() == proto::ConfigChange::SET) {
      values[change.key()] = metadata::normalized_value(*key, change.value());
    } else if (Failure failure = change_list(*key, change, values); failure.failed()) {
      return failure;
    }
    std::string& value = values[change.key()];
    if (!by_mirror && is_set_elsewhere(image, resource, *key) &&
        !current(image, resource).contains(change.key()) &&
        metadata::is_inherited(image, *key, value)) {
      values.erase(change.key());
      continue;
    }
    Failure failure = check(resource, change.key(), value);
    if (!failure.failed() && change.key() == metadata::kAdvertisedListeners) {
      failure = normalize_advertised(image, resource.second, value);
    }
    if (failure.failed()) return failure;
  }
  return check_runtime_values(values);
}

ConfigMap defaults_after(const Image& image, const std::map<Resource, ConfigMap>& changed) {
  metadata::ConfigResources all = image.all_configs();
  for (const auto& [resource, values] : changed) {
    if (resource.first != ResourceType::kTopic) all[resource] = values;
  }
  return metadata::cluster_defaults(all);
}

// Checks each dead letter topic as if it had set what it would inherit from `defaults`.
absl::Status check_inherited_by_dead_letters(const Image& image, const ConfigMap& defaults) {
  for (const auto& [name, id] : image.topics_by_name()) {
    const Resource topic{ResourceType::kTopic, name};
    const ConfigMap& own = current(image, topic);
    if (!own.contains(metadata::kDeadLetterEnableKey)) continue;
    const TopicSettings settings = metadata::topic_settings(own, defaults);
    ConfigMap values = own;
    values["max.message.bytes"] = absl::StrCat(settings.max_message_bytes);
    values["segment.bytes"] = absl::StrCat(settings.segment_bytes);
    values["cleanup.policy"] = settings.compacted ? "compact" : "delete";
    absl::Status status = metadata::check_dead_letters_of_topic(image, name, values);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Checks the combination of topic settings that results from the resource's new `values`.
Failure check_setting_conflicts(const Image& image, const Resource& resource,
                                const ConfigMap& values) {
  const bool of_topic = resource.first == ResourceType::kTopic;
  const ConfigMap defaults = metadata::cluster_defaults(image.all_configs());
  const auto settings = [&](const ConfigMap& of_resource) {
    return of_topic ? metadata::topic_settings(of_resource, defaults)
                    : metadata::topic_settings({}, of_resource);
  };
  absl::Status status =
      metadata::check_setting_conflicts(settings(current(image, resource)), settings(values));
  if (status.ok() && of_topic) {
    status = metadata::check_dead_letters_of_topic(image, resource.second, values);
    status.Update(metadata::check_tier_settings(image, is_internal_topic(resource.second),
                                                current(image, resource), values));
    status.Update(
        metadata::check_schema_settings(image, resource.second, current(image, resource), values));
  } else if (status.ok() && resource == Resource{ResourceType::kBroker, ""}) {
    status = check_inherited_by_dead_letters(image, defaults_after(image, {{resource, values}}));
  }
  return status.ok() ? Failure()
                     : Failure{ErrorCode::kInvalidConfig, std::string(status.message())};
}

// S61: until the mirror restores it, another cleanup.policy would delete copied records.
Failure check_mirrored_keys(const Image& image, const Resource& resource, const ConfigMap& values) {
  const metadata::TopicImage* topic =
      resource.first == ResourceType::kTopic ? image.topic_by_name(resource.second) : nullptr;
  if (topic == nullptr || !topic->is_mirrored()) return {};
  for (const std::string_view name : metadata::mirrored_keys()) {
    const std::string key(name);
    const auto value_in = [&](const ConfigMap& map) {
      return map.contains(key) ? std::optional(map.at(key)) : std::nullopt;
    };
    if (value_in(values) == value_in(current(image, resource))) continue;
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("The mirror '", topic->partitions[0].mirror->name, "' copies ", key,
                         " from its source. Change it there, or promote the topic first.")};
  }
  return {};
}

void add_difference(const Resource& resource, const ConfigMap& before, const ConfigMap& after,
                    proto::Decision& decision) {
  const auto type = static_cast<proto::ResourceType>(resource.first);
  for (const auto& [key, value] : after) {
    const auto found = before.find(key);
    if (found != before.end() && found->second == value) continue;
    add_config(decision, type, resource.second, key).set_value(value);
  }
  for (const auto& [key, value] : before) {
    if (after.count(key) == 0) add_config(decision, type, resource.second, key);
  }
}

// Changes the partitions of all topics whose rules change.
class ConfigChangeEffects {
 public:
  ConfigChangeEffects(const Image& image, const std::map<Resource, ConfigMap>& after,
                      const Limits& limits)
      : image_(image),
        after_(after),
        defaults_before_(metadata::cluster_defaults(image.all_configs())),
        defaults_after_(defaults_after(image, after)),
        room_(limits.max_changes) {}

  // Returns false if changes that must be atomic with the new settings do not fit in one decision.
  // Elections and durability changes that do not fit are left to Repair (S1).
  bool add_to(proto::Decision& decision) {
    if (defaults_before_ != defaults_after_) {
      for (const auto& [name, id] : image_.topics_by_name()) add_topic(name, id, decision);
    } else {
      for (const auto& [resource, values] : after_) {
        if (resource.first != ResourceType::kTopic) continue;  // affects no partition
        add_topic(resource.second, image_.topic_by_name(resource.second)->id, decision);
      }
    }
    if (unfinished_) decision.mutable_unfinished();
    return !overflow_;
  }

 private:
  const ConfigMap& after(const Resource& resource) const {
    const auto found = after_.find(resource);
    return found == after_.end() ? current(image_, resource) : found->second;
  }

  void add_topic(const std::string& name, const Uuid& id, proto::Decision& decision) {
    const Resource own{ResourceType::kTopic, name};
    const TopicSettings was = metadata::topic_settings(current(image_, own), defaults_before_);
    const TopicSettings is = metadata::topic_settings(after(own), defaults_after_);
    PartitionIntent intent;
    intent.min_in_sync_changed = was.min_in_sync_replicas != is.min_in_sync_replicas;
    const bool switches_tier = was.tiered != is.tiered;
    if (!intent.min_in_sync_changed && !switches_tier && was.durability == is.durability &&
        was.unclean_leader_election == is.unclean_leader_election) {
      return;
    }
    const auto eligibility = eligibility_in(image_);
    const metadata::TopicImage& topic = *image_.topic(id);
    if (switches_tier) add_deleted_tier(image_, topic, decision);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const metadata::PartitionImage& now = topic.partitions[i];
      auto change = partition_change({id, PartitionIndex{static_cast<int32_t>(i)}}, now,
                                     rules_of(is, now.replication_factor(), eligibility), intent);
      if (switches_tier) switch_tier(topic, i, is.tiered, change ? *change : change.emplace());
      if (!change) continue;
      if (room_ == 0) {
        // S19: the ELRs must be cleared in the same decision that changes min ISR.
        (intent.min_in_sync_changed || switches_tier ? overflow_ : unfinished_) = true;
        return;
      }
      --room_;
      *decision.add_records()->mutable_partition_change() = *change;
    }
  }

  const Image& image_;
  const std::map<Resource, ConfigMap>& after_;
  const ConfigMap defaults_before_;
  const ConfigMap defaults_after_;
  size_t room_;
  bool overflow_ = false;
  bool unfinished_ = false;
};

}  // namespace

bool replace_file_values(const Image& image, const std::string& name, const ConfigMap& values,
                         const Limits& limits, proto::Decision& decision) {
  const Resource resource{ResourceType::kBrokerFile, name};
  add_difference(resource, current(image, resource), values, decision);
  const std::map<Resource, ConfigMap> after = {{resource, values}};
  return ConfigChangeEffects(image, after, limits).add_to(decision);
}

Decided<proto::AlterConfigsAnswer> decide_alter_configs(const Image& image,
                                                        const proto::AlterConfigsRequest& command,
                                                        const Limits& limits, bool by_mirror) {
  Decided<proto::AlterConfigsAnswer> out;
  std::map<Resource, ConfigMap> after;
  GroupConfigChecker groups(image);
  auto subscriptions = static_cast<size_t>(std::ranges::distance(
      metadata::resources_of(image.all_configs(), ResourceType::kClientMetrics)));
  for (const proto::ConfigResource& asked : command.resources()) {
    proto::AlteredResource* answer = out.answer.add_resources();
    answer->set_type(asked.type());
    answer->set_name(asked.name());
    const Resource resource{static_cast<ResourceType>(asked.type()), asked.name()};
    Failure failure = check_resource(image, asked);
    if (!failure.failed() && after.count(resource) > 0) {
      failure = {ErrorCode::kInvalidRequest, "The resource is named twice in one request."};
    }
    ConfigMap values = current(image, resource);
    if (!failure.failed()) failure = apply(image, asked, command.replace(), by_mirror, values);
    if (!failure.failed() && !by_mirror) failure = check_mirrored_keys(image, resource, values);
    if (!failure.failed() && resource.first == ResourceType::kClientMetrics) {
      failure = admit_subscription(current(image, resource), values, subscriptions);
    } else if (!failure.failed()) {
      failure = resource.first == ResourceType::kGroup
                    ? groups.admit(asked.name(), values)
                    : check_setting_conflicts(image, resource, values);
    }
    if (failure.failed()) {
      set_error(answer->mutable_error(), failure);
    } else {
      after.emplace(resource, std::move(values));
    }
  }
  for (const auto& [resource, values] : after) {
    add_difference(resource, current(image, resource), values, out.decision);
  }
  const bool fits = static_cast<size_t>(out.decision.records_size()) <= limits.max_changes &&
                    ConfigChangeEffects(image, after, limits).add_to(out.decision);
  if (!fits) {
    for (proto::AlteredResource& answer : *out.answer.mutable_resources()) {
      if (answer.error().code() != 0) continue;
      set_error(answer.mutable_error(), ErrorCode::kPolicyViolation,
                absl::StrCat("This would change more than ", limits.max_changes,
                             " partitions or settings at once. Change fewer topics at a time."));
    }
    out.decision.Clear();
  }
  if (command.validate_only()) out.decision.Clear();
  return out;
}

}  // namespace barnabas::controller
