// The commands of the share coordinator. Each concerns one share partition, and corresponds to one
// partition of a *ShareGroupState request.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/share/delivery/stored_state.h"
#include "kafka/errors.h"
#include "kafka/extensions/share_status.h"
#include "metadata/image.h"

namespace barnabas::share {

inline constexpr size_t kMaxGroupIdBytes = 1024;

struct Key {
  metadata::TopicPartition partition;
  std::string group;

  // "group:topicId:partition". As in Kafka, its hash selects the partition of kShareStateTopic.
  std::string text() const;
  friend auto operator<=>(const Key&, const Key&) = default;
};

// In a leader's log, all records from `end` on have a leader epoch above `epoch`.
struct EpochBoundary {
  int32_t epoch = 0;
  int64_t end = 0;
  friend bool operator==(const EpochBoundary&, const EpochBoundary&) = default;
};
inline constexpr size_t kMaxEpochBoundaries = 256;

struct Command {
  enum class Kind {
    // Without `start`: creates the state if there is none. With it: replaces the state, unless
    // `state_epoch` is not above the stored one (FENCED_STATE_EPOCH).
    kInitialize,
    // Returns the state and fences earlier leaders. FENCED_LEADER_EPOCH: there is a later one.
    // GROUP_ID_NOT_FOUND: there is no state. First truncates the state by `boundaries`.
    kRead,
    // Merges the changes. FENCED_LEADER_EPOCH as above. FENCED_STATE_EPOCH: the state was replaced
    // or deleted since this leader read it.
    kWrite,
    kDelete,
    kSummarize,
  };

  Command(Kind command_kind, Key command_key)
      : kind(command_kind), key(std::move(command_key)), route(key.text()) {}

  Kind kind;
  Key key;
  std::string route;  // key.text()
  int32_t state_epoch = -1;
  int32_t leader_epoch = -1;
  int64_t start = -1;
  std::vector<StateBatch> batches;
  std::string dead_letter_error;
  kafka::HeldKey held;
  // Of kRead, by descending epoch. An entry also holds for the epochs up to the previous entry's,
  // and the last one for all lower epochs.
  std::vector<EpochBoundary> boundaries;
};

struct Result {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  int32_t state_epoch = -1;  // -1: there is no state
  int32_t leader_epoch = -1;
  int64_t start = -1;
  std::vector<StateBatch> batches{};  // of kRead
  int64_t complete = 0;               // of kSummarize: completed offsets above `start`
  kafka::ShareStatus status{};        // of kSummarize
};

}  // namespace barnabas::share
