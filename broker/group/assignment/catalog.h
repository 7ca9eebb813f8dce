// A shard's read-only view of the cluster's metadata.
//
// Nothing is pushed to a shard. A group remembers the version() at which it last read its topics
// and settings, and reads them again on the first heartbeat after a change.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/uuid.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::group {

struct TopicInfo {
  Uuid id;
  std::string name;
  int32_t partitions = 0;
  friend bool operator==(const TopicInfo&, const TopicInfo&) = default;
};

// The bounds of the offsets that a mirror has copied for one partition (S110).
struct CopiedOffsetBounds {
  int64_t lowest_offset = 0;  // the log start at the promotion
  int64_t promoted_ms = 0;    // retention begins no earlier
  // No offset expires after this time, at which the mirror last renewed all that the source had.
  int64_t renewed_ms = INT64_MAX;
};

class Catalog {
 public:
  virtual ~Catalog() = default;

  // Grows when a topic is created, deleted or gets more partitions, and when group settings, ACLs
  // or feature levels change. Never 0. Read it before the data that it stands for.
  virtual uint64_t version() const = 0;
  virtual std::optional<TopicInfo> topic_by_name(std::string_view name) const = 0;
  virtual std::optional<TopicInfo> topic(const Uuid& id) const = 0;
  // The topic's name, or its trash_name() while it can be undeleted. Empty: it is gone for good.
  virtual std::string stored_name(const Uuid& id) const = 0;
  // In the order of the names. `visit` must not call the catalog.
  virtual void each_topic(absl::FunctionRef<void(const std::string& name)> visit) const = 0;
  // The names of the topics that were created or undeleted after `version`. nullopt: they are no
  // longer known, or older topics may have become visible, as after a change of the ACLs.
  virtual std::optional<std::vector<std::string>> created_since(uint64_t version) const = 0;
  virtual CopiedOffsetBounds copied_offset_bounds(std::string_view topic,
                                                  int32_t partition) const = 0;
  // The group's own settings, with this broker's defaults for the rest. The group need not exist.
  virtual metadata::ConsumerGroupSettings consumer_settings(std::string_view group) const = 0;
  virtual metadata::ShareGroupSettings share_settings(std::string_view group) const = 0;
  virtual metadata::StreamsGroupSettings streams_settings(std::string_view group) const = 0;
};

// The named topics that exist, in the order of `names`.
template <class Names>
std::vector<TopicInfo> existing_topics(const Catalog& catalog, const Names& names) {
  std::vector<TopicInfo> topics;
  for (const std::string& name : names) {
    if (auto topic = catalog.topic_by_name(name)) topics.push_back(*std::move(topic));
  }
  return topics;
}

// Changes when one of the topics is replaced or grows. Stored with the group epoch; 0: no topics.
int64_t metadata_hash(const std::vector<TopicInfo>& topics);

}  // namespace barnabas::group
