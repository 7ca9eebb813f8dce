// The Catalog of a broker: its metadata image. Thread-safe.

#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "broker/group/assignment/catalog.h"
#include "broker/session/controller_session.h"
#include "metadata/image.h"

namespace barnabas::group {

class ImageCatalog final : public Catalog {
 public:
  // `file`: the defaults from this broker's configuration file (BrokerConfig::topic_defaults).
  ImageCatalog(const broker::ControllerSession& session, BrokerId self, metadata::ConfigMap file)
      : session_(session), self_(self), file_(std::move(file)) {}

  // On the metadata loop, after the image has changed.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);

  uint64_t version() const override { return version_.load(std::memory_order_acquire); }
  std::optional<TopicInfo> topic_by_name(std::string_view name) const override;
  std::optional<TopicInfo> topic(const Uuid& id) const override;
  std::string stored_name(const Uuid& id) const override;
  void each_topic(absl::FunctionRef<void(const std::string& name)> visit) const override;
  bool offsets_have_topic_ids() const override;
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
};

}  // namespace barnabas::group
