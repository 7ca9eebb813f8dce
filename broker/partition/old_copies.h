// The copies that this broker has set aside for a replacement: damaged replicas, and those of a
// disk that returned after a rebuild began. Until the replacement is in sync, such a copy may be
// the best one left, so it does not expire (S48). Runs on the metadata loop.
//
//   *-old --the replacement is in sync, or the partition has left this broker--> *-stray
//         --an unclean election or a quorum recovery came first----------------> *-kept
//
// A copy's name holds all its state, so that setting it aside is one rename, also on a full disk.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/partition/replica_lifecycle.h"

namespace barnabas::partition {

class OldCopies {
 public:
  OldCopies(const PartitionsOptions& options, LogDirStorage& directory, FileWorker& worker,
            ReplicaLifecycle& lifecycle)
      : options_(options), directory_(directory), worker_(worker), lifecycle_(lifecycle) {}

  // Call for each image, before set_aside(). tick() reads `image` again.
  void image_changed(const metadata::Image& image) { image_ = &image; }
  // Retires a replica that another log on this broker replaces.
  void set_aside(Retirement retirement, const metadata::PartitionImage& state);
  void tick();
  // The directory has gone offline.
  void abandon();

 private:
  struct Copy {
    std::string name;
    std::string stem;  // the name without the parts below
    TopicPartition id;
    Lineage lineage;
  };

  static std::optional<Copy> parse(const std::string& name);
  bool is_replaced(const metadata::PartitionImage& state) const;
  // The copy's next suffix. nullptr: it stays.
  const char* next_suffix(const Copy& copy) const;
  void rename_and_list(std::vector<std::pair<std::string, std::string>> renames);
  void report();

  const PartitionsOptions& options_;
  LogDirStorage& directory_;
  FileWorker& worker_;
  ReplicaLifecycle& lifecycle_;
  const metadata::Image* image_ = nullptr;
  std::vector<Copy> copies_;
  bool is_stale_ = true;  // the directory may have copies that `copies_` lacks
  bool is_busy_ = false;
};

}  // namespace barnabas::partition
