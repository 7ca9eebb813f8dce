// A leader's validation of a client's batch before the append.
//
// Strict validation checks the header and every record, as Apache Kafka does, and derives the max
// timestamp from the records. Relaxed validation trusts the header of a compressed batch, unless
// the topic is compacted, has its own codec, or checks or limits records.
//
// The bytes are never changed here. The verdict says what the leader has to do: stamp offset and
// epoch (outside the checksum), correct the timestamps, or rebuild the batch.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "kafka/errors.h"
#include "kafka/records/batch.h"
#include "kafka/records/compression.h"

namespace barnabas::kafka {

enum class Validation { kRelaxed, kStrict };

struct RecordView;

// A further check of each record of a batch.
class RecordCheck {
 public:
  // Why the record is refused.
  virtual std::optional<std::string> problem(const RecordView& record) = 0;
  // True if it lacked the facts for a record. The batch then has no verdict yet.
  virtual bool is_undecided() const = 0;

 protected:
  ~RecordCheck() = default;
};

struct AppendRules {
  Validation validation = Validation::kStrict;
  TimestampType timestamp_type = TimestampType::kCreateTime;
  bool compacted = false;
  // The codec of compression.type, unless that is "producer".
  std::optional<Codec> codec;
  // Not before Produce version 7.
  bool zstd_allowed = true;
  // max.message.bytes: of the whole batch, as it was sent.
  size_t max_batch_bytes = 1'048'588;
  // max.decompressed.message.bytes: of each record of a compressed batch.
  std::optional<size_t> max_record_bytes;
  // How far a record's timestamp may lie before or after the clock, for create time.
  int64_t timestamp_before_max_ms = INT64_MAX;
  int64_t timestamp_after_max_ms = INT64_MAX;
  DecompressionLimits decompression;
  // Below decompression.max_output, a batch that inflates to more gets no verdict.
  size_t inflate_at_most = SIZE_MAX;
  RecordCheck* check = nullptr;
};

struct RecordError {
  int32_t index;  // in the batch
  std::string message;
};

struct AppendVerdict {
  ErrorCode error = ErrorCode::kNone;
  std::string message;                     // for the client, if there is an error
  std::vector<RecordError> record_errors;  // no more than kMaxRecordErrors

  // Without an error: the batch, which borrows from what was sent.
  std::optional<BatchView> batch;
  TimestampType timestamp_type = TimestampType::kCreateTime;
  int64_t max_timestamp = -1;
  // Attributes or max timestamp must change, and with them the checksum.
  bool restamp_timestamps = false;
  // The batch must be rebuilt: the rules demand another codec, the offset deltas are not 0, 1, 2...
  // or some clients cannot decompress it. `opened` holds the records then, if it was compressed.
  bool recompress = false;
  std::string opened;

  size_t read_bytes = 0;          // of records, uncompressed; at most that if they are damaged
  bool inflates_further = false;  // than inflate_at_most: the error is no verdict

  bool ok() const { return error == ErrorCode::kNone; }
};

inline constexpr size_t kMaxRecordErrors = 100;

// `records` is what the client sent for one partition: exactly one batch. A cut-off rest behind
// it is ignored, as the reference does. `now_ms` is the wall clock.
AppendVerdict validate_append(std::string_view records, const AppendRules& rules, int64_t now_ms);

// The batch of a sound verdict with everything stamped, as it goes to the log. A copy: where
// only offset and epoch change, make_stamp() avoids it.
std::string stamped_copy(const AppendVerdict& verdict, Offset base_offset,
                         LeaderEpoch leader_epoch);

}  // namespace barnabas::kafka
