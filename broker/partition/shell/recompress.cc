#include "broker/partition/shell/recompress.h"

#include <vector>

#include "kafka/records/builder.h"
#include "kafka/records/record.h"
#include "kafka/records/stamp.h"

namespace barnabas::partition {

std::optional<kafka::Codec> demanded_codec(std::string_view compression_type) {
  if (compression_type == "uncompressed") return kafka::Codec::kNone;
  for (int i = 1; i < kafka::kCodecCount; ++i) {
    const auto codec = static_cast<kafka::Codec>(i);
    if (kafka::codec_name(codec) == compression_type) return codec;
  }
  return std::nullopt;  // "producer"
}

std::string recompress(const kafka::AppendVerdict& verdict, kafka::Codec codec,
                       std::optional<int> level) {
  const kafka::BatchView& batch = *verdict.batch;
  const std::string_view records = batch.compressed() ? verdict.opened : batch.payload();
  kafka::BatchOptions options;
  options.codec = codec;
  options.compression_level = level;
  options.transactional = batch.transactional();
  options.producer_id = batch.producer_id();
  options.producer_epoch = batch.producer_epoch();
  options.base_sequence = batch.base_sequence();
  kafka::BatchBuilder builder(options, records.size() + kafka::kBatchHeaderSize);
  kafka::RecordReader reader(batch, records);
  while (std::optional<kafka::RecordView> record = reader.next()) {
    const std::vector<kafka::RecordHeaderView> headers = record->headers();
    builder.append(record->timestamp, record->key, record->value, headers);
  }
  std::string bytes = builder.finish();
  if (verdict.timestamp_type == kafka::TimestampType::kLogAppendTime) {
    kafka::stamp_timestamps(bytes.data(), bytes.size(), verdict.timestamp_type,
                            verdict.max_timestamp);
  }
  return bytes;
}

}  // namespace barnabas::partition
