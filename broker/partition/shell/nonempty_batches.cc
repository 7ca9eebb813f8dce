#include "broker/partition/shell/nonempty_batches.h"

#include "kafka/records/batch.h"
#include "kafka/records/builder.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::partition {
namespace {

// Compaction keeps a batch's last offset even if it removes the last records. A client that fetches
// from there gets nothing new from the batch, and kafka-go then repeats the fetch forever.
bool has_record_from(const kafka::BatchView& batch, Offset from) {
  if (batch.record_count() <= 0) return false;
  const bool complete = batch.record_count() > batch.last_offset_delta();
  if (complete || from <= batch.base_offset()) return true;
  const absl::StatusOr<std::string> records = kafka::decompress(batch.codec(), batch.payload());
  if (!records.ok()) return true;
  kafka::RecordReader reader(batch, *records);
  while (const auto record = reader.next()) {
    if (record->offset >= from) return true;
  }
  return !reader.status().ok();
}

}  // namespace

Buffer with_records(const Buffer& bytes, Offset from) {
  BufferChain runs;
  size_t at = 0;
  size_t run = 0;  // where the last kept batch ends
  kafka::BatchStream batches(bytes.view());
  while (const auto batch = batches.next()) {
    const size_t size = batch->size();
    if (has_record_from(*batch, from)) {
      if (runs.empty() || run != at) {
        runs.push_back(bytes.slice(at, size));
      } else {
        runs.back() = bytes.slice(at - runs.back().size(), runs.back().size() + size);
      }
      run = at + size;
    }
    at += size;
  }
  if (runs.empty()) return {};
  return runs.size() == 1 ? runs.front() : Buffer::own(flatten(runs));
}

Buffer last_empty_batch(const Buffer& bytes, Offset& from) {
  Buffer last;
  for (kafka::BatchStream batches(bytes.view()); const auto batch = batches.next();) {
    last = batch->record_count() == 0
               ? Buffer(bytes.owner(), batch->bytes())
               : Buffer::own(kafka::empty_batch(from, batch->next_offset(), batch->leader_epoch()));
    from = batch->next_offset();
  }
  return last;
}

}  // namespace barnabas::partition
