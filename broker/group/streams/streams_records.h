// The records of streams groups in __consumer_offsets, in Kafka's formats:
//
//   id  key             value
//   17  group           group epoch, hash of the topics, whether they are ready, standby count
//   19  group, member   process, endpoint and other metadata
//   20  group           assignment epoch and time
//   21  group, member   target tasks
//   22  group, member   member epoch and state, assigned and revoking tasks
//   23  group           topology

#pragma once

#include <memory>
#include <vector>

#include "broker/group/state/replayed_groups.h"
#include "broker/group/streams/streams_group.h"

namespace barnabas::group {

// The records for `changes`. They may be split over batches, of which a crash keeps a prefix, so
// the order matters: the group epoch comes before the targets, the assignment epoch after them, and
// last the member epochs that refer to it. Then a partial assignment is computed again.
std::vector<LogRecord> streams_records(const StreamsGroup& group,
                                       const StreamsGroup::Changes& changes);
StreamsGroup::Changes everything_of(const StreamsGroup& group);

// Ignores records of other kinds. DATA_LOSS: the record is damaged.
absl::Status replay_streams_record(std::string_view key, std::optional<std::string_view> value,
                                   ReplayedGroups& groups);
std::vector<std::string> replayed_streams_groups(const ReplayedGroups& groups);
std::unique_ptr<StreamsGroup> restore_streams_group(Group& base, const ReplayedGroups& groups);

}  // namespace barnabas::group
