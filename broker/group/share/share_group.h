// The state of one share group, and its records in __consumer_offsets (Kafka's formats).

#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/assignment/subscriptions.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/modern_member.h"

namespace barnabas::group {

// Its target is not stored, and it has no instance id or rebalance timeout.
using ShareMember = ModernMember;

// Partitions [0, tracked) may have delivery state, and [0, initialized) do. A partition is tracked
// before its state is created and until it is erased, so a deletion never misses any. Only
// initialized partitions are assigned.
struct ShareTopic {
  std::string name;
  int32_t tracked = 0;
  int32_t initialized = 0;
};

struct ShareGroup {
  int32_t epoch = 0;
  Members<ShareMember> members;
  Subscriptions subscriptions;
  std::map<Uuid, ShareTopic> topics;

  // Not stored.
  AppendId last_append = 0;
  std::vector<std::pair<std::string, Uuid>> indexed;  // its entries in ShareGroups' index of topics
  uint64_t catalog_version = 0;                       // 0: `settings` and `subscribed` are stale
  metadata::ShareGroupSettings settings;
  std::vector<TopicInfo> subscribed;  // the tracked topics that some member names
  bool needs_assignment = true;
  bool awaits_state = false;  // a subscribed partition is not initialized
  std::optional<ShareOperation> operation;
  Instant operation_deadline{};
  Instant next_initialization{};
  kafka::ErrorCode initialization_error = kafka::ErrorCode::kNone;

  ShareMember& find_or_add(std::string_view member_id);
  void remove(const ShareMember& member);
  void subscribe(ShareMember& member, std::vector<std::string> names);
};

using ShareGroupMap = std::map<std::string, ShareGroup, std::less<>>;

// A null argument makes a tombstone. The epoch record is a group's first, and its tombstone the
// last.
LogRecord share_epoch_record(std::string_view id, const ShareGroup* group);
LogRecord share_topics_record(std::string_view id, const ShareGroup* group);
LogRecord share_member_record(std::string_view id, std::string_view member_id,
                              const ShareMember* member);
LogRecord share_assignment_record(std::string_view id, std::string_view member_id,
                                  const ShareMember* member);

// Ignores records of other kinds. DATA_LOSS: the record is damaged.
absl::Status replay_share_record(std::string_view key, std::optional<std::string_view> value,
                                 ShareGroupMap& groups);

}  // namespace barnabas::group
