#include "broker/group/image_catalog.h"

#include <utility>

#include "common/probe.h"
#include "common/topic_names.h"

namespace barnabas::group {
namespace {

std::optional<TopicInfo> info_of(const metadata::TopicImage* topic) {
  if (topic == nullptr) return std::nullopt;
  return TopicInfo{topic->id, topic->name, static_cast<int32_t>(topic->partitions.size())};
}

}  // namespace

void ImageCatalog::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  const bool topics =
      std::exchange(partition_count_, image.partition_count()) != image.partition_count() ||
      !delta.new_topics.empty() || !delta.removed_topics.empty() || !delta.purged_topics.empty();
  // The image never changes a set that is held here, so a change of the ACLs gives another pointer.
  const bool acls = std::exchange(acls_, image.acls()) != image.acls();
  const bool settings = metadata::affects_group_settings(delta);
  if (!topics && !acls && !settings && !delta.features && !delta.whole) return;
  const uint64_t next = version() + 1;
  const MutexLock lock(mutex_);
  for (const auto& [id, name] : delta.new_topics) recent_.emplace_back(next, name);
  for (; recent_.size() > kMaxRecentTopics; recent_.pop_front()) {
    recent_since_ = recent_.front().first;
  }
  if (acls || delta.features || delta.whole) {
    recent_.clear();
    recent_since_ = next;
  }
  version_.store(next, std::memory_order_release);
}

std::optional<std::vector<std::string>> ImageCatalog::created_since(uint64_t version) const {
  const MutexLock lock(mutex_);
  if (version < recent_since_) return std::nullopt;
  std::vector<std::string> names;
  for (auto one = recent_.rbegin(); one != recent_.rend() && one->first > version; ++one) {
    names.push_back(one->second);
  }
  return names;
}

std::optional<TopicInfo> ImageCatalog::topic_by_name(std::string_view name) const {
  std::optional<TopicInfo> info;
  session_.with_image(
      [&](const metadata::Image& image) { info = info_of(image.topic_by_name(name)); });
  return info;
}

std::optional<TopicInfo> ImageCatalog::topic(const Uuid& id) const {
  std::optional<TopicInfo> info;
  session_.with_image([&](const metadata::Image& image) { info = info_of(image.topic(id)); });
  return info;
}

std::string ImageCatalog::stored_name(const Uuid& id) const {
  std::string name;
  session_.with_image([&](const metadata::Image& image) {
    if (const metadata::TopicImage* topic = image.topic(id)) name = topic->name;
    if (image.trashed(id) != nullptr) name = trash_name(id);
  });
  return name;
}

void ImageCatalog::each_topic(absl::FunctionRef<void(const std::string& name)> visit) const {
  session_.with_image([&](const metadata::Image& image) {
    for (const auto& [name, id] : image.topics_by_name()) visit(name);
  });
}

void ImageCatalog::offsets_renewed(const Uuid& mirror, WallTime at) {
  const MutexLock lock(mutex_);
  renewed_[mirror] = at;
}

CopiedOffsetBounds ImageCatalog::copied_offset_bounds(std::string_view topic,
                                                      int32_t partition) const {
  metadata::Mirror mirror;
  session_.with_image([&](const metadata::Image& image) {
    const metadata::TopicImage* found = image.topic_by_name(topic);
    const metadata::PartitionImage* state =
        found == nullptr ? nullptr : image.partition({found->id, PartitionIndex{partition}});
    if (state != nullptr) mirror = state->mirror;
  });
  INJECTED_BUG("mirror: copied offsets are like any others", return {});
  if (!mirror) return {};
  // An undeleted topic may have lost its mirror.
  if (mirror->copied_end != kNoOffset || mirror->id.is_none()) {
    return {mirror->copied_start.value(), mirror->promoted_ms};
  }
  const MutexLock lock(mutex_);
  const auto renewed = renewed_.find(mirror->id);
  const bool is_renewed =
      renewed != renewed_.end() && !mirror->is_stopped() && !mirror->is_promoted();
  return {.renewed_ms = is_renewed ? renewed->second.time_since_epoch().count() : 0};
}

metadata::ConsumerGroupSettings ImageCatalog::consumer_settings(std::string_view group) const {
  metadata::ConsumerGroupSettings settings;
  session_.with_image([&](const metadata::Image& image) {
    settings = metadata::consumer_group_settings(image, group, self_, file_);
  });
  return settings;
}

metadata::ShareGroupSettings ImageCatalog::share_settings(std::string_view group) const {
  metadata::ShareGroupSettings settings;
  session_.with_image([&](const metadata::Image& image) {
    settings = metadata::share_group_settings(image, group, self_, file_);
  });
  return settings;
}

metadata::StreamsGroupSettings ImageCatalog::streams_settings(std::string_view group) const {
  metadata::StreamsGroupSettings settings;
  session_.with_image([&](const metadata::Image& image) {
    settings = metadata::streams_group_settings(image, group, self_, file_);
  });
  return settings;
}

}  // namespace barnabas::group
