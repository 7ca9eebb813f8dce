#include "broker/mirror/core/late_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/status.h"

namespace barnabas::mirror {
namespace {

size_t digest_of_record(const kafka::RecordView& record, int64_t timestamp) {
  const std::hash<std::optional<std::string_view>> hash;
  return (hash(record.key) * 31 + hash(record.value)) * 31 + static_cast<size_t>(timestamp);
}

}  // namespace

bool LateRecords::saw_end(LeaderEpoch epoch, Offset end) {
  may_be_replaced_ |= std::exchange(epoch_, epoch) != epoch;
  if (end < next_) next_ = copied_end_;
  if (end <= late_) late_ = kNoOffset;
  end_ = end;
  return end > next_;
}

std::optional<Offset> LateRecords::saw_start(Offset start, const LocalLog& local) {
  // Enough to reach a record before a few markers.
  constexpr int64_t kSampledIfCompacted = 8;
  next_ = std::max(next_, start);
  if (late_ < start) late_ = kNoOffset;
  // If the source lags, compaction may have removed its newest record here. So that is looked for
  // again in each round.
  if (late_ != kNoOffset && !local.is_compacted) {
    return may_be_replaced_ ? std::optional(late_) : std::nullopt;
  }
  if (next_ >= end_) return std::nullopt;
  return std::max(next_,
                  advance(end_, -(local.is_compacted ? kSampledIfCompacted : kSampledOffsets)));
}

absl::Status LateRecords::examine(Offset from, std::string_view batches, const LocalLog& local) {
  std::vector<Sampled> sample;
  const auto add = [&](const kafka::RecordView& record) {
    if (record.offset >= end_ || std::ssize(sample) == kSampledOffsets) return;
    // Compaction may have removed the older ones here.
    if (local.is_compacted) sample.clear();
    sample.push_back({record.offset, record.create_timestamp,
                      digest_of_record(record, record.create_timestamp)});
  };
  ASSIGN_OR_RETURN(const Offset fetched_end, visit_records(batches, from, add));
  Digests missing;
  for (const Sampled& record : sample) missing.insert(record.digest);
  Offset late = kNoOffset;
  int searches = 0;
  for (const Sampled& record : sample) {
    if (!missing.contains(record.digest)) continue;
    if (late != kNoOffset || ++searches > kMaxSearches) break;
    ASSIGN_OR_RETURN(const bool lacks_it, is_late(record, local, missing));
    if (lacks_it) late = record.offset;
  }
  late_ = late;
  may_be_replaced_ = false;
  if (late == kNoOffset) {
    next_ = std::max(next_, std::min(fetched_end, end_));
  } else if (late != sample.front().offset) {
    next_ = late;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> LateRecords::is_late(const Sampled& record, const LocalLog& local,
                                          Digests& missing) const {
  const Offset own_start = std::max(copied_end_, local.start);
  // With LogAppendTime, a copy has the timestamp that its consumer was told.
  const auto erase = [&](const kafka::RecordView& one) {
    missing.erase(digest_of_record(one, one.create_timestamp));
    if (one.timestamp != one.create_timestamp) missing.erase(digest_of_record(one, one.timestamp));
  };
  const auto search = [&](Offset from, int reads) -> absl::Status {
    from = std::max(from, own_start);
    for (; reads > 0 && from < local.end && missing.contains(record.digest); --reads) {
      ASSIGN_OR_RETURN(const Buffer batches, local.read(from));
      ASSIGN_OR_RETURN(from, visit_records(batches.view(), from, erase));
    }
    return absl::OkStatus();
  };
  // A reversed mirror keeps the offsets, and MirrorMaker leaves out only markers and aborted
  // records.
  RETURN_IF_ERROR(search(record.offset, 1));
  if (!missing.contains(record.digest)) return false;
  ASSIGN_OR_RETURN(Offset by_time, local.offset_at(std::max<int64_t>(record.timestamp, 0)));
  if (by_time == kNoOffset) by_time = local.end;
  RETURN_IF_ERROR(search(by_time, kMaxReadsPerSearch));
  const bool may_be_deleted = local.start > copied_end_ && by_time <= local.start;
  return missing.contains(record.digest) && !may_be_deleted;
}

LateFinding LateRecords::finding() const {
  if (late_ == kNoOffset) return {};
  const int64_t records = distance(next_, end_);
  return {records,
          absl::StrCat("the source has up to ", records, records == 1 ? " record" : " records",
                       " from offset ", next_.value(), " on that this cluster lacks")};
}

}  // namespace barnabas::mirror
