// A broker's record of the cluster's topics, in the file `topic-catalog`. It holds the facts that a
// disaster recovery cannot derive from logs: partition counts, deletions, unclean elections, the
// folders of tiered topics, the settings that govern deletion, and all those of internal topics
// (docs/internals/notes/controller.md#the-topic-catalog). Nothing else reads it, and no write waits
// for it.
//
// All functions but load() run on the metadata loop.

#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/partition/file_worker.h"
#include "common/shared_map.h"
#include "metadata/image.h"
#include "proto/session.pb.h"
#include "storage/disk/disk.h"

namespace barnabas::directories {

class TopicCatalog {
 public:
  static constexpr size_t kMaxDeletedTopics = 10'000;

  // `disk` and `files` outlive the catalog's writes.
  TopicCatalog(storage::Disk& disk, const std::string& directory, partition::FileWorker& files);

  // A damaged file is ignored, and replaced after the next image.
  void load();
  // For each image from this incarnation's registration on.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  // Writes the file if it is outdated. Call it periodically to retry a failed write.
  void save();
  // Reads the file, and has it written again if it is damaged or missing.
  void verify();
  // How often the file was found damaged since the last call.
  uint64_t take_damaged() { return std::exchange(damaged_, 0); }
  // Why the last write failed; empty if it did not.
  const std::string& trouble() const { return trouble_; }
  // Unless the inventory has a newer catalog, from another log directory.
  void add_to(proto::Inventory& inventory) const;

 private:
  using Defaults = std::map<std::string, metadata::ConfigMap>;  // by broker; "": the cluster
  struct Entry {
    size_t partitions = 0;
    metadata::ConfigMap configs;
    std::map<int32_t, std::pair<Lineage, LeaderEpoch>> lineages;  // by partition; those above 0
    std::optional<std::string> tier_folder;
  };

  struct TrashedTier {
    int32_t partitions = 0;
    std::string folder;
  };

  // A copy is cheap, so that the files thread can encode it.
  struct Contents {
    int64_t index = 0;                 // Raft index of the recorded image; 0: there is no catalog
    std::optional<Defaults> defaults;  // nullopt: the file has no settings that govern deletion
    SharedMap<Uuid, Entry> topics;
    std::deque<Uuid> deleted;  // oldest first
    // Of `deleted`. It outlasts the trash, which a recovery empties.
    SharedMap<Uuid, TrashedTier> trashed;

    proto::TopicCatalog to_proto() const;
  };

  void record_topic(const metadata::Image& image, const metadata::TopicImage& topic);
  void record_configs(const metadata::Image& image, const metadata::TopicImage& topic);
  void record_defaults(const metadata::Image& image);
  void record_partition(const metadata::TopicImage& topic, int32_t index);
  void record_tier(const metadata::Image& image, const metadata::TopicImage& topic);
  void record_deletion(const metadata::Image& image, const Uuid& id);

  storage::Disk& disk_;
  const std::string path_;
  partition::FileWorker& files_;
  Contents contents_;
  bool following_ = false;  // the previous image was recorded
  bool outdated_ = false;
  bool writing_ = false;
  uint64_t damaged_ = 0;
  std::string trouble_;
};

}  // namespace barnabas::directories
