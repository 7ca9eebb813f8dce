// The tiers that the controllers have committed. Judges every commit, upload and deletion, and each
// replica's local log, against them (S39 to S41, S43, S44, S46).

#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/simulation/checks/findings.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class TierLedger {
 public:
  struct Partition {
    std::string topic;
    metadata::TopicPartition id;
    metadata::TierState state{};
    LeaderEpoch epoch = kNoLeaderEpoch;
    std::set<std::string> keys{};             // of the manifest and its objects
    std::map<Offset, std::string> batches{};  // all that were ever committed, by last offset
  };

  // While `files_are_damaged` is true, local files are not compared with the tier.
  TierLedger(Cluster& cluster, Findings& findings, std::function<bool()> files_are_damaged);
  ~TierLedger();

  void committed(const metadata::Image& image);
  // A replica has changed. `elected`: it has just begun to lead.
  void shows(const std::string& broker, const metadata::TopicPartition& id,
             const partition::PartitionView& view, bool elected);
  // Compares every replica with its tier. Call it when all replicas are in sync.
  void judge();

  // By folder.
  const std::map<std::string, Partition>& partitions() const { return partitions_; }
  // Empty if the store has only what the tiers refer to.
  std::string garbage() const;
  uint64_t commits() const { return commits_; }

 private:
  void follow(Partition& known, const metadata::PartitionImage& state);
  absl::Status read_manifest(Partition& known);
  void uploading(const std::string& broker, const std::string& key, std::string_view bytes);
  void removed(const std::string& key);
  void compare(const std::string& broker, const Partition& known);
  std::shared_ptr<partition::Partition> replica(const std::string& broker, const Partition& known);

  Cluster& cluster_;
  Findings& findings_;
  const std::function<bool()> files_are_damaged_;
  LogIndex index_{0};
  std::string owner_;
  std::map<std::string, Partition> partitions_;
  std::map<std::string, Instant> retired_;                   // folders, and since when
  std::map<metadata::TopicPartition, Offset> highest_ends_;  // in any generation
  uint64_t commits_ = 0;
};

}  // namespace barnabas::simulation
