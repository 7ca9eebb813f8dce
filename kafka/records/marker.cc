#include "kafka/records/marker.h"

#include "common/bytes.h"
#include "kafka/records/builder.h"
#include "kafka/records/record.h"

namespace barnabas::kafka {
namespace {

constexpr int16_t kMarkerVersion = 0;
constexpr int16_t kAbortType = 0;
constexpr int16_t kCommitType = 1;

}  // namespace

std::string marker_batch(const TransactionMarker& marker, int64_t timestamp_ms) {
  ByteWriter key;
  key.write_int16(kMarkerVersion);
  key.write_int16(marker.commit ? kCommitType : kAbortType);
  ByteWriter value;
  value.write_int16(kMarkerVersion);
  value.write_int32(marker.coordinator_epoch);
  BatchOptions options;
  options.transactional = true;
  options.control = true;
  options.producer_id = marker.producer;
  options.producer_epoch = marker.epoch;
  BatchBuilder builder(options);
  builder.append(timestamp_ms, key.take(), value.take());
  return builder.finish();
}

std::optional<TransactionMarker> read_marker(const BatchView& batch) {
  if (!batch.control() || !batch.has_producer() || batch.compressed()) return std::nullopt;
  const std::optional<RecordView> record = RecordReader(batch, batch.payload()).next();
  if (!record.has_value()) return std::nullopt;
  // Later versions may only add fields.
  ByteReader key(record->key.value_or(""));
  key.read_int16();
  const int16_t type = key.read_int16();
  ByteReader value(record->value.value_or(""));
  value.read_int16();
  const int32_t coordinator_epoch = value.read_int32();
  if (!key.ok() || !value.ok() || (type != kAbortType && type != kCommitType)) return std::nullopt;
  return TransactionMarker{batch.producer_id(), batch.producer_epoch(), type == kCommitType,
                           coordinator_epoch};
}

}  // namespace barnabas::kafka
