// The stored state of one transactional id, and its record in __transaction_state.

#pragma once

#include <absl/status/statusor.h>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/coordinator/effects.h"
#include "common/uuid.h"

namespace barnabas::transaction {

// Kafka's numbers. Its states Dead and PrepareEpochFence are never stored, and not needed here.
enum class State : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
};
inline constexpr size_t kStateCount = 6;
// As Kafka spells it in DescribeTransactions.
const char* name_of(State state);

// No producer gets this epoch. It is reserved for the markers that end the last transaction of a
// producer id.
inline constexpr int16_t kFinalEpoch = INT16_MAX;

struct Producer {
  int64_t id = -1;
  int16_t epoch = -1;

  bool exists() const { return id >= 0; }
  bool exhausted() const { return epoch >= kFinalEpoch - 1; }
  friend bool operator==(const Producer&, const Producer&) = default;
};

struct NamedPartition {
  std::string topic;
  int32_t index = 0;
  // The marker goes to this topic, whichever name it has by then.
  Uuid topic_id{};
  friend auto operator<=>(const NamedPartition&, const NamedPartition&) = default;
};
using PartitionSet = std::set<NamedPartition>;

struct Metadata {
  Producer producer;  // while prepared: the id and epoch of the markers
  // The id and epoch before the last bump, if their owner may still continue: it may have missed
  // the response, or its transaction timed out. Unset once a new instance has fenced it.
  Producer previous;
  int64_t next_producer_id = -1;  // while prepared with kFinalEpoch: replaces producer.id
  int32_t timeout_ms = 0;
  State state = State::kEmpty;
  int8_t version = 0;  // 2: the transaction uses the protocol of KIP-890; else 0
  PartitionSet partitions;
  int64_t updated_ms = -1;
  int64_t started_ms = -1;

  bool prepared() const { return state == State::kPrepareCommit || state == State::kPrepareAbort; }
  bool open() const { return state == State::kOngoing || prepared(); }
  bool commits() const { return state == State::kPrepareCommit || state == State::kCompleteCommit; }
  // The id and epoch for the producer's next request.
  Producer current() const {
    return next_producer_id < 0 ? producer : Producer{next_producer_id, 0};
  }
  friend bool operator==(const Metadata&, const Metadata&) = default;
};

// Key version 0 and value version 1. Null `metadata`: a tombstone.
coordinator::LogRecord encode_record(std::string_view id, const Metadata* metadata);
// The outcome that is kept for a topic in the trash (kept_markers.h), under a key type of its own.
coordinator::LogRecord encode_kept_record(std::string_view id, const Uuid& topic,
                                          const Metadata* outcome);

struct Record {
  std::string id;
  std::optional<Metadata> metadata;  // nullopt: a tombstone
  Uuid kept_for{};                   // none: the record holds the id's state
};
// nullopt: a key type that this version does not know. DATA_LOSS: the record is damaged.
absl::StatusOr<std::optional<Record>> decode_record(std::string_view key,
                                                    std::optional<std::string_view> value);

}  // namespace barnabas::transaction
