#include "cli/commands/topic/topic_plan.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/commands/config/record_loss.h"
#include "cli/output/output.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::cli {
namespace {

bool is_operational(const std::string& key) {
  return key.ends_with(".replication.throttled.replicas") || key == "discard.damaged.offsets";
}

bool is_protected(const proto::TopicView& topic) {
  return std::ranges::any_of(topic.configs(), [](const proto::ConfigEntry& entry) {
    return entry.key() == metadata::TopicSettings::deletion_protection_row.name &&
           entry.value() == "true";
  });
}

TopicChange creation_of(const TopicSpec& spec) {
  TopicChange change{"create", spec.name, "", spec.line};
  proto::NewTopic& topic = *change.request.mutable_create_topics()->add_topics();
  topic.set_name(spec.name);
  topic.set_partitions(spec.partitions.value_or(-1));
  topic.set_replication_factor(spec.replication_factor.value_or(-1));
  std::vector<std::string> parts;
  if (spec.partitions) parts.push_back(counted(*spec.partitions, "partition", "partitions"));
  if (spec.replication_factor) {
    parts.push_back(absl::StrCat("replication factor ", *spec.replication_factor));
  }
  for (const auto& [key, value] : spec.configs) {
    proto::ConfigEntry& entry = *topic.add_configs();
    entry.set_key(key);
    entry.set_value(value);
    parts.push_back(absl::StrCat(key, "=", value));
  }
  change.detail = parts.empty() ? "the cluster's defaults" : absl::StrJoin(parts, ", ");
  return change;
}

void plan_configs(const TopicSpec& spec, const proto::TopicView& topic,
                  const std::vector<Setting>& defaults, TopicPlan& plan) {
  std::map<std::string, std::string> current;
  for (const proto::ConfigEntry& entry : topic.configs()) current[entry.key()] = entry.value();
  TopicChange change{"configure", spec.name, "", spec.line};
  proto::ConfigResource& resource = *change.request.mutable_alter_configs()->add_resources();
  resource.set_type(client::kTopic);
  resource.set_name(spec.name);
  std::vector<std::string> parts;
  for (const auto& [key, written] : spec.configs) {
    const ConfigKey* known = metadata::find_topic_key(key);
    const std::string value =
        known == nullptr ? written : metadata::normalized_value(*known, written);
    const auto old = current.find(key);
    if (old != current.end() && old->second == value) continue;
    proto::ConfigChange& set = *resource.add_changes();
    set.set_key(key);
    set.set_value(value);
    parts.push_back(
        absl::StrCat(key, ": ", old == current.end() ? "default" : old->second, " -> ", value));
  }
  for (const auto& [key, value] : current) {
    if (spec.configs.contains(key) || is_operational(key)) continue;
    // Only an explicit value lifts the protection, and not a file that is older than it.
    if (key == metadata::TopicSettings::deletion_protection_row.name) continue;
    if (reset_can_lose_records(key, value, defaults)) {
      plan.kept.push_back(absl::StrCat("topic ", spec.name, " keeps ", key, "=", value,
                                       ", because the default could delete records. To change it, "
                                       "write the new value in the file"));
      continue;
    }
    proto::ConfigChange& unset = *resource.add_changes();
    unset.set_key(key);
    unset.set_operation(proto::ConfigChange::DELETE);
    parts.push_back(absl::StrCat(key, ": ", value, " -> default"));
  }
  change.detail = absl::StrJoin(parts, ", ");
  if (!parts.empty()) plan.changes.push_back(std::move(change));
}

void plan_existing(const TopicSpec& spec, const proto::TopicView& topic,
                   const std::vector<Setting>& defaults, TopicPlan& plan) {
  const auto refuse = [&](const auto&... why) {
    plan.errors.push_back(absl::StrCat("line ", spec.line, ": topic ", spec.name, why...));
  };
  if (topic.internal()) return refuse(" is internal; remove it from the file");
  if (spec.replication_factor.value_or(topic.replication_factor()) != topic.replication_factor()) {
    refuse(" has replication factor ", topic.replication_factor(),
           "; change it with barnabas partition move");
  }
  plan_configs(spec, topic, defaults, plan);
  const int32_t count = spec.partitions.value_or(topic.partition_count());
  if (count < topic.partition_count()) {
    refuse(" has ", topic.partition_count(), " partitions, which cannot be reduced to ", count);
  } else if (count > topic.partition_count()) {
    TopicChange change{"add-partitions", spec.name,
                       absl::StrCat(topic.partition_count(), " -> ", count), spec.line};
    proto::MorePartitions& more = *change.request.mutable_create_partitions()->add_topics();
    more.set_name(spec.name);
    more.set_count(count);
    plan.changes.push_back(std::move(change));
  }
}

}  // namespace

TopicSpec spec_of(const proto::TopicView& topic) {
  TopicSpec spec{topic.name(), topic.partition_count(), topic.replication_factor()};
  for (const proto::ConfigEntry& entry : topic.configs()) {
    if (!is_operational(entry.key())) spec.configs[entry.key()] = entry.value();
  }
  return spec;
}

bool omits_configs(const TopicSpec& spec, const proto::TopicView& topic) {
  return std::ranges::any_of(topic.configs(), [&](const proto::ConfigEntry& entry) {
    return !spec.configs.contains(entry.key());
  });
}

TopicPlan plan_topics(const std::vector<TopicSpec>& wanted, const ClusterTopics& existing,
                      const std::vector<Setting>& defaults, bool prune) {
  TopicPlan plan;
  std::set<std::string> listed;
  for (const TopicSpec& spec : wanted) {
    listed.insert(spec.name);
    if (const auto found = existing.find(spec.name); found != existing.end()) {
      plan_existing(spec, found->second, defaults, plan);
    } else {
      plan.changes.push_back(creation_of(spec));
    }
  }
  if (!prune) return plan;
  for (const auto& [name, topic] : existing) {
    // A mirror would create its topic again, and copy it from the start.
    if (topic.internal() || topic.has_mirror() || listed.contains(name)) continue;
    if (name == metadata::kSchemasTopic || is_protected(topic)) continue;
    TopicChange change{
        "delete", name,
        counted(topic.partition_count(), "partition", "partitions") + " and all records"};
    // By id: a topic that takes this name after the confirmation is not deleted.
    change.request.mutable_delete_topics()->add_topics()->set_id(topic.id());
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

}  // namespace barnabas::cli
