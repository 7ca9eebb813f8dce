#include "broker/mirror/core/late_check.h"

#include "common/status.h"
#include "kafka/records/compression.h"

namespace barnabas::mirror {

absl::StatusOr<Offset> visit_records(std::string_view batches, Offset from,
                                     absl::FunctionRef<void(const kafka::RecordView&)> visit) {
  // Named limit: the batch that passes it is the last one.
  constexpr size_t kMaxVisitedBytes = size_t{8} << 20;
  Offset end = from;
  size_t bytes = 0;
  kafka::BatchStream stream(batches);
  while (const std::optional<kafka::BatchView> batch = stream.next()) {
    if (!batch->crc_matches() || batch->base_offset() < Offset{0} ||
        batch->base_offset() > Offset{INT64_MAX - INT32_MAX - 1}) {
      return absl::DataLossError("a batch is damaged");
    }
    if (batch->next_offset() <= end) continue;
    end = batch->next_offset();
    if (batch->control() || batch->record_count() == 0) continue;
    std::string inflated;
    if (batch->compressed()) {
      ASSIGN_OR_RETURN(inflated, kafka::decompress(batch->codec(), batch->payload()));
    }
    const std::string_view payload = batch->compressed() ? inflated : batch->payload();
    kafka::RecordReader reader(*batch, payload);
    while (const std::optional<kafka::RecordView> record = reader.next()) {
      if (record->offset >= from) visit(*record);
    }
    RETURN_IF_ERROR(reader.status());
    bytes += payload.size();
    if (bytes > kMaxVisitedBytes) break;
  }
  if (end == from) return absl::UnavailableError("there is no whole batch");
  return end;
}

}  // namespace barnabas::mirror
