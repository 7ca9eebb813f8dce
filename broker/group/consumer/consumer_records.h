// The records of consumer groups in __consumer_offsets, in Kafka's formats:
//
//   id  key             value
//    3  group           group epoch, hash of the subscribed topics
//    5  group, member   subscription and other metadata
//    6  group           assignment epoch and time
//    7  group, member   target assignment
//    8  group, member   member epoch and state, assigned and revoking partitions
//   16  group, regex    matching topics

#pragma once

#include <absl/status/status.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/consumer/consumer_group.h"
#include "broker/group/state/replayed_groups.h"

namespace barnabas::group {

// The records for group.changes. They may be split over batches, of which a crash keeps a prefix,
// so the order matters: the group epoch comes before the targets, the assignment epoch after them,
// and last the member epochs that refer to it. Then a partial assignment is computed again.
std::vector<LogRecord> changed_records(const ConsumerGroup& group);
std::vector<LogRecord> all_records(const ConsumerGroup& group);

class ReplayedConsumerGroups {
 public:
  // Ignores records of other kinds. DATA_LOSS: the record is damaged.
  absl::Status replay(std::string_view key, std::optional<std::string_view> value);
  // The groups that exist.
  std::vector<std::string> ids() const;
  std::unique_ptr<ConsumerGroup> restore(Group& base) const;
  void clear() { groups_.clear(); }

 private:
  ReplayedGroups groups_;
};

}  // namespace barnabas::group
