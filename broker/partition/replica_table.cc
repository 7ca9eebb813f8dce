#include "broker/partition/replica_table.h"

#include <glog/logging.h>

#include <utility>

namespace barnabas::partition {

Shell ReplicaTable::find(const TopicPartition& id) const {
  const std::shared_ptr<const Map> open = published_.get();
  const Shell* found = open->get(id);
  return found == nullptr ? nullptr : *found;
}

Shells ReplicaTable::all() const {
  uint64_t changes = 0;
  {
    MutexLock lock(mutex_);
    if (sorted_ != nullptr) return sorted_;
    changes = changes_;
  }
  const std::shared_ptr<const Map> open = published_.get();
  auto out = std::make_shared<std::vector<Shell>>();
  out->reserve(open->size());
  for (const auto& [id, shell] : *open) out->push_back(shell);
  MutexLock lock(mutex_);
  if (changes == changes_) sorted_ = out;
  return out;
}

std::vector<Shell> ReplicaTable::of_topic(const Uuid& topic) const {
  const std::shared_ptr<const Map> open = published_.get();
  std::vector<Shell> out;
  for (auto next = open->lower_bound({topic, PartitionIndex{0}});
       next != open->end() && next->first.topic == topic; ++next) {
    out.push_back(next->second);
  }
  return out;
}

void ReplicaTable::insert(const Shell& shell) {
  add_active(shell);
  partitions_[shell->id()] = shell;
  publish();
}

void ReplicaTable::erase(const TopicPartition& id) {
  CHECK(partitions_.erase(id));
  publish();
}

void ReplicaTable::publish() {
  published_.set(partitions_);
  Shells outdated;  // freed after unlocking
  MutexLock lock(mutex_);
  ++changes_;
  outdated = std::exchange(sorted_, nullptr);
}

void ReplicaTable::add_active(std::shared_ptr<Partition> replica) {
  MutexLock lock(active_mutex_);
  active_.emplace_back(replica);
}

std::vector<Shell> ReplicaTable::take_active(size_t at_most) {
  std::vector<Shell> taken;
  MutexLock lock(active_mutex_);
  for (; !active_.empty() && taken.size() < at_most; active_.pop_front()) {
    if (auto alive = active_.front().lock()) {
      taken.push_back(std::static_pointer_cast<PartitionShell>(std::move(alive)));
    }
  }
  return taken;
}

}  // namespace barnabas::partition
