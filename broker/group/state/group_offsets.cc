#include "broker/group/state/group_offsets.h"

#include "common/topic_names.h"

namespace barnabas::group {

void GroupOffsets::Size::add(const StoredOffset& offset) {
  ++offsets;
  metadata_bytes += offset.metadata.size();
}

void GroupOffsets::Size::remove(const StoredOffset& offset) {
  --offsets;
  metadata_bytes -= offset.metadata.size();
}

void GroupOffsets::append(const OffsetChange& change, AppendId id) {
  if (uncommitted_ == nullptr) uncommitted_ = std::make_unique<Uncommitted>();
  (*uncommitted_)[{change.topic, change.partition}] = {id, change.value};
}

std::optional<Uuid> GroupOffsets::commit(OffsetChange change, AppendId id) {
  if (uncommitted_ != nullptr) {
    const auto newest = uncommitted_->find({change.topic, change.partition});
    if (newest != uncommitted_->end() && newest->second.id <= id) uncommitted_->erase(newest);
    if (uncommitted_->empty()) uncommitted_.reset();
  }
  positions_ = nullptr;
  std::optional<Uuid> replaced;
  if (const StoredOffset* old = find_committed(change.topic, change.partition)) {
    replaced = old->topic_id;
    committed_size_.remove(*old);
  }
  if (change.value.has_value()) {
    committed_size_.add(*change.value);
    committed_[change.topic][change.partition] = *std::move(change.value);
  } else if (replaced.has_value()) {
    const auto topic = committed_.find(change.topic);
    topic->second.erase(change.partition);
    if (topic->second.empty()) committed_.erase(topic);
  }
  return replaced;
}

const StoredOffset* GroupOffsets::find_committed(std::string_view topic, int32_t partition) const {
  const auto partitions = committed_.find(topic);
  if (partitions == committed_.end()) return nullptr;
  const auto offset = partitions->second.find(partition);
  return offset == partitions->second.end() ? nullptr : &offset->second;
}

Positions GroupOffsets::positions() const {
  if (positions_ != nullptr) return positions_;
  std::vector<TopicPositions> topics;
  for (const auto& [topic, partitions] : committed_) {
    if (is_trash_name(topic)) continue;
    auto& offsets = topics.emplace_back(TopicPositions{topic, {}}).offsets;
    offsets.reserve(partitions.size());
    for (const auto& [index, offset] : partitions) offsets.emplace_back(index, offset.offset);
  }
  positions_ = std::make_shared<const std::vector<TopicPositions>>(std::move(topics));
  return positions_;
}

const StoredOffset* GroupOffsets::find_working(const std::string& topic, int32_t partition) const {
  if (uncommitted_ != nullptr) {
    const auto newest = uncommitted_->find({topic, partition});
    if (newest != uncommitted_->end()) {
      const std::optional<StoredOffset>& value = newest->second.value;
      return value.has_value() ? &*value : nullptr;
    }
  }
  return find_committed(topic, partition);
}

GroupOffsets::Size GroupOffsets::working_size() const {
  Size size = committed_size_;
  if (uncommitted_ == nullptr) return size;
  for (const auto& [place, appended] : *uncommitted_) {
    if (const StoredOffset* old = find_committed(place.first, place.second)) size.remove(*old);
    if (appended.value.has_value()) size.add(*appended.value);
  }
  return size;
}

void GroupOffsets::each_working(Visit visit, const StoredNames* only) const {
  if (uncommitted_ == nullptr) return each_committed(visit, only);
  each_committed(
      [&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
        if (!uncommitted_->contains({topic, partition})) visit(topic, partition, offset);
      },
      only);
  each_uncommitted([&](const std::string& topic, int32_t partition, const StoredOffset& offset) {
    if (only == nullptr || only->contains(topic)) visit(topic, partition, offset);
  });
}

void GroupOffsets::each_committed(Visit visit, const StoredNames* only) const {
  const auto visit_topic = [&](const Topics::value_type& topic) {
    for (const auto& [partition, offset] : topic.second) visit(topic.first, partition, offset);
  };
  if (only != nullptr && only->size() < committed_.size()) {
    for (const std::string& name : *only) {
      if (const auto found = committed_.find(name); found != committed_.end()) visit_topic(*found);
    }
    return;
  }
  for (const auto& topic : committed_) {
    if (only == nullptr || only->contains(topic.first)) visit_topic(topic);
  }
}

void GroupOffsets::each_uncommitted(Visit visit) const {
  if (uncommitted_ == nullptr) return;
  for (const auto& [place, appended] : *uncommitted_) {
    if (appended.value.has_value()) visit(place.first, place.second, *appended.value);
  }
}

}  // namespace barnabas::group
