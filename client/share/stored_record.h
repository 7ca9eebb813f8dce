// A record that owns its bytes.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace barnabas::client {

struct StoredRecord {
  int64_t offset = 0;
  int64_t timestamp_ms = -1;
  bool log_append_time = false;
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
};

struct DecodedBatches {
  std::vector<StoredRecord> records = {};  // without transaction markers
  int64_t next_offset = 0;                 // after the last whole batch
};

// The last batch may be cut off. DATA_LOSS: a batch is damaged.
absl::StatusOr<DecodedBatches> decode_batches(std::string_view bytes);

}  // namespace barnabas::client
