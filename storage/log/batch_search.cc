#include "storage/log/batch_search.h"

#include <algorithm>

#include "common/mutex.h"
#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::storage {
namespace {

// Under relaxed validation a compressed batch may hold anything. That is not damage if the checksum
// matches, so the header's offset and timestamp stand in for unreadable records.
RecordAt by_header(const kafka::BatchView& batch, Offset from) {
  return {std::max(batch.base_offset(), from), batch.max_timestamp()};
}

// Many threads search by time, but only one at a time may decompress more than this.
constexpr size_t kMaxSharedInflateBytes = size_t{8} << 20;

Mutex& large_batch_mutex() {
  static Mutex mutex;
  return mutex;
}

// Calls `visit` for each record at or after `from`, until it returns false.
template <class Visit>
void visit_records(const kafka::BatchView& batch, Offset from, Visit visit) {
  std::optional<MutexLock> alone;
  absl::StatusOr<std::string> opened;
  std::string_view records = batch.payload();
  if (batch.compressed()) {
    opened = kafka::decompress(batch.codec(), records, {kMaxSharedInflateBytes});
    if (absl::IsResourceExhausted(opened.status())) {
      alone.emplace(large_batch_mutex());
      opened = kafka::decompress(batch.codec(), records);
    }
    if (!opened.ok()) return void(visit(by_header(batch, from)));
    records = *opened;
  }
  kafka::RecordReader reader(batch, records);
  while (const std::optional<kafka::RecordView> record = reader.next()) {
    if (record->offset < batch.base_offset() || record->offset > batch.last_offset()) {
      return void(visit(by_header(batch, from)));
    }
    if (record->offset >= from && !visit(RecordAt{record->offset, record->timestamp})) return;
  }
  if (!reader.status().ok()) visit(by_header(batch, from));
}

}  // namespace

std::optional<RecordAt> find_record(const kafka::BatchView& batch, int64_t timestamp, Offset from) {
  std::optional<RecordAt> found;
  visit_records(batch, from, [&](const RecordAt& record) {
    if (record.timestamp >= timestamp) found = record;
    return !found.has_value();
  });
  return found;
}

std::optional<RecordAt> newest_record(const kafka::BatchView& batch, Offset from) {
  std::optional<RecordAt> found;
  visit_records(batch, from, [&](const RecordAt& record) {
    if (!found.has_value() || record.timestamp > found->timestamp) found = record;
    return true;
  });
  return found;
}

std::optional<RecordAt> DeferredSearches::search(const kafka::BatchView& batch,
                                                 std::optional<int64_t> timestamp, Offset from) {
  const Key key{batch.base_offset(), batch.stored_crc(), std::max(from, batch.base_offset())};
  if (const auto known = results_.find(key); known != results_.end()) return known->second;
  if (!batch.compressed() || results_.size() >= kMaxDeferredBatches) {
    return timestamp.has_value() ? find_record(batch, *timestamp, from)
                                 : newest_record(batch, from);
  }
  due_ = Due{key, std::string(batch.bytes()), timestamp};
  return std::nullopt;
}

void DeferredSearches::run() {
  const Due& due = due_.value();
  const kafka::BatchView batch = kafka::BatchView::parse(due.batch).value();
  const Offset from = std::get<2>(due.key);
  results_[due.key] = due.timestamp.has_value() ? find_record(batch, *due.timestamp, from)
                                                : newest_record(batch, from);
  due_.reset();
}

}  // namespace barnabas::storage
