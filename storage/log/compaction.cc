#include "storage/log/compaction.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>
#include <absl/types/span.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/builder.h"
#include "kafka/records/compression.h"
#include "kafka/records/marker.h"
#include "kafka/records/record.h"
#include "kafka/records/stamp.h"
#include "storage/log/latest_offsets.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_index.h"
#include "storage/log/segment/segment_merge.h"

namespace barnabas::storage {
namespace {

// Output is written and synced in pieces of this size, so that it never delays a flush round long.
constexpr size_t kPieceBytes = size_t{4} << 20;
// Named limit, whatever segment.bytes allows.
constexpr uint64_t kMergedBytesMax = uint64_t{1} << 30;

// The parsed records of a batch. Valid as long as the batch is.
class Contents {
 public:
  explicit Contents(const kafka::BatchView& batch) {
    std::string_view records = batch.payload();
    if (batch.compressed()) {
      absl::StatusOr<std::string> plain = kafka::decompress(batch.codec(), batch.payload());
      if (!plain.ok()) return;
      plain_ = *std::move(plain);
      records = plain_;
    }
    kafka::RecordReader reader(batch, records);
    while (const std::optional<kafka::RecordView> record = reader.next()) {
      records_.push_back(*record);
    }
    readable_ = reader.status().ok();
  }
  Contents(const Contents&) = delete;
  Contents& operator=(const Contents&) = delete;

  // False: a client sent records that cannot be parsed. Such a batch is kept unchanged.
  bool readable() const { return readable_; }
  const std::vector<kafka::RecordView>& records() const { return records_; }

 private:
  std::string plain_;
  std::vector<kafka::RecordView> records_;
  bool readable_ = false;
};

// Walks over the sound batches of a closed segment.
class SegmentReader {
 public:
  static absl::StatusOr<SegmentReader> open(Disk& disk, const ClosedSegment& segment) {
    ASSIGN_OR_RETURN(FilePtr file, disk.open(segment.path, OpenMode::kRead));
    return SegmentReader(std::move(file), segment);
  }

  absl::StatusOr<std::optional<kafka::BatchView>> next() {
    absl::StatusOr<std::optional<kafka::BatchView>> batch = batches_.next();
    if (absl::IsOutOfRange(batch.status()) || absl::IsDataLoss(batch.status())) {
      return damaged(batch.status().message());
    }
    if (!batch.ok()) return batch;
    if (!batch->has_value()) {
      if (expected_ != segment_.end) return damaged("batches are missing at its end");
      return batch;
    }
    if ((*batch)->base_offset() != expected_)
      return damaged("its batches do not follow each other");
    if (!(*batch)->crc_matches()) return damaged("a batch whose checksum does not match");
    expected_ = (*batch)->next_offset();
    return batch;
  }

 private:
  SegmentReader(FilePtr file, const ClosedSegment& segment)
      : segment_(segment),
        expected_(segment.base),
        batches_([file = std::move(file)](uint64_t at,
                                          absl::Span<char> into) { return file->read(at, into); },
                 0, segment.size) {}

  absl::Status damaged(absl::string_view what) const {
    return absl::DataLossError(absl::StrCat(segment_.path, " is damaged at byte ",
                                            batches_.position(), ", found by compaction: ", what));
  }

  const ClosedSegment& segment_;
  Offset expected_;
  BatchScanner batches_;
};

// The new file of a segment with its indexes, under temporary names.
class SegmentWriter {
 public:
  static absl::StatusOr<SegmentWriter> create(const CompactionJob& job,
                                              const ClosedSegment& segment) {
    ASSIGN_OR_RETURN(FilePtr file, job.disk.open(segment.path + std::string(kTemporarySuffix),
                                                 OpenMode::kCreate));
    RETURN_IF_ERROR(file->truncate(0));
    return SegmentWriter(job, segment, std::move(file));
  }

  absl::Status add(std::string_view bytes) {
    ASSIGN_OR_RETURN(const kafka::BatchView batch, kafka::BatchView::parse(bytes));
    index_.add(batch, batch.base_offset(), size(), job_.plan.index_interval_bytes);
    pending_ += bytes;
    return pending_.size() < kPieceBytes ? absl::OkStatus() : write_out();
  }

  // Writes and syncs the remaining batches and both indexes.
  absl::Status finish() {
    RETURN_IF_ERROR(write_out());
    index_.seal();
    const std::string stem = segment_.path.substr(0, segment_.path.size() - kLogSuffix.size());
    SyncSet set;
    for (const auto& [suffix, bytes] : {std::pair(kOffsetIndexSuffix, index_.offset_bytes()),
                                        std::pair(kTimeIndexSuffix, index_.time_bytes())}) {
      const std::string path = stem + std::string(suffix) + std::string(kTemporarySuffix);
      ASSIGN_OR_RETURN(FilePtr file, write_file(job_.disk, path, bytes));
      set.files.push_back(std::move(file));
    }
    return job_.disk.sync_and_wait(set);
  }

  uint64_t size() const { return written_ + pending_.size(); }

 private:
  SegmentWriter(const CompactionJob& job, const ClosedSegment& segment, FilePtr file)
      : job_(job), segment_(segment), file_(std::move(file)), index_(segment.base) {}

  absl::Status write_out() {
    RETURN_IF_ERROR(file_->write(written_, {pending_}));
    written_ += pending_.size();
    pending_.clear();
    return job_.disk.sync_and_wait({.files = {file_}, .directories = {}});
  }

  const CompactionJob& job_;
  const ClosedSegment& segment_;
  FilePtr file_;
  SegmentIndex index_;
  std::string pending_;
  uint64_t written_ = 0;
};

class Compactor {
 public:
  explicit Compactor(const CompactionJob& job) : job_(job), latest_(job.keys_bytes_max) {}

  absl::StatusOr<CompactionResult> run() {
    ASSIGN_OR_RETURN(const Offset to, find_latest());
    if (job_.stopped()) return CompactionResult{};
    for (Group rest = job_.plan.segments; !rest.empty() && rest.front().base < to;) {
      const Group group = first_group(rest, to);
      ASSIGN_OR_RETURN(const bool valid, renew(group));
      if (!valid) return CompactionResult{};
      rest.remove_prefix(group.size());
    }
    // Sync before compacted_to advances, which lets the next pass remove tombstones. Otherwise a
    // crash could bring back a deleted record without its tombstone.
    RETURN_IF_ERROR(sync_directory());
    result_.compacted_to = to;
    return result_;
  }

 private:
  // Neighbours that become one segment.
  using Group = absl::Span<const ClosedSegment>;

  // Uses the sizes before this pass, so the next pass merges the segments that this one empties.
  Group first_group(Group segments, Offset to) const {
    const auto may_merge = [&](const ClosedSegment& segment) {
      return !job_.rules.merge_only_emptied || segment.size == kafka::kBatchHeaderSize;
    };
    INJECTED_BUG("storage: compaction merges no segments", return segments.first(1));
    // Compaction may add a little to a batch, and an index holds positions of 31 bits.
    const uint64_t bytes_max = std::min(job_.rules.merged_bytes_max, kMergedBytesMax);
    uint64_t bytes = segments.front().size;
    size_t count = 1;
    for (; count < segments.size() && may_merge(segments.front()); ++count) {
      const ClosedSegment& next = segments[count];
      bytes += next.size;
      if (bytes > bytes_max || next.base >= to || next.has_aborts || !may_merge(next) ||
          distance(segments.front().base, next.end) > INT32_MAX) {
        break;
      }
    }
    return segments.first(count);
  }

  absl::Status sync_directory() const {
    const std::string directory = parent_directory(job_.plan.segments.front().path);
    return storage::sync_directory(job_.disk, directory);
  }

  bool is_aborted(const kafka::BatchView& batch) const {
    if (!batch.transactional() || job_.aborted == nullptr) return false;
    INJECTED_BUG("transactions: compaction takes aborted records for committed", return false);
    return job_.aborted->find(batch.producer_id(), batch.base_offset()) != nullptr;
  }

  // Fills `latest_` from the dirty range until it is full. Returns the offset that it has reached.
  absl::StatusOr<Offset> find_latest() {
    Offset to = job_.plan.compacted_to;
    for (const ClosedSegment& segment : job_.plan.segments) {
      if (segment.end <= to) continue;
      ASSIGN_OR_RETURN(SegmentReader batches, SegmentReader::open(job_.disk, segment));
      while (true) {
        if (latest_.full() || job_.stopped()) return to;
        ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, batches.next());
        if (!batch.has_value()) break;
        if (batch->last_offset() < to) continue;
        if (job_.producer_ends.contains(batch->producer_id().value())) {
          auto& seen = batch->control() ? last_marker_seen_ : last_seen_;
          seen[batch->producer_id().value()] = batch->last_offset();
        }
        const Contents contents(*batch);
        if (contents.readable() && !batch->control() && !is_aborted(*batch)) {
          for (const kafka::RecordView& record : contents.records()) {
            if (record.key.has_value()) latest_.add(*record.key, record.offset);
          }
        }
        to = batch->next_offset();
      }
    }
    return to;
  }

  bool stays(const kafka::BatchView& batch, const kafka::RecordView& record) {
    if (!record.key.has_value()) return true;  // nothing can replace it
    if (latest_.replaced(*record.key, record.offset)) return false;
    if (record.value.has_value()) return true;
    // Remove a tombstone only long after the records that it deleted. Its own timestamp may be
    // years old when it is written, so the batch's delete horizon decides (KIP-534).
    const bool spent =
        record.offset < std::min(job_.plan.compacted_to, job_.remove_tombstones_below) &&
        batch.has_delete_horizon() && batch.base_timestamp() <= milliseconds(job_.now);
    return !spent;
  }

  // The batch's delete horizon, until which it keeps its tombstones; nullopt if it needs none.
  std::optional<int64_t> horizon_of(const kafka::BatchView& batch,
                                    const std::vector<const kafka::RecordView*>& left) const {
    if (batch.has_delete_horizon()) return batch.base_timestamp();
    for (const kafka::RecordView* record : left) {
      if (record->key.has_value() && !record->value.has_value()) return new_horizon();
    }
    return std::nullopt;
  }

  int64_t new_horizon() const {
    const int64_t now = milliseconds(job_.now);
    return now + std::min(job_.rules.tombstone_keep_ms, INT64_MAX - now);  // avoids overflow
  }

  static int64_t milliseconds(WallTime time) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
  }

  // Compacts one group and removes leftover temporary files. False: stopped, or an invalid plan.
  absl::StatusOr<bool> renew(Group group) {
    ClosedSegment segment = group.front();
    segment.end = group.back().end;
    for (const ClosedSegment& absorbed : group.subspan(1)) segment.size += absorbed.size;
    absl::StatusOr<bool> valid = rewrite_segments(group, segment);
    const std::string stem = segment.path.substr(0, segment.path.size() - kLogSuffix.size());
    for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
      const std::string copy =
          absl::StrCat(stem, std::string(suffix), std::string(kTemporarySuffix));
      const absl::Status removed = job_.disk.unlink(copy);
      if (!removed.ok() && !absl::IsNotFound(removed) && valid.ok()) valid = removed;
    }
    return valid;
  }

  // `segment` spans the whole group.
  absl::StatusOr<bool> rewrite_segments(Group group, const ClosedSegment& segment) {
    ASSIGN_OR_RETURN(SegmentWriter out, SegmentWriter::create(job_, segment));
    for (const ClosedSegment& part : group) {
      ASSIGN_OR_RETURN(SegmentReader batches, SegmentReader::open(job_.disk, part));
      while (true) {
        if (job_.stopped()) return false;
        ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, batches.next());
        if (!batch.has_value()) break;
        RETURN_IF_ERROR(batch->control() ? add_marker(*batch, out)
                                         : add_retained_records(*batch, out));
      }
      if (!std::exchange(kept_abort_, false)) result_.without_aborts.push_back(part.base);
    }
    RETURN_IF_ERROR(close_gap(out));
    if (!std::exchange(changed_, false) && group.size() == 1) return true;
    RETURN_IF_ERROR(out.finish());
    ASSIGN_OR_RETURN(const bool replaced,
                     group.size() == 1 ? job_.replace(segment) : merge(segment));
    if (replaced) {
      result_.bytes_before += segment.size;
      result_.bytes_after += out.size();
    }
    return replaced;
  }

  // Steps 2 to 4 of segment_merge.h. After an error the next start removes the mark.
  absl::StatusOr<bool> merge(const ClosedSegment& segment) {
    const std::string mark =
        offset_path(parent_directory(segment.path), segment.base, kMergingSuffix);
    RETURN_IF_ERROR(job_.disk.open(mark, OpenMode::kCreate).status());
    RETURN_IF_ERROR(sync_directory());
    ASSIGN_OR_RETURN(const bool replaced, job_.replace(segment));
    RETURN_IF_ERROR(sync_directory());
    RETURN_IF_ERROR(job_.disk.unlink(mark));
    return replaced;
  }

  static bool never_expires(const kafka::TransactionMarker& marker) {
    INJECTED_BUG("mirror: compaction removes the end of a copy", return false);
    return marker.ends_copy();
  }

  // Like a tombstone, a marker waits for its horizon: a coordinator that is loading this log may
  // have read the transaction's batches before they were compacted.
  absl::Status add_marker(const kafka::BatchView& batch, SegmentWriter& out) {
    const std::optional<kafka::TransactionMarker> marker = kafka::read_marker(batch);
    const Offset needed_from =
        std::min({job_.all_compacted_to, job_.plan.compacted_to, job_.plan.oldest_snapshot});
    if (marker.has_value() && batch.base_offset() < needed_from && batch.has_delete_horizon() &&
        batch.base_timestamp() <= milliseconds(job_.now) && !holds_producer_epoch(batch) &&
        !never_expires(*marker)) {
      // A crash must not bring back an older producer snapshot, in which the transaction is open.
      if (!std::exchange(removed_marker_, true)) RETURN_IF_ERROR(sync_directory());
      reached("transactions: compaction removed a marker");
      changed_ = true;
      return widen_gap(batch, out);
    }
    kept_abort_ |= marker.has_value() && !marker->commit;
    note_kept(batch);
    RETURN_IF_ERROR(close_gap(out));
    const Contents contents(batch);
    if (!marker.has_value() || batch.has_delete_horizon() || !contents.readable()) {
      return out.add(batch.bytes());
    }
    changed_ = true;
    return out.add(rewritten(batch, {&contents.records().front()}, new_horizon()));
  }

  absl::Status add_retained_records(const kafka::BatchView& batch, SegmentWriter& out) {
    const Contents contents(batch);
    const bool aborted = is_aborted(batch);
    if (aborted) reached("transactions: compaction removed an aborted batch");
    const bool untouched = !contents.readable() && !aborted;
    std::vector<const kafka::RecordView*> left;
    for (const kafka::RecordView& record : contents.records()) {
      if (untouched || (!aborted && stays(batch, record))) left.push_back(&record);
    }
    const std::optional<int64_t> horizon = untouched ? std::nullopt : horizon_of(batch, left);
    const bool whole = untouched || (!aborted && left.size() == contents.records().size() &&
                                     horizon.has_value() == batch.has_delete_horizon());
    changed_ |= !whole || batch.transactional();
    if (!untouched && left.empty() && !ends_producer(batch)) return widen_gap(batch, out);
    note_kept(batch);
    RETURN_IF_ERROR(close_gap(out));
    if (!whole) return out.add(rewritten(batch, left, horizon));
    if (batch.transactional()) return out.add(kafka::without_transactional_flag(batch));
    return out.add(batch.bytes());
  }

  void note_kept(const kafka::BatchView& batch) {
    const int64_t producer = batch.producer_id().value();
    if (job_.producer_ends.contains(producer)) with_kept_batch_.insert(producer);
  }

  // If a producer's batches here are all of older epochs, a replica that copies the log learns the
  // current epoch only from its last marker.
  bool holds_producer_epoch(const kafka::BatchView& marker) const {
    const auto end = job_.producer_ends.find(marker.producer_id().value());
    if (end == job_.producer_ends.end() || end->second != kNoOffset ||
        !with_kept_batch_.contains(end->first)) {
      return false;
    }
    INJECTED_BUG("transactions: compaction removes the marker with a producer's epoch",
                 return false);
    const auto seen = last_marker_seen_.find(end->first);
    return seen == last_marker_seen_.end() || marker.last_offset() >= seen->second;
  }

  bool ends_producer(const kafka::BatchView& batch) const {
    const auto end = job_.producer_ends.find(batch.producer_id().value());
    if (!batch.has_producer() || end == job_.producer_ends.end()) return false;
    if (end->second < job_.plan.segments.back().end) return end->second == batch.last_offset();
    INJECTED_BUG("storage: compaction relies on an uncommitted batch",
                 return end->second == batch.last_offset());
    // A truncation may remove the producer's later batches, so keep its last one in this range too.
    const auto seen = last_seen_.find(end->first);
    return seen == last_seen_.end() || batch.last_offset() >= seen->second;
  }

  static std::string rewritten(const kafka::BatchView& batch,
                               const std::vector<const kafka::RecordView*>& records,
                               std::optional<int64_t> horizon) {
    kafka::BatchOptions outline;
    outline.base_offset = batch.base_offset();
    outline.leader_epoch = batch.leader_epoch();
    outline.codec = batch.codec();
    outline.timestamp_type = batch.timestamp_type();
    outline.transactional = outline.control = batch.control();
    outline.producer_id = batch.producer_id();
    outline.producer_epoch = batch.producer_epoch();
    outline.base_sequence = batch.base_sequence();
    outline.last_offset_delta = batch.last_offset_delta();
    outline.delete_horizon_ms = horizon;
    if (batch.timestamp_type() == kafka::TimestampType::kLogAppendTime) {
      outline.max_timestamp_ms = batch.max_timestamp();
    }
    kafka::BatchBuilder builder(outline, batch.size());
    for (const kafka::RecordView* record : records) {
      builder.append_at(record->offset_delta, record->create_timestamp, record->key, record->value,
                        record->headers());
    }
    return builder.finish();
  }

  // ---- Offsets of removed batches: neighbours of one epoch become one empty batch ----
  struct Gap {
    Offset first;
    Offset next;
    LeaderEpoch epoch;
  };

  absl::Status widen_gap(const kafka::BatchView& batch, SegmentWriter& out) {
    if (gap_.has_value() && gap_->epoch == batch.leader_epoch()) {
      changed_ = true;
    } else {
      RETURN_IF_ERROR(close_gap(out));
      gap_ = {batch.base_offset(), Offset{0}, batch.leader_epoch()};
    }
    gap_->next = batch.next_offset();
    return absl::OkStatus();
  }

  absl::Status close_gap(SegmentWriter& out) {
    if (!gap_.has_value()) return absl::OkStatus();
    const Gap gap = *std::exchange(gap_, std::nullopt);
    return out.add(kafka::empty_batch(gap.first, gap.next, gap.epoch));
  }

  const CompactionJob& job_;
  LatestOffsets latest_;
  absl::flat_hash_map<int64_t, Offset> last_seen_;  // by producer: its last batch that was read
  absl::flat_hash_map<int64_t, Offset> last_marker_seen_;
  absl::flat_hash_set<int64_t> with_kept_batch_;  // producers with a batch kept so far
  std::optional<Gap> gap_;
  bool changed_ = false;     // the current segment differs from its original
  bool kept_abort_ = false;  // the current segment keeps an ABORT marker
  bool removed_marker_ = false;
  CompactionResult result_;
};

}  // namespace

absl::StatusOr<CompactionResult> compact(const CompactionJob& job) { return Compactor(job).run(); }

}  // namespace barnabas::storage
