#include "broker/group/state/pending_offsets.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/topic_names.h"

namespace barnabas::group {

void PendingOffsets::add(ProducerId producer, const std::string& group, OffsetChange change) {
  Key key{group, std::move(change.topic), change.partition};
  displace_other_topics(key, change.value);
  insert(std::move(key), {producer, std::move(change.value)});
}

void PendingOffsets::supersede(const std::string& group, const OffsetChange& change) {
  if (by_key_.empty()) return;
  const Key key{group, change.topic, change.partition};
  displace_other_topics(key, change.value);
  by_key_.erase(key);
}

void PendingOffsets::insert(Key key, Pending pending) {
  std::vector<Pending>& offsets = by_key_[key];
  std::erase_if(offsets, [&](const Pending& one) { return one.producer == pending.producer; });
  by_producer_[pending.producer].insert(std::move(key));
  offsets.push_back(std::move(pending));
}

void PendingOffsets::displace_other_topics(const Key& key,
                                           const std::optional<StoredOffset>& value) {
  INJECTED_BUG("group: a namesake supersedes a pending offset", return);
  if (!value.has_value() || value->topic_id.is_none()) return;
  auto taken = by_key_.extract(key);
  if (taken.empty()) return;
  for (Pending& one : taken.mapped()) {
    const Uuid id = one.value.has_value() ? one.value->topic_id : Uuid();
    Key place = key;
    if (!id.is_none() && id != value->topic_id) std::get<1>(place) = displaced_name(id);
    insert(std::move(place), std::move(one));
  }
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

void PendingOffsets::each_of_producer(ProducerId producer, Visit visit) const {
  const auto written = by_producer_.find(producer);
  if (written == by_producer_.end()) return;
  for (const Key& key : written->second) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) continue;
    const auto own = std::ranges::find(found->second, producer, &Pending::producer);
    if (own == found->second.end() || !own->value.has_value()) continue;
    const auto& [group, topic, partition] = key;
    visit(group, topic, partition, *own->value);
  }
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

void PendingOffsets::each_of(const std::string& group, Visit visit) const {
  each(group, [&](const std::string& topic, int32_t partition) {
    for (const Pending& one : by_key_.at({group, topic, partition})) {
      visit(group, topic, partition, one.value.value_or(StoredOffset()));
    }
  });
}

void PendingOffsets::clear() {
  by_key_.clear();
  by_producer_.clear();
}

}  // namespace barnabas::group
