// The Catalog of a broker: its metadata image. Thread-safe.

#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "broker/group/assignment/catalog.h"
#include "broker/session/controller_session.h"
#include "common/mutex.h"
#include "metadata/image.h"

namespace barnabas::group {

class ImageCatalog final : public Catalog {
 public:
  // Named limit: the names that created_since() remembers.
  static constexpr size_t kMaxRecentTopics = 10'000;

  // `file`: the defaults from this broker's configuration file (BrokerConfig::topic_defaults).
  ImageCatalog(const broker::ControllerSession& session, BrokerId self, metadata::ConfigMap file)
      : session_(session), self_(self), file_(std::move(file)) {}

  // On the metadata loop, after the image has changed.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  // The mirror has renewed each offset of this broker's groups that its source had at that time.
  void offsets_renewed(const Uuid& mirror, WallTime at);

  uint64_t version() const override { return version_.load(std::memory_order_acquire); }
  std::optional<TopicInfo> topic_by_name(std::string_view name) const override;
  std::optional<TopicInfo> topic(const Uuid& id) const override;
  std::string stored_name(const Uuid& id) const override;
  void each_topic(absl::FunctionRef<void(const std::string& name)> visit) const override;
  std::optional<std::vector<std::string>> created_since(uint64_t version) const override;
  CopiedOffsetBounds copied_offset_bounds(std::string_view topic, int32_t partition) const override;
  metadata::ConsumerGroupSettings consumer_settings(std::string_view group) const override;
  metadata::ShareGroupSettings share_settings(std::string_view group) const override;
  metadata::StreamsGroupSettings streams_settings(std::string_view group) const override;

 private:
  const broker::ControllerSession& session_;
  const BrokerId self_;
  const metadata::ConfigMap file_;
  std::atomic<uint64_t> version_{1};
  // As of the last change; on the metadata loop.
  size_t partition_count_ = 0;
  std::shared_ptr<const acl::AclSet> acls_;

  mutable Mutex mutex_;
  // Each topic that was created after version `recent_since_`, with its version, oldest first.
  std::deque<std::pair<uint64_t, std::string>> recent_ GUARDED_BY(mutex_);
  uint64_t recent_since_ GUARDED_BY(mutex_) = 1;
  std::map<Uuid, WallTime> renewed_ GUARDED_BY(mutex_);  // by mirror
};

}  // namespace barnabas::group
