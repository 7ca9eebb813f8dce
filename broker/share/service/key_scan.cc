#include "broker/share/service/key_scan.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/records/compression.h"
#include "kafka/records/record.h"

namespace barnabas::share {
namespace {

KeyHash hash_key(std::optional<std::string_view> key) {
  if (!key.has_value()) return kNoKey;
  return std::max<KeyHash>(std::hash<std::string_view>()(*key), kUnknownKey + 1);
}

// Adds the records of `batch` in [first, scan.end). Returns the size of its records, or nullopt if
// they cannot be decoded.
std::optional<size_t> scan_batch(const kafka::BatchView& batch, int32_t removed, int64_t first,
                                 size_t most, KeyScan& scan) {
  absl::StatusOr<std::string> plain = std::string();
  if (batch.compressed()) plain = kafka::decompress(batch.codec(), batch.payload());
  if (!plain.ok()) return std::nullopt;
  const std::string_view records = batch.compressed() ? std::string_view(*plain) : batch.payload();
  kafka::RecordReader reader(batch, records);
  int64_t previous = batch.base_offset().value() - 1;
  while (const std::optional<kafka::RecordView> record = reader.next()) {
    const int64_t offset = record->offset.value();
    if (offset <= previous || offset > batch.last_offset().value()) return std::nullopt;
    previous = offset;
    if (scan.records.size() == most) scan.end = std::min(scan.end, offset);
    if (offset >= scan.end) break;
    if (offset >= first) scan.records.push_back({offset, hash_key(record->key), removed});
  }
  return reader.status().ok() ? std::optional(records.size()) : std::nullopt;
}

}  // namespace

KeyScan scan_keys(const ScanJob& job) {
  KeyScan scan{.from = job.from, .end = job.from};
  kafka::BatchStream stream(job.bytes.view());
  size_t bytes = 0;
  for (const LogBatch& batch : job.batches) {
    const size_t known = scan.records.size();
    if (scan.end == job.end || known >= std::min(job.enough, job.most) || bytes >= kMaxScanBytes) {
      break;
    }
    const kafka::BatchView view = stream.next().value();
    const int64_t first = std::max(batch.first, scan.end);
    scan.end = std::clamp(batch.end, scan.end, job.end);
    if (!batch.deliverable || first >= scan.end) continue;
    if (const std::optional<size_t> size = scan_batch(view, batch.removed, first, job.most, scan)) {
      bytes += *size;
      continue;
    }
    scan.records.resize(known);
    scan.end = std::min(scan.end, first + static_cast<int64_t>(job.most - known));
    for (int64_t offset = first; offset < scan.end; ++offset) {
      scan.records.push_back({offset, kUnknownKey, batch.removed});
    }
    break;
  }
  return scan;
}

}  // namespace barnabas::share
