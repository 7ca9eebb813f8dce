// The combined topic catalogs of the brokers that have reported
// (docs/internals/notes/controller.md#the-topic-catalog). Where they disagree, the one with the
// highest metadata index is right.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/recovery/resume.h"
#include "metadata/image.h"

namespace barnabas::controller {

class Catalogs {
 public:
  // Both outlive this object.
  Catalogs(const metadata::Image& image, const Inventories& inventories);

  // The highest partition count in any catalog; 0 if none lists the topic.
  int32_t partitions(const Uuid& topic) const;
  // The valid settings of an internal topic; nullopt: no catalog has any.
  std::optional<metadata::ConfigMap> configs(const Uuid& topic) const;
  // The newest settings that govern deletion (S91). nullopt: no catalog that is newer than the
  // recovered metadata has valid ones.
  std::optional<metadata::ConfigMap> deletion_settings(const Uuid& topic) const;
  // Likewise, the defaults for one broker, or with an empty name for the cluster.
  std::optional<metadata::ConfigMap> deletion_defaults(const std::string& broker) const;
  // Empty: the topic is not tiered. nullopt: the newest catalog does not say.
  std::optional<std::string> tier_folder(const Uuid& topic) const;
  // Whether the catalog behind tier_folder() is newer than the recovered metadata.
  bool is_newer(const Uuid& topic) const { return facts_of(topic).newest_at > source_index_; }
  // Gives the same result after any step of the resumption.
  bool was_deleted(const Uuid& topic) const;
  // The lineage in which the leader of `epoch` wrote, or a lower one.
  int32_t lineage_at(const Uuid& topic, int32_t partition, int32_t epoch) const;
  // The lineages that the catalogs have for a partition, each with a leader epoch of that lineage.
  std::vector<const proto::TopicCatalog::Lineage*> lineages(const Uuid& topic,
                                                            int32_t partition) const;

 private:
  struct Facts {
    int64_t listed_at = -1;  // metadata indexes
    int64_t deleted_at = -1;
    bool listed_by_live_broker = false;  // not fenced in the recovered metadata
    int32_t partitions = 0;
    const proto::TopicCatalog::Topic* newest = nullptr;  // live, or as it went to the trash
    int64_t newest_at = -1;
    bool has_deletion_settings = false;                                    // in `newest`
    std::multimap<int32_t, const proto::TopicCatalog::Lineage*> lineages;  // by partition
  };
  const Facts& facts_of(const Uuid& topic) const;

  const metadata::Image& image_;
  int64_t source_index_ = -1;
  const proto::TopicCatalog* defaults_ = nullptr;  // the catalog to take them from
  std::map<Uuid, Facts> topics_;
  const Facts none_{};
};

}  // namespace barnabas::controller
