// The offsets of one group: the committed ones, and the changes that are appended to the log but
// not yet committed (S26).
//
// Reads see only committed offsets. Decisions, such as whether there is anything to delete, see the
// working offsets: for each partition the newest appended change, else the committed offset.
//
// Plain data: no clock, no log.

#pragma once

#include <absl/container/btree_map.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/state/commands.h"
#include "common/uuid.h"

namespace barnabas::group {

struct StoredOffset {
  int64_t offset = -1;
  int32_t leader_epoch = -1;
  std::string metadata;
  int64_t commit_timestamp_ms = -1;
  int64_t expire_timestamp_ms = -1;  // -1: by the broker's retention
  Uuid topic_id{};                   // none: stored before metadata.version 8

  friend bool operator==(const StoredOffset&, const StoredOffset&) = default;
};

// One partition's offset, as stored in a record; no value: deleted.
struct OffsetChange {
  std::string topic;
  int32_t partition = 0;
  std::optional<StoredOffset> value;
};

// The committed offsets of one topic, without their details, for metrics.
struct TopicPositions {
  std::string topic;
  std::vector<std::pair<int32_t, int64_t>> offsets;  // partition and offset
};
using Positions = std::shared_ptr<const std::vector<TopicPositions>>;

// Names under which offsets are stored: those of topics, and trash names.
using StoredNames = std::set<std::string>;

class GroupOffsets {
 public:
  using Partitions = absl::btree_map<int32_t, StoredOffset>;
  using Topics = absl::btree_map<std::string, Partitions, std::less<>>;
  struct Size {
    size_t offsets = 0;
    size_t metadata_bytes = 0;

    void add(const StoredOffset& offset);
    void remove(const StoredOffset& offset);
  };

  // The change is appended as part of `id`; ids only grow.
  void append(const OffsetChange& change, AppendId id);
  // The change, appended as part of `id`, is committed. Also for replay, with id 0. Returns the
  // topic id of the offset that it has replaced or deleted. Call it through GroupTable.
  std::optional<Uuid> commit(OffsetChange change, AppendId id);

  const Topics& committed() const { return committed_; }
  const StoredOffset* find_committed(std::string_view topic, int32_t partition) const;
  size_t committed_count() const { return committed_size_.offsets; }
  // Without the trash. Immutable, so any thread may read it, and the same until the next commit.
  Positions positions() const;

  const StoredOffset* find_working(const std::string& topic, int32_t partition) const;
  bool working_has(const std::string& topic, int32_t partition) const {
    return find_working(topic, partition) != nullptr;
  }
  Size working_size() const;
  bool working_empty() const { return working_size().offsets == 0; }
  using Visit = absl::FunctionRef<void(const std::string& topic, int32_t partition,
                                       const StoredOffset& offset)>;
  // With `only`, these two visit just the offsets that are stored under those names.
  void each_working(Visit visit, const StoredNames* only = nullptr) const;
  void each_committed(Visit visit, const StoredNames* only) const;
  void each_uncommitted(Visit visit) const;

 private:
  struct Appended {
    AppendId id = 0;
    std::optional<StoredOffset> value;
  };
  using Uncommitted = absl::btree_map<std::pair<std::string, int32_t>, Appended>;

  Topics committed_;
  Size committed_size_;
  mutable Positions positions_;  // a cache
  // Nearly always null, so that most groups spend no memory on it.
  std::unique_ptr<Uncommitted> uncommitted_;
};

}  // namespace barnabas::group
