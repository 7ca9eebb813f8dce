// The records of __share_group_state, in Kafka's format: ShareSnapshot and ShareUpdate.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/share/state/commands.h"

namespace barnabas::share {

enum class RecordType : int16_t { kSnapshot = 0, kUpdate = 1 };

struct RecordValue {
  int32_t snapshot_epoch = 0;
  int32_t state_epoch = 0;  // in snapshots only
  int32_t leader_epoch = -1;
  int64_t start = -1;
  int64_t created_ms = 0;  // in snapshots only
  int64_t written_ms = 0;  // in snapshots only
  std::vector<StateBatch> batches{};
  std::string dead_letter_error{};

  friend bool operator==(const RecordValue&, const RecordValue&) = default;
};

struct StateRecord {
  RecordType type = RecordType::kSnapshot;
  Key key;
  std::optional<RecordValue> value;  // nullopt: a tombstone

  friend bool operator==(const StateRecord&, const StateRecord&) = default;
};

coordinator::LogRecord encode_record(const StateRecord& record);
// nullopt: a type of record that this version does not know. DATA_LOSS: it is malformed.
absl::StatusOr<std::optional<StateRecord>> decode_record(std::string_view key,
                                                         std::optional<std::string_view> value);

}  // namespace barnabas::share
