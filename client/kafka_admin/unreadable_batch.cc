#include "client/kafka_admin/unreadable_batch.h"

#include "client/kafka_admin/fetch_partition.h"
#include "kafka/records/batch.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::client {

std::optional<UnreadableBatch> first_unreadable(std::string_view batches, int64_t offset) {
  kafka::BatchStream stream(batches);
  while (const auto batch = stream.next()) {
    if (batch->last_offset().value() < offset) continue;
    const auto records = kafka::decompress(batch->codec(), batch->payload());
    absl::Status status = records.status();
    bool has_record = false;
    if (records.ok()) {
      kafka::RecordReader reader(*batch, *records);
      while (const auto record = reader.next()) has_record |= record->offset.value() >= offset;
      status = reader.status();
    }
    // A batch above our own size limit may still be readable by the consumer.
    if (absl::IsResourceExhausted(status)) break;
    if (!status.ok()) {
      return UnreadableBatch{{},
                             batch->base_offset().value(),
                             batch->last_offset().value(),
                             std::string(status.message())};
    }
    if (has_record && !batch->control()) break;
  }
  return std::nullopt;
}

std::optional<UnreadableBatch> find_unreadable(WireCluster& cluster,
                                               const TopicPartition& partition, int64_t offset) {
  if (offset < 0) {
    auto resolved = cluster.offsets({{partition, offset}});
    if (!resolved || resolved.value()[partition].code != ErrorCode::kNone) return std::nullopt;
    offset = resolved.value()[partition].offset;
  }
  const auto fetched =
      fetch_from_leader(cluster.pool(), partition, offset, kSmallFetchBytes, "read a batch");
  if (!fetched) return std::nullopt;
  std::optional<UnreadableBatch> found = first_unreadable(fetched.value().batches, offset);
  if (found.has_value()) found->partition = partition;
  return found;
}

}  // namespace barnabas::client
