#include "broker/directories/topic_catalog.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <vector>

#include "common/topic_names.h"
#include "metadata/default_layers.h"
#include "metadata/settings/deletion_settings.h"
#include "metadata/tiered_store.h"
#include "storage/directory/topic_catalog_file.h"

namespace barnabas::directories {

TopicCatalog::TopicCatalog(storage::Disk& disk, const std::string& directory,
                           partition::FileWorker& files)
    : disk_(disk), path_(absl::StrCat(directory, "/", storage::kTopicCatalogFile)), files_(files) {}

void TopicCatalog::load() {
  absl::StatusOr<std::string> bytes = storage::read_file(disk_, path_);
  if (absl::IsNotFound(bytes.status())) return;
  if (bytes.ok()) bytes = storage::unseal_topic_catalog(*bytes);
  proto::TopicCatalog stored;
  if (!bytes.ok() || !stored.ParseFromString(*bytes)) {
    LOG(WARNING) << path_ << " is damaged and is rebuilt from the metadata: "
                 << (bytes.ok() ? "it cannot be parsed" : bytes.status().message());
    ++damaged_;
    return;
  }
  contents_.index = stored.index();
  if (stored.records_deletion_settings()) {
    Defaults& defaults = contents_.defaults.emplace();
    for (const proto::Config& config : stored.defaults())
      defaults[config.name()][config.key()] = config.value();
  }
  for (const proto::TopicCatalog::Topic& topic : stored.topics()) {
    Entry& entry = contents_.topics[Uuid::from_bytes(topic.id()).value_or(Uuid())];
    entry.partitions = static_cast<size_t>(topic.partitions());
    if (topic.has_tier_folder()) entry.tier_folder = topic.tier_folder();
    for (const proto::Config& config : topic.configs())
      entry.configs[config.key()] = config.value();
    for (const auto& one : topic.lineages()) {
      entry.lineages[one.partition()] = {Lineage{one.lineage()}, LeaderEpoch{one.leader_epoch()}};
    }
  }
  for (const std::string& id : stored.deleted()) {
    contents_.deleted.push_back(Uuid::from_bytes(id).value_or(Uuid()));
  }
  for (const proto::TopicCatalog::Topic& topic : stored.trashed()) {
    contents_.trashed[Uuid::from_bytes(topic.id()).value_or(Uuid())] = {topic.partitions(),
                                                                        topic.tier_folder()};
  }
}

void TopicCatalog::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (!following_ || metadata::affects(delta, metadata::ResourceType::kBroker))
    record_defaults(image);
  if (!std::exchange(following_, true) || delta.whole) {
    outdated_ = outdated_ || contents_.index == 0;
    std::vector<Uuid> missing;
    for (const auto& [id, entry] : contents_.topics) {
      if (image.topic(id) == nullptr) missing.push_back(id);
    }
    for (const Uuid& id : missing) record_deletion(image, id);
    // A disaster recovery can bring a topic back.
    const auto is_back = [&](const Uuid& id) { return image.topic(id) != nullptr; };
    if (std::erase_if(contents_.deleted, is_back) > 0) outdated_ = true;
    for (const auto trashed = contents_.trashed; const auto& [id, tier] : trashed) {
      if (is_back(id)) contents_.trashed.erase(id);
    }
    for (const auto& [name, id] : image.topics_by_name()) record_topic(image, *image.topic(id));
  } else {
    for (const auto& [id, name] : delta.removed_topics) record_deletion(image, id);
    for (const auto& [id, name] : delta.new_topics) {
      if (const metadata::TopicImage* topic = image.topic(id)) record_configs(image, *topic);
      if (!delta.trash.contains(id)) continue;
      std::erase(contents_.deleted, id);  // undeleted
      contents_.trashed.erase(id);
    }
    for (const metadata::TopicPartition& id : delta.partitions) {
      record_partition(*image.topic(id.topic), id.index.value());
      record_tier(image, *image.topic(id.topic));
    }
    for (const auto& [type, name] : delta.configs) {
      if (type != metadata::ResourceType::kTopic) continue;
      if (const metadata::TopicImage* topic = image.topic_by_name(name))
        record_configs(image, *topic);
    }
  }
  contents_.index = image.index().value();
  save();
}

void TopicCatalog::record_topic(const metadata::Image& image, const metadata::TopicImage& topic) {
  for (size_t index = 0; index < topic.partitions.size(); ++index) {
    record_partition(topic, static_cast<int32_t>(index));
  }
  record_tier(image, topic);
  record_configs(image, topic);
}

void TopicCatalog::record_configs(const metadata::Image& image, const metadata::TopicImage& topic) {
  constexpr auto kType = metadata::ResourceType::kTopic;
  const metadata::ConfigMap& all = metadata::configs_of(image.all_configs(), kType, topic.name);
  const metadata::ConfigMap configs =
      is_internal_topic(topic.name) ? all : metadata::deletion_settings(kType, all);
  if (std::exchange(contents_.topics[topic.id].configs, configs) != configs) outdated_ = true;
}

void TopicCatalog::record_defaults(const metadata::Image& image) {
  constexpr auto kType = metadata::ResourceType::kBroker;
  Defaults defaults;
  for (const auto& [resource, all] : metadata::resources_of(image.all_configs(), kType)) {
    metadata::ConfigMap values = metadata::deletion_settings(kType, all);
    if (!values.empty()) defaults.emplace(resource.second, std::move(values));
  }
  if (std::exchange(contents_.defaults, defaults) != defaults) outdated_ = true;
}

void TopicCatalog::record_partition(const metadata::TopicImage& topic, int32_t index) {
  Entry& entry = contents_.topics[topic.id];
  const size_t count = topic.partitions.size();
  if (std::exchange(entry.partitions, count) != count) outdated_ = true;
  const metadata::PartitionImage& state = topic.partitions[static_cast<size_t>(index)];
  if (state.lineage == Lineage{0}) return;
  const auto known = entry.lineages.find(index);
  if (known != entry.lineages.end() && known->second.first == state.lineage) return;
  entry.lineages[index] = {state.lineage, state.leader_epoch};
  outdated_ = true;
}

void TopicCatalog::record_tier(const metadata::Image& image, const metadata::TopicImage& topic) {
  const std::string folder = metadata::folder_to_recover(image, topic);
  if (std::exchange(contents_.topics[topic.id].tier_folder, folder) != folder) outdated_ = true;
}

void TopicCatalog::record_deletion(const metadata::Image& image, const Uuid& id) {
  contents_.topics.erase(id);
  contents_.deleted.push_back(id);
  if (const metadata::TrashedTopic* trashed = image.trashed(id)) {
    TrashedTier tier{static_cast<int32_t>(trashed->topic.partitions.size()),
                     metadata::folder_to_recover(image, trashed->topic)};
    if (!tier.folder.empty()) contents_.trashed[id] = std::move(tier);
  }
  if (contents_.deleted.size() > kMaxDeletedTopics) {
    contents_.trashed.erase(contents_.deleted.front());
    contents_.deleted.pop_front();
  }
  outdated_ = true;
}

proto::TopicCatalog TopicCatalog::Contents::to_proto() const {
  proto::TopicCatalog out;
  out.set_index(index);
  out.set_records_deletion_settings(defaults.has_value());
  for (const auto& [name, values] : defaults.value_or(Defaults())) {
    for (const auto& [key, value] : values) {
      proto::Config& config = *out.add_defaults();
      config.set_name(name);
      config.set_key(key);
      config.set_value(value);
    }
  }
  for (const auto& [id, entry] : topics) {
    proto::TopicCatalog::Topic& topic = *out.add_topics();
    topic.set_id(id.bytes());
    topic.set_partitions(static_cast<int32_t>(entry.partitions));
    if (entry.tier_folder.has_value()) topic.set_tier_folder(*entry.tier_folder);
    for (const auto& [key, value] : entry.configs) {
      proto::Config& config = *topic.add_configs();
      config.set_key(key);
      config.set_value(value);
    }
    for (const auto& [partition, since] : entry.lineages) {
      auto& one = *topic.add_lineages();
      one.set_partition(partition);
      one.set_lineage(since.first.value());
      one.set_leader_epoch(since.second.value());
    }
  }
  for (const Uuid& id : deleted) out.add_deleted(id.bytes());
  for (const auto& [id, tier] : trashed) {
    proto::TopicCatalog::Topic& topic = *out.add_trashed();
    topic.set_id(id.bytes());
    topic.set_partitions(tier.partitions);
    topic.set_tier_folder(tier.folder);
  }
  return out;
}

// Changes that arrive during a write share the next one.
void TopicCatalog::save() {
  if (writing_ || !std::exchange(outdated_, false)) return;
  writing_ = true;
  files_.run([this, contents = contents_]() -> Task {
    const absl::Status status = storage::replace_file(
        disk_, path_, storage::seal_topic_catalog(contents.to_proto().SerializeAsString()));
    if (!status.ok()) {
      LOG_EVERY_N(WARNING, 60) << "cannot write " << path_ << ": " << status.message()
                               << "; retrying";
    }
    return [this, written = status.ok(), why = std::string(status.message())] {
      trouble_ = why;
      writing_ = false;
      if (written) return save();
      outdated_ = true;
    };
  });
}

void TopicCatalog::verify() {
  if (contents_.index == 0 || outdated_ || writing_) return;
  files_.run([this]() -> Task {
    absl::StatusOr<std::string> bytes = storage::read_file(disk_, path_);
    if (bytes.ok()) bytes = storage::unseal_topic_catalog(*bytes);
    return [this, status = bytes.status()] {
      if (!absl::IsDataLoss(status) && !absl::IsNotFound(status)) return;
      LOG(WARNING) << path_ << " is damaged or missing, and is written again: " << status.message();
      ++damaged_;
      outdated_ = true;
      save();
    };
  });
}

void TopicCatalog::add_to(proto::Inventory& inventory) const {
  if (contents_.index > inventory.catalog().index())
    *inventory.mutable_catalog() = contents_.to_proto();
}

}  // namespace barnabas::directories
