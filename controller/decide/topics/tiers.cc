#include "controller/decide/topics/tiers.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "common/probe.h"
#include "common/topic_names.h"
#include "controller/decide/topics/create_topics.h"
#include "metadata/records.h"
#include "metadata/settings/config_keys.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

Failure check_restored_topic(const metadata::Image& image,
                             const proto::RestoreTopicsRequest::Topic& asked) {
  const auto refuse = [&](const char* why) -> Failure {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("Topic '", asked.topic().name().substr(0, kMaxTopicNameLength), "' ", why,
                         ".")};
  };
  if (!metadata::is_topic_tier_folder(asked.folder())) {
    return refuse("needs a folder of the form OWNER/TOPIC_ID-GENERATION/");
  }
  if (asked.folder().starts_with(metadata::tier_owner(image) + "/")) {
    return refuse("is in this cluster's own folder, whose objects the cluster may delete");
  }
  const auto enables = [](const proto::ConfigEntry& entry) {
    return entry.key() == "remote.storage.enable" && entry.value() == "true";
  };
  if (std::ranges::any_of(asked.topic().configs(), enables)) return {};
  return refuse("must set remote.storage.enable=true");
}

}  // namespace

metadata::Tier tier_of_new_partition(const metadata::Image& image, const Uuid& id) {
  const metadata::TopicImage* topic = image.topic(id);
  return metadata::Tier(
      {.generation = topic == nullptr ? 0 : topic->partitions[0].tier->generation});
}

void switch_tier(const metadata::TopicImage& topic, size_t index, bool enable,
                 proto::PartitionChange& change) {
  const metadata::PartitionImage& now = topic.partitions[index];
  change.set_topic_id(topic.id.bytes());
  change.set_index(static_cast<int32_t>(index));
  change.set_partition_epoch(now.partition_epoch.next().value());
  if (!change.has_leader_epoch()) {
    change.set_leader(now.leader.value());
    change.set_leader_epoch(now.leader_epoch.next().value());
  }
  if (!enable) return change.set_remove_tier(true);
  // Each switch raises this epoch, so no generation comes twice.
  int32_t generation = topic.partitions[0].leader_epoch.next().value();
  INJECTED_BUG("tier: a topic that is enabled again keeps its folder", generation = 0);
  *change.mutable_tier() = metadata::tier_record({.generation = generation});
}

void add_deleted_tier(const metadata::Image& image, const metadata::TopicImage& topic,
                      proto::Decision& decision, std::optional<int64_t> delay_ms) {
  const metadata::Tier& tier = topic.partitions[0].tier;
  if (!tier) return;
  const std::string owner = metadata::tier_owner(image);
  if (owner.empty()) return;
  add_config(decision, proto::RESOURCE_TIERED_STORE, metadata::kDeletedTiersResource,
             metadata::tier_folder(owner, topic.id, tier->generation))
      .set_value(absl::StrCat(
          delay_ms.value_or(metadata::topic_settings(image, topic.name).file_delete_delay_ms)));
}

DecidedOrRefused<proto::CreateTopicsAnswer> decide_restore_topics(
    const metadata::Image& image, const proto::RestoreTopicsRequest& command, Random& random,
    const Limits& limits) {
  DecidedOrRefused<proto::CreateTopicsAnswer> out;
  proto::CreateTopicsRequest create;
  create.set_validate_only(command.validate_only());
  std::map<std::string, std::string> folders;  // by topic
  for (const proto::RestoreTopicsRequest::Topic& asked : command.topics()) {
    out.failure = check_restored_topic(image, asked);
    if (out.failure.failed()) return out;
    *create.add_topics() = asked.topic();
    folders[asked.topic().name()] = asked.folder();
  }
  static_cast<Decided<proto::CreateTopicsAnswer>&>(out) =
      decide_create_topics(image, create, random, limits);
  if (static_cast<size_t>(out.answer.topics_size()) < folders.size()) {
    out.failure = {ErrorCode::kPolicyViolation, "Restore fewer topics in one request."};
    return out;
  }
  std::string folder;
  for (proto::Record& record : *out.decision.mutable_records()) {
    if (record.has_topic()) folder = folders.at(record.topic().name());
    if (!record.has_partition()) continue;
    proto::Partition& partition = *record.mutable_partition();
    if (partition.has_tier()) {
      partition.mutable_tier()->set_import_from(absl::StrCat(folder, partition.index(), "/"));
    }
  }
  return out;
}

}  // namespace barnabas::controller
