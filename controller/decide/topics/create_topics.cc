#include "controller/decide/topics/create_topics.h"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <numeric>
#include <set>

#include "common/topic_names.h"
#include "controller/decide/topics/new_partitions.h"
#include "controller/decide/topics/topic_name.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/dead_letter_settings.h"
#include "metadata/settings/schema_settings.h"
#include "metadata/settings/tier_settings.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {

using metadata::ConfigMap;
using metadata::Image;

namespace {

Failure check_manual(const Image& image, const proto::NewTopic& asked, Assignment& out) {
  if (asked.partitions() != -1 || asked.replication_factor() != -1) {
    return {ErrorCode::kInvalidRequest,
            "With a manual assignment neither partitions nor replication factor may be set."};
  }
  std::vector<const proto::ReplicaAssignment*> by_index(
      static_cast<size_t>(asked.assignments_size()), nullptr);
  for (const proto::ReplicaAssignment& one : asked.assignments()) {
    if (one.partition() < 0 || one.partition() >= asked.assignments_size() ||
        by_index[static_cast<size_t>(one.partition())] != nullptr) {
      return {ErrorCode::kInvalidReplicaAssignment,
              absl::StrCat("Partition ids must run from 0 without gaps, each once; partition ",
                           one.partition(), " does not fit.")};
    }
    by_index[static_cast<size_t>(one.partition())] = &one;
  }
  for (const proto::ReplicaAssignment* one : by_index) {
    const size_t wanted = out.empty() ? 0 : out.front().size();
    if (Failure failure =
            check_manual_assignment(image, one->partition(), one->brokers(), wanted, out);
        failure.failed()) {
      return failure;
    }
  }
  return {};
}

Failure check_automatic(const Image& image, const proto::NewTopic& asked, const Limits& limits,
                        Random& random, Assignment& out) {
  const int32_t partitions =
      asked.partitions() == -1 ? metadata::default_partitions(image) : asked.partitions();
  const int32_t factor = asked.replication_factor() == -1
                             ? metadata::default_replication_factor(image)
                             : asked.replication_factor();
  if (partitions <= 0) {
    return {ErrorCode::kInvalidPartitions,
            absl::StrCat("Number of partitions was set to ", partitions,
                         "; it must be positive, or -1 for the default.")};
  }
  if (static_cast<size_t>(partitions) > limits.max_changes) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("At most ", limits.max_changes, " partitions are created at once, not ",
                         partitions, ".")};
  }
  if (factor <= 0) {
    return {ErrorCode::kInvalidReplicationFactor,
            absl::StrCat("Replication factor was set to ", factor,
                         "; it must be positive, or -1 for the default.")};
  }
  std::vector<PlacementBroker> brokers;
  if (Failure failure = brokers_for(image, factor, brokers); failure.failed()) return failure;
  out = place(std::move(brokers), partitions, factor, random);
  return {};
}

Failure check_configs(const Image& image, const proto::NewTopic& asked, ConfigMap& out) {
  for (const proto::ConfigEntry& entry : asked.configs()) {
    if (!entry.has_value()) {
      return {ErrorCode::kInvalidConfig,
              absl::StrCat("Null value not supported for topic config '", entry.key(), "'.")};
    }
    const ConfigKey* const key = metadata::find_topic_key(entry.key());
    const std::string value = key == nullptr ? "" : metadata::normalized_value(*key, entry.value());
    const absl::Status status = metadata::check_topic_config(entry.key(), value);
    if (!status.ok()) return {ErrorCode::kInvalidConfig, std::string(status.message())};
    out[entry.key()] = value;
  }
  const ConfigMap defaults = metadata::cluster_defaults(image.all_configs());
  absl::Status status = metadata::check_setting_conflicts(metadata::topic_settings({}, defaults),
                                                          metadata::topic_settings(out, defaults));
  if (status.ok()) status = metadata::check_dead_letters_of_topic(image, asked.name(), out);
  if (status.ok())
    status = metadata::check_tier_settings(image, is_internal_topic(asked.name()), {}, out);
  if (status.ok()) status = metadata::check_schema_settings(image, asked.name(), {}, out);
  if (!status.ok()) return {ErrorCode::kInvalidConfig, std::string(status.message())};
  return {};
}

// As in Kafka, too many partitions fail the whole request. Skips oversized and existing topics.
Failure check_total(const Image& image, const proto::CreateTopicsRequest& command,
                    const Limits& limits) {
  const int32_t by_default = metadata::default_partitions(image);
  size_t total = 0;
  for (const proto::NewTopic& topic : command.topics()) {
    const auto partitions =
        static_cast<size_t>(topic.assignments().empty() && topic.partitions() == -1
                                ? by_default
                                : std::max(topic.partitions(), topic.assignments_size()));
    if (partitions <= limits.max_changes && image.topic_by_name(topic.name()) == nullptr)
      total += partitions;
  }
  if (total <= limits.max_request_partitions) return {};
  return {ErrorCode::kPolicyViolation, absl::StrCat("One request creates at most ",
                                                    limits.max_request_partitions, " partitions.")};
}

// Checks new topic names for duplicates and for collisions of '.' with '_'.
class Names {
 public:
  explicit Names(const Image& image, const proto::CreateTopicsRequest& command) : image_(image) {
    for (const proto::NewTopic& topic : command.topics()) ++asked_[topic.name()];
  }

  Failure check(const std::string& name) {
    if (asked_[name] > 1) {
      return {ErrorCode::kInvalidRequest, "Duplicate topic name."};
    }
    if (Failure failure = check_topic_name(name); failure.failed()) return failure;
    if (image_.topic_by_name(name) != nullptr) {
      return {ErrorCode::kTopicAlreadyExists, absl::StrCat("Topic '", name, "' already exists.")};
    }
    if (name.find_first_of("._") == std::string::npos) return {};
    const auto reserved = taken_.find(collision_key(name));
    const std::string* taken =
        reserved != taken_.end() ? &reserved->second : colliding_topic(image_, name);
    if (taken == nullptr) return {};
    return {ErrorCode::kInvalidTopicException,
            absl::StrCat("Topic '", name, "' collides with existing topics: ", *taken,
                         " ('.' and '_' count as one).")};
  }
  // Reserves the name of a topic that passed all checks, also with validate_only.
  void reserve(const std::string& name) { taken_.emplace(collision_key(name), name); }

 private:
  const Image& image_;
  absl::flat_hash_map<std::string, int> asked_;
  absl::flat_hash_map<std::string, std::string> taken_;
};

// Adds the records of one topic, and returns their size in bytes.
size_t add_records(const Image& image, const std::string& name, const Uuid& id,
                   const Assignment& assignment, const ConfigMap& configs,
                   proto::Decision& decision) {
  const int before = decision.records_size();
  const metadata::TopicSettings settings =
      metadata::topic_settings(configs, metadata::cluster_defaults(image.all_configs()));
  proto::Topic* topic = decision.add_records()->mutable_topic();
  topic->set_name(name);
  topic->set_id(id.bytes());
  add_partitions(image, id, 0, assignment, settings, decision);
  for (const auto& [key, value] : configs) {
    add_config(decision, proto::RESOURCE_TOPIC, name, key).set_value(value);
  }
  return std::accumulate(
      decision.records().begin() + before, decision.records().end(), size_t{0},
      [](size_t sum, const proto::Record& record) { return sum + record.ByteSizeLong(); });
}

}  // namespace

Decided<proto::CreateTopicsAnswer> decide_create_topics(const Image& image,
                                                        const proto::CreateTopicsRequest& command,
                                                        Random& random, const Limits& limits) {
  Decided<proto::CreateTopicsAnswer> out;
  Names names(image, command);
  const Failure excess = check_total(image, command, limits);
  size_t room = limits.max_changes;
  size_t bytes = 0;
  std::set<std::string> answered;
  for (const proto::NewTopic& asked : command.topics()) {
    // A name that appears twice gets one entry in the response.
    if (!answered.insert(asked.name()).second) continue;
    if (bytes >= limits.max_bytes) break;
    Assignment assignment;
    ConfigMap configs;
    Failure failure = excess.failed() ? excess : names.check(asked.name());
    if (!failure.failed()) {
      failure = asked.assignments().empty()
                    ? check_automatic(image, asked, limits, random, assignment)
                    : check_manual(image, asked, assignment);
    }
    if (!failure.failed()) failure = check_configs(image, asked, configs);
    if (!failure.failed() && assignment.size() > limits.max_changes) {
      failure = {ErrorCode::kPolicyViolation,
                 absl::StrCat("At most ", limits.max_changes,
                              " partitions are created at once, not ", assignment.size(), ".")};
    }
    if (!failure.failed() && assignment.size() > room) break;
    proto::CreatedTopic* answer = out.answer.add_topics();
    answer->set_name(asked.name());
    if (failure.failed()) {
      set_error(answer->mutable_error(), failure);
      continue;
    }
    names.reserve(asked.name());
    if (!command.validate_only()) room -= assignment.size();
    const Uuid id = Uuid::make(random);
    answer->set_partitions(static_cast<int32_t>(assignment.size()));
    answer->set_replication_factor(static_cast<int32_t>(assignment.front().size()));
    for (const auto& [key, value] : configs) {
      proto::ConfigEntry* entry = answer->add_configs();
      entry->set_key(key);
      entry->set_value(value);
    }
    if (command.validate_only()) continue;
    answer->set_id(id.bytes());
    bytes += add_records(image, asked.name(), id, assignment, configs, out.decision);
  }
  return out;
}

}  // namespace barnabas::controller
