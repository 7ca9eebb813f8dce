#include "controller/recovery/catalogs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <set>
#include <string>

#include "common/probe.h"
#include "metadata/default_layers.h"
#include "metadata/recovery.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/deletion_settings.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {

Catalogs::Catalogs(const metadata::Image& image, const Inventories& inventories) : image_(image) {
  metadata::ConfigMap source = metadata::configs_of(
      image.all_configs(), metadata::ResourceType::kBrokerFile, metadata::kRecoveryResource);
  if (!absl::SimpleAtoi(source[metadata::kRecoverySourceIndexKey], &source_index_))
    source_index_ = -1;
  const std::set<std::string> fenced =
      absl::StrSplit(source[metadata::kRecoverySourceFencedKey], ',');
  int64_t newest_index = source_index_;
  for (const auto& [broker, command] : inventories) {
    const proto::TopicCatalog& catalog = command.inventory().catalog();
    const bool live = !fenced.contains(absl::StrCat(broker.value()));
    // A quorum that was rolled back reuses indexes. A broker that it refused is still the newer.
    const metadata::Tenure seen = metadata::tenure_of(command.seen());
    const bool is_ahead = image.history().lacks(seen) && catalog.index() > 0 &&
                          !metadata::predates_recovery(BrokerEpoch{seen.last_decision.value()},
                                                       BrokerEpoch{source_index_});
    const int64_t index = catalog.index() + (is_ahead ? source_index_ + 1 : 0);
    const bool has_settings = catalog.records_deletion_settings();
    if (index > newest_index) {
      newest_index = index;
      defaults_ = has_settings ? &catalog : nullptr;
    }
    const auto describe = [&](const proto::TopicCatalog::Topic& topic) -> Facts& {
      Facts& facts = topics_[Uuid::from_bytes(topic.id()).value_or(Uuid())];
      if (index > facts.newest_at) {
        facts.newest_at = index;
        facts.newest = &topic;
        facts.has_deletion_settings = has_settings;
      }
      facts.partitions = std::max(facts.partitions, topic.partitions());
      return facts;
    };
    for (const proto::TopicCatalog::Topic& topic : catalog.trashed()) describe(topic);
    for (const proto::TopicCatalog::Topic& topic : catalog.topics()) {
      Facts& facts = describe(topic);
      facts.listed_at = std::max(facts.listed_at, index);
      facts.listed_by_live_broker = facts.listed_by_live_broker || live;
      for (const auto& one : topic.lineages()) facts.lineages.emplace(one.partition(), &one);
    }
    for (const std::string& id : catalog.deleted()) {
      Facts& facts = topics_[Uuid::from_bytes(id).value_or(Uuid())];
      facts.deleted_at = std::max(facts.deleted_at, index);
    }
  }
}

const Catalogs::Facts& Catalogs::facts_of(const Uuid& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? none_ : found->second;
}

int32_t Catalogs::partitions(const Uuid& topic) const { return facts_of(topic).partitions; }

std::optional<metadata::ConfigMap> Catalogs::configs(const Uuid& topic) const {
  const proto::TopicCatalog::Topic* const newest = facts_of(topic).newest;
  if (newest == nullptr || newest->configs().empty()) return std::nullopt;
  metadata::ConfigMap out;
  for (const proto::Config& config : newest->configs()) {
    if (metadata::check_topic_config(config.key(), config.value()).ok())
      out[config.key()] = config.value();
  }
  return out;
}

std::optional<metadata::ConfigMap> Catalogs::deletion_settings(const Uuid& topic) const {
  INJECTED_BUG("recovery: restores an older retention", return std::nullopt);
  const Facts& facts = facts_of(topic);
  // A broker that missed the deletion of a revived topic may have missed other changes too.
  if (!facts.has_deletion_settings || !is_newer(topic) || facts.deleted_at > facts.listed_at)
    return std::nullopt;
  metadata::ConfigMap all;
  for (const proto::Config& config : facts.newest->configs()) all[config.key()] = config.value();
  metadata::ConfigMap out = metadata::deletion_settings(metadata::ResourceType::kTopic, all);
  for (const auto& [key, value] : out) {
    if (!metadata::check_topic_config(key, value).ok()) return std::nullopt;
  }
  return out;
}

std::optional<metadata::ConfigMap> Catalogs::deletion_defaults(const std::string& broker) const {
  if (defaults_ == nullptr) return std::nullopt;
  metadata::ConfigMap out;
  for (const proto::Config& config : defaults_->defaults()) {
    if (config.name() != broker) continue;
    if (!metadata::check_broker_config(config.key(), config.value()).ok()) return std::nullopt;
    out[config.key()] = config.value();
  }
  return out;
}

std::optional<std::string> Catalogs::tier_folder(const Uuid& topic) const {
  const proto::TopicCatalog::Topic* const newest = facts_of(topic).newest;
  if (newest == nullptr || !newest->has_tier_folder()) return std::nullopt;
  const std::string& folder = newest->tier_folder();
  if (!folder.empty() && !metadata::is_topic_tier_folder(folder)) return std::nullopt;
  return folder;
}

bool Catalogs::was_deleted(const Uuid& topic) const {
  INJECTED_BUG("recovery: revives a deleted topic", return false);
  const Facts& facts = facts_of(topic);
  if (image_.topic(topic) != nullptr)
    return facts.deleted_at > std::max(facts.listed_at, source_index_);
  if (facts.deleted_at > facts.listed_at) return true;
  // The recovered metadata is newer than the brokers that list the topic, and lacks it. Its index
  // alone does not prove that, because a survivor's last entries may never have been committed.
  return facts.listed_at >= 0 && facts.listed_at < source_index_ && !facts.listed_by_live_broker;
}

std::vector<const proto::TopicCatalog::Lineage*> Catalogs::lineages(const Uuid& topic,
                                                                    int32_t partition) const {
  std::vector<const proto::TopicCatalog::Lineage*> out;
  for (auto [next, end] = facts_of(topic).lineages.equal_range(partition); next != end; ++next) {
    out.push_back(next->second);
  }
  return out;
}

int32_t Catalogs::lineage_at(const Uuid& topic, int32_t partition, int32_t epoch) const {
  int32_t lineage = 0;
  for (auto [next, end] = facts_of(topic).lineages.equal_range(partition); next != end; ++next) {
    if (next->second->leader_epoch() <= epoch) lineage = std::max(lineage, next->second->lineage());
  }
  return lineage;
}

}  // namespace barnabas::controller
