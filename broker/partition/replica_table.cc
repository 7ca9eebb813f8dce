#include "broker/partition/replica_table.h"

#include <glog/logging.h>

#include <algorithm>

namespace barnabas::partition {

Shell ReplicaTable::find(const TopicPartition& id) const {
  MutexLock lock(mutex_);
  auto found = partitions_.find(id);
  return found == partitions_.end() ? nullptr : found->second;
}

Shells ReplicaTable::all() const {
  auto out = std::make_shared<std::vector<Shell>>();
  uint64_t changes = 0;
  {
    MutexLock lock(mutex_);
    if (sorted_ != nullptr) {
      CHECK_EQ(sorted_->size(), partitions_.size());
      return sorted_;
    }
    changes = changes_;
    out->reserve(partitions_.size());
    for (const auto& [id, shell] : partitions_) out->push_back(shell);
  }
  std::sort(out->begin(), out->end(),
            [](const Shell& a, const Shell& b) { return a->id() < b->id(); });
  MutexLock lock(mutex_);
  if (changes == changes_) sorted_ = out;
  return out;
}

void ReplicaTable::insert(const Shell& shell) {
  add_active(shell);
  Shells outdated;
  MutexLock lock(mutex_);
  outdated = invalidate();
  partitions_[shell->id()] = shell;
}

void ReplicaTable::erase(const TopicPartition& id) {
  Shells outdated;
  MutexLock lock(mutex_);
  outdated = invalidate();
  const size_t erased = partitions_.erase(id);
  CHECK_EQ(erased, 1u);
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
