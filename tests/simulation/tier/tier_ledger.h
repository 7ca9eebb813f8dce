// The tiers that the controllers have committed. Judges every commit, upload and deletion, and each
// replica's local log, against them (S39 to S41, S43, S44, S46, S75).

#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "broker/tier/objects/manifest.h"
#include "tests/simulation/checks/findings.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class TierLedger {
 public:
  // Committed records that the store cannot supply, so the replicas have their last copies.
  struct Loss {
    std::string key;
    Offset first;
    Offset end;
  };
  struct Partition {
    std::string topic;
    metadata::TopicPartition id;
    metadata::TierState state{};
    LeaderEpoch epoch = kNoLeaderEpoch;
    std::map<std::string, Offset> keys{};     // of the manifest and its objects, with their ends
    std::map<Offset, std::string> batches{};  // all that were ever committed, by last offset
    std::optional<Loss> loss{};               // until a commit replaces or deletes these records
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
  // A scenario has removed a manifest with its objects, so the next one lists absent objects.
  void expect_absent_objects() { expects_absent_ = true; }
  // The store has its damaged objects back. Missing ones stay lost.
  void forget_damage();

  // Called for a committed upload that no broker has heard of. It may damage the store, and then
  // returns the loss. The objects from `first_new` on have not been part of the tier before.
  std::function<std::optional<Loss>(const Partition&, const tier::Manifest&, int first_new)>
      on_upload;

 private:
  void follow(Partition& known, const metadata::PartitionImage& state);
  absl::Status read_manifest(Partition& known);
  void offer_upload(Partition& known, const metadata::TierState& before);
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
  std::map<std::string, Partition> trashed_;                 // their objects must stay (S70)
  std::map<std::string, Instant> retired_;                   // folders, and since when
  std::map<metadata::TopicPartition, Offset> highest_ends_;  // in any generation
  uint64_t commits_ = 0;
  bool expects_absent_ = false;
};

}  // namespace barnabas::simulation
