// A Catalog that a test fills.

#pragma once

#include <array>
#include <map>
#include <string>
#include <utility>

#include "broker/group/assignment/catalog.h"
#include "common/topic_names.h"

namespace barnabas::group {

class FakeCatalog final : public Catalog {
 public:
  // Creates the topic, or changes its number of partitions. Returns its id.
  Uuid set_topic(const std::string& name, int32_t partitions) {
    TopicInfo& topic = topics_[name];
    if (topic.id.is_none()) {
      ++ids_;
      created_[name] = version_ + 1;
      topic.id = Uuid(std::array<uint8_t, 16>{static_cast<uint8_t>(ids_ * 37),
                                              static_cast<uint8_t>(ids_ >> 8U), 0, 1});
    }
    topic.name = name;
    topic.partitions = partitions;
    ++version_;
    return topic.id;
  }
  void delete_topic(const std::string& name) {
    topics_.erase(name);
    ++version_;
  }
  void move_to_trash(const std::string& name) {
    trash_[topics_.at(name).id] = topics_.at(name).partitions;
    delete_topic(name);
  }
  void undelete(const Uuid& id, const std::string& name) {
    topics_[name] = {id, name, trash_.at(id)};
    created_[name] = version_ + 1;
    purge(id);
  }
  void purge(const Uuid& id) {
    trash_.erase(id);
    ++version_;
  }
  // For all groups.
  void set_settings(metadata::ConsumerGroupSettings settings) {
    consumer_ = std::move(settings);
    ++version_;
  }
  void set_settings(metadata::ShareGroupSettings settings) {
    share_ = std::move(settings);
    ++version_;
  }
  void set_settings(metadata::StreamsGroupSettings settings) {
    streams_ = settings;
    ++version_;
  }

  uint64_t version() const override { return version_; }
  std::optional<TopicInfo> topic_by_name(std::string_view name) const override {
    ++lookups;
    const auto found = topics_.find(name);
    if (found == topics_.end()) return std::nullopt;
    return found->second;
  }
  std::optional<TopicInfo> topic(const Uuid& id) const override {
    for (const auto& [name, info] : topics_) {
      if (info.id == id) return info;
    }
    return std::nullopt;
  }
  std::string stored_name(const Uuid& id) const override {
    ++lookups;
    return trash_.contains(id) ? trash_name(id) : topic(id).value_or(TopicInfo()).name;
  }
  void each_topic(absl::FunctionRef<void(const std::string& name)> visit) const override {
    for (const auto& [name, info] : topics_) visit(name);
    names_listed += topics_.size();
  }
  std::optional<std::vector<std::string>> created_since(uint64_t version) const override {
    if (version == 0) return std::nullopt;
    std::vector<std::string> names;
    for (const auto& [name, at] : created_) {
      if (at > version) names.push_back(name);
    }
    names_listed += names.size();
    return names;
  }
  CopiedOffsetBounds copied_offset_bounds(std::string_view, int32_t) const override {
    return copied;
  }
  metadata::ConsumerGroupSettings consumer_settings(std::string_view) const override {
    return consumer_;
  }
  metadata::ShareGroupSettings share_settings(std::string_view) const override { return share_; }
  metadata::StreamsGroupSettings streams_settings(std::string_view) const override {
    return streams_;
  }

  CopiedOffsetBounds copied;
  mutable size_t names_listed = 0;
  mutable size_t lookups = 0;  // calls of topic_by_name() and stored_name()

 private:
  std::map<std::string, TopicInfo, std::less<>> topics_;
  std::map<std::string, uint64_t> created_;  // the version
  std::map<Uuid, int32_t> trash_;            // partitions by topic
  metadata::ConsumerGroupSettings consumer_;
  metadata::ShareGroupSettings share_;
  metadata::StreamsGroupSettings streams_;
  uint64_t version_ = 1;
  uint32_t ids_ = 0;
};

}  // namespace barnabas::group
