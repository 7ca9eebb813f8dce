// Administers the stored state of share partitions from any broker. A share partition is one
// partition as one share group sees it. Each call finds the share coordinators, creates
// __share_group_state if necessary, and retries until kTimeout.
//
// Call on an I/O loop. `done` runs on that loop,
// once, never synchronously, with one result per partition in argument order. It does not
// run if the broker stops first. Every call is safe to repeat. The errors are:
//
//   COORDINATOR_NOT_AVAILABLE    timed out; the change may still take effect
//   UNKNOWN_TOPIC_OR_PARTITION   the partition does not exist
//   INVALID_REQUEST              the group id is empty or too long, or an offset is negative
//   POLICY_VIOLATION             the coordinator stores too many share partitions
//
// The state of a deleted topic is removed automatically. Leaders notice a reset or a deletion
// before they deliver a record to a new share session.

#pragma once

#include <absl/functional/any_invocable.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/ids.h"
#include "kafka/errors.h"
#include "kafka/extensions/share_status.h"
#include "metadata/image.h"

namespace barnabas::share {

struct NewStart {
  metadata::TopicPartition partition;
  Offset offset;
};

struct Summary {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  // kNoOffset: there is no state, or no consumer has fetched yet.
  Offset start_offset = kNoOffset;
  // Of the last leader that loaded the state.
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  // The offsets from the start offset to the high watermark whose delivery is not complete. -1:
  // there is no start offset, or the partition's leader did not respond.
  int64_t lag = -1;
  kafka::ShareStatus status{};
};

class StateAdmin {
 public:
  static constexpr Duration kTimeout = std::chrono::seconds(10);

  using Done = absl::AnyInvocable<void(std::vector<kafka::ErrorCode>)>;
  using Summarized = absl::AnyInvocable<void(std::vector<Summary>)>;

  virtual ~StateAdmin() = default;

  // Creates the state where there is none, and leaves existing state unchanged. A leader delivers
  // nothing from a share partition without state. The first fetch sets the start offset, by
  // share.auto.offset.reset.
  virtual void initialize(std::string group, std::vector<metadata::TopicPartition> partitions,
                          Executor& loop, Done done) = 0;
  // Creates or replaces the state. Delivery counts and pending dead letters are discarded. The
  // caller checks that the group is empty.
  virtual void reset(std::string group, std::vector<NewStart> starts, Executor& loop,
                     Done done) = 0;
  // Succeeds where there is no state, also for a deleted topic.
  virtual void erase(std::string group, std::vector<metadata::TopicPartition> partitions,
                     Executor& loop, Done done) = 0;
  virtual void summarize(std::string group, std::vector<metadata::TopicPartition> partitions,
                         Executor& loop, Summarized done) = 0;
};

}  // namespace barnabas::share
