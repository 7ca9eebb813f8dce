// The open replicas of this broker, and the queue of those that need a tick (replica/activity.h).
// Thread-safe, but only the metadata loop inserts and erases. Lookups read an immutable snapshot.

#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "broker/partition/shell/partition_shell.h"
#include "common/mutex.h"
#include "common/published.h"
#include "common/shared_map.h"

namespace barnabas::partition {

using metadata::TopicPartition;
using Shell = std::shared_ptr<PartitionShell>;
using Shells = std::shared_ptr<const std::vector<Shell>>;

class ReplicaTable final : public ActiveReplicas {
 public:
  Shell find(const TopicPartition& id) const;  // nullptr: not open
  // A snapshot, sorted by id, so that operations on all replicas run in a deterministic order.
  Shells all() const;
  std::vector<Shell> of_topic(const Uuid& topic) const;  // sorted by index
  // Replaces a replica with the same id, which recovery finds if a directory was copied by hand.
  void insert(const Shell& shell);
  void erase(const TopicPartition& id);

  void add_active(std::shared_ptr<Partition> replica) override;
  std::vector<Shell> take_active(size_t at_most);

 private:
  using Map = SharedMap<TopicPartition, Shell>;

  void publish();

  Mutex active_mutex_;
  // Each active replica is here once, unless upkeep is ticking it.
  std::deque<std::weak_ptr<Partition>> active_ GUARDED_BY(active_mutex_);

  Map partitions_;  // on the metadata loop
  Published<Map> published_;

  mutable Mutex mutex_;
  uint64_t changes_ GUARDED_BY(mutex_) = 0;
  mutable Shells sorted_ GUARDED_BY(mutex_);  // cached list of `published_`; nullptr: stale
};

}  // namespace barnabas::partition
