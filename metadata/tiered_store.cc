#include "metadata/tiered_store.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "metadata/stored_values.h"

namespace barnabas::metadata {

void parse_tiered_store(const std::string& resource, const ConfigMap& values, TieredStore& store) {
  StoredValues stored(values);
  if (resource == kTierOwnerResource) {
    store.owner = values.empty() ? "" : stored.text(kTierOwnerKey);
  } else if (resource == kDeletedTiersResource) {
    store.deleted.clear();
    for (const auto& [folder, unused] : values) {
      store.deleted[folder] = std::chrono::milliseconds(stored.number<int64_t>(folder));
    }
  }
  stored.log_unreadable("tiered storage");
}

bool has_any_manifest(const Image& image) {
  const auto has_manifest = [](const PartitionList& partitions) {
    for (size_t i = 0; i < partitions.size() && partitions[i].tier; ++i) {
      if (!partitions[i].tier->manifest.empty()) return true;
    }
    return false;
  };
  for (const auto& [name, id] : image.topics_by_name()) {
    if (has_manifest(image.topic(id)->partitions)) return true;
  }
  for (const auto& [id, trashed] : image.trash()) {
    if (has_manifest(trashed.topic.partitions)) return true;
  }
  return false;
}

std::string tier_folder(const std::string& owner, const Uuid& topic, int32_t generation) {
  return absl::StrCat(owner, "/", topic.text(), "-", generation, "/");
}

std::string tier_folder(const std::string& owner, const TopicPartition& id, int32_t generation) {
  return absl::StrCat(tier_folder(owner, id.topic, generation), id.index.value(), "/");
}

std::string folder_to_recover(const Image& image, const TopicImage& topic) {
  if (topic.partitions.size() == 0 || !topic.partitions[0].tier) return "";
  const TierState& tier = *topic.partitions[0].tier;
  const std::string& from = tier.import_from;
  if (tier.awaits_import()) return from.substr(0, from.find('/', from.find('/') + 1) + 1);
  const std::string& owner = tier_owner(image);
  return tier_folder(owner.empty() ? Uuid().text() : owner, topic.id, tier.generation);
}

std::optional<Uuid> owner_of_tier_key(std::string_view key) {
  const std::string_view text = key.substr(0, key.find('/'));
  const absl::StatusOr<Uuid> owner = Uuid::parse(text);
  if (!owner.ok() || owner->text() != text) return std::nullopt;
  return *owner;
}

std::optional<TierName> tier_name_of(const std::string& key) {
  const std::optional<Uuid> owner = owner_of_tier_key(key);
  const size_t id_size = Uuid().text().size();
  const size_t number_at = 2 * (id_size + 1);
  if (!owner.has_value() || key.size() <= number_at) return std::nullopt;
  const absl::StatusOr<Uuid> topic = Uuid::parse(key.substr(id_size + 1, id_size));
  const std::string number = key.substr(number_at, key.find('/', number_at) - number_at);
  int32_t generation = 0;
  if (!topic.ok() || !absl::SimpleAtoi(number, &generation) ||
      !key.starts_with(tier_folder(owner->text(), *topic, generation))) {
    return std::nullopt;
  }
  return TierName{*topic, generation};
}

bool is_topic_tier_folder(const std::string& folder) {
  return tier_name_of(folder).has_value() &&
         folder.find('/', folder.find('/') + 1) == folder.size() - 1;
}

}  // namespace barnabas::metadata
