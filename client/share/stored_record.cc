#include "client/share/stored_record.h"

#include <absl/strings/str_cat.h>

#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::client {
namespace {

absl::Status decode_batch(const kafka::BatchView& batch, std::vector<StoredRecord>& out) {
  if (!batch.crc_matches()) return absl::DataLossError("checksum mismatch");
  if (batch.control()) return absl::OkStatus();
  absl::StatusOr<std::string> plain = std::string();
  if (batch.compressed()) plain = kafka::decompress(batch.codec(), batch.payload());
  if (!plain.ok()) return plain.status();
  kafka::RecordReader reader(batch, batch.compressed() ? *plain : batch.payload());
  while (const auto record = reader.next()) {
    StoredRecord& stored = out.emplace_back();
    stored.offset = record->offset.value();
    stored.timestamp_ms = record->timestamp;
    stored.log_append_time = batch.timestamp_type() == kafka::TimestampType::kLogAppendTime;
    stored.key = record->key;
    stored.value = record->value;
    for (const kafka::RecordHeaderView& header : record->headers()) {
      stored.headers.emplace_back(header.key, header.value);
    }
  }
  return reader.status();
}

}  // namespace

absl::StatusOr<DecodedBatches> decode_batches(std::string_view bytes) {
  DecodedBatches out;
  kafka::BatchStream stream(bytes);
  while (const auto batch = stream.next()) {
    if (const absl::Status status = decode_batch(*batch, out.records); !status.ok()) {
      return absl::DataLossError(absl::StrCat("the batch at offset ", batch->base_offset().value(),
                                              " is damaged: ", status.message()));
    }
    out.next_offset = batch->next_offset().value();
  }
  if (absl::IsDataLoss(stream.status())) return stream.status();
  return out;
}

}  // namespace barnabas::client
