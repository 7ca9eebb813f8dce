// Explains what share.ordering=key and share.delivery.delay.ms do to a group, for the CLI and the
// console. All text is escaped.

#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "client/share/share_admin.h"

namespace barnabas::client {

inline constexpr size_t kMaxHeldKeysRead = 10;
inline constexpr size_t kMaxHeldKeyBytes = 200;
inline constexpr size_t kMaxRetentionsChecked = 100;

// Sets `held_key` by fetching the record, so the broker checks that this user may read the topic.
void read_held_keys(WireCluster& cluster, ShareOffsets& offsets);
// For a partition with `held_records`.
std::string held_text(const TopicPartition& id, const SharePartitionView& partition);

// One sentence for each topic of the group whose retention does not exceed the group's delay.
// Leaves out the topics whose settings this user may not read.
std::vector<std::string> retention_warnings(WireCluster& cluster,
                                            const std::vector<ConfigValue>& group_settings,
                                            const ShareOffsets& offsets);

}  // namespace barnabas::client
