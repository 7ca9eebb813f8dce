// Batches for tests of the log.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "kafka/records/batch.h"
#include "kafka/records/builder.h"
#include "kafka/records/stamp.h"

namespace barnabas::storage {

inline WallTime wall(int64_t milliseconds) {
  return WallTime(std::chrono::milliseconds(milliseconds));
}

// A batch as a client sends it: one record per timestamp, with `value` in each.
inline std::string client_batch(const std::vector<int64_t>& timestamps, std::string_view value) {
  kafka::BatchBuilder builder;
  for (const int64_t timestamp : timestamps) builder.append(timestamp, std::nullopt, value);
  return builder.finish();
}
inline std::string client_batch(int records, std::string_view value) {
  return client_batch(std::vector<int64_t>(static_cast<size_t>(records), 1000), value);
}

inline std::string record_at(int64_t timestamp, std::string_view value) {
  return client_batch(std::vector<int64_t>{timestamp}, value);
}

// One record in a batch that spans offsets up to `last_delta`, as compaction leaves it.
inline std::string batch_up_to(int32_t last_delta) {
  kafka::BatchOptions options;
  options.last_offset_delta = last_delta;
  kafka::BatchBuilder builder(options);
  builder.append(1000, std::nullopt, std::string(100, 'v'));
  return builder.finish();
}

// `batch` with its records replaced by `payload`, marked as `codec`, with a valid checksum.
inline std::string with_payload(std::string batch, kafka::Codec codec, std::string_view payload) {
  const int64_t newest = kafka::BatchView::parse(batch)->max_timestamp();
  batch.replace(kafka::kBatchHeaderSize, std::string::npos, payload);
  store_big_endian<int32_t>(batch.data() + 8, static_cast<int32_t>(batch.size() - 12));
  store_big_endian<int16_t>(batch.data() + 21, static_cast<int16_t>(codec));
  kafka::stamp_timestamps(batch.data(), batch.size(), kafka::TimestampType::kCreateTime, newest);
  return batch;
}

// `batch` as a leader of `epoch` stores it at `base`.
inline std::string stored(std::string batch, int64_t base, int32_t epoch) {
  kafka::stamp(batch.data(), Offset{base}, LeaderEpoch{epoch});
  return batch;
}

}  // namespace barnabas::storage
