#include "broker/group/state/pending_offsets.h"

#include <algorithm>
#include <utility>

namespace barnabas::group {

void PendingOffsets::add(ProducerId producer, const std::string& group, OffsetChange change) {
  Key key{group, std::move(change.topic), change.partition};
  std::vector<Pending>& offsets = by_key_[key];
  std::erase_if(offsets, [&](const Pending& one) { return one.producer == producer; });
  offsets.push_back({producer, std::move(change.value)});
  by_producer_[producer].insert(std::move(key));
}

void PendingOffsets::supersede(const std::string& group, const OffsetChange& change) {
  if (!by_key_.empty()) by_key_.erase({group, change.topic, change.partition});
}

std::vector<OffsetRecord> PendingOffsets::end(ProducerId producer, bool commit) {
  std::vector<OffsetRecord> effective;
  const auto written = by_producer_.extract(producer);
  if (written.empty()) return effective;
  for (const Key& key : written.mapped()) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) continue;
    std::vector<Pending>& offsets = found->second;
    const auto own = std::ranges::find(offsets, producer, &Pending::producer);
    if (own == offsets.end()) continue;
    if (commit) {
      const auto& [group, topic, partition] = key;
      effective.push_back({group, {topic, partition, std::move(own->value)}});
    }
    offsets.erase(commit ? offsets.begin() : own, own + 1);
    if (offsets.empty()) by_key_.erase(found);
  }
  return effective;
}

bool PendingOffsets::contains(const std::string& group) const {
  const auto first = by_key_.lower_bound({group, "", INT32_MIN});
  return first != by_key_.end() && std::get<0>(first->first) == group;
}

void PendingOffsets::each(
    const std::string& group,
    absl::FunctionRef<void(const std::string& topic, int32_t partition)> visit) const {
  for (auto next = by_key_.lower_bound({group, "", INT32_MIN}); next != by_key_.end(); ++next) {
    const auto& [owner, topic, partition] = next->first;
    if (owner != group) return;
    visit(topic, partition);
  }
}

void PendingOffsets::each_of_all(Visit visit) const {
  for (const auto& [key, offsets] : by_key_) {
    const auto& [group, topic, partition] = key;
    for (const Pending& one : offsets)
      visit(group, topic, partition, one.value.value_or(StoredOffset()));
  }
}

void PendingOffsets::clear() {
  by_key_.clear();
  by_producer_.clear();
}

}  // namespace barnabas::group
