#include "storage/log/compaction.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>
#include <absl/types/span.h>
#include <glog/logging.h>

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
// An unchanged segment of this size is not copied just to absorb much smaller neighbours.
constexpr uint64_t kCostlyCopyBytes = uint64_t{1} << 20;

std::string compacted_copy_path(const ClosedSegment& segment, std::string_view suffix) {
  return offset_path(parent_directory(segment.path), segment.base, suffix) +
         std::string(kCleanedSuffix);
}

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
    ASSIGN_OR_RETURN(FilePtr file,
                     job.disk.open(compacted_copy_path(segment, kLogSuffix), OpenMode::kCreate));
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
    SyncSet set;
    for (const auto& [suffix, bytes] : {std::pair(kOffsetIndexSuffix, index_.offset_bytes()),
                                        std::pair(kTimeIndexSuffix, index_.time_bytes())}) {
      const std::string path = compacted_copy_path(segment_, suffix);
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

}  // namespace

class Compactor::Pass {
 public:
  explicit Pass(CompactionJob job) : job_(std::move(job)), latest_(job_.keys_bytes_max) {
    while (at_ < segments().size() && segments()[at_].end <= mapped_to_) ++at_;
  }

  absl::StatusOr<std::optional<CompactionResult>> step(uint64_t bytes, Replace replace,
                                                       DeletedBelow deleted_below) {
    CHECK(phase_ != Phase::kEnded) << "a step of a compaction that has ended";
    const uint64_t before = bytes_.io();
    note_deleted(deleted_below());
    do {
      absl::Status status = is_on_deleted() ? skip_deleted() : take_batch(replace, deleted_below);
      if (absl::IsNotFound(status) || absl::IsDataLoss(status)) {
        note_deleted(deleted_below());
        if (is_on_deleted()) status = skip_deleted();
      }
      if (!status.ok()) {
        cancel();
        return status;
      }
      if (phase_ == Phase::kEnded) return std::optional(result_);
    } while (bytes_.io() - before < bytes);
    return std::optional<CompactionResult>();
  }

  void cancel() {
    discard_copy();
    phase_ = Phase::kEnded;
  }

  const CompactionPlan& plan() const { return job_.plan; }
  CompactionBytes bytes() const { return bytes_; }

 private:
  // Neighbours that become one segment.
  using Group = absl::Span<const ClosedSegment>;

  enum class Phase {
    kMapping,    // fills `latest_` from the dirty range, until it is full
    kChecking,   // reads the first segment of `group_` up to its first change, and writes nothing
    kRewriting,  // writes `group_` to `out_`
    kEnded,
  };

  Group segments() const { return job_.plan.segments; }

  void discard_copy() {
    batches_.reset();
    out_.reset();
    if (phase_ != Phase::kRewriting) return;
    for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
      // The next start removes it too.
      job_.disk.unlink(compacted_copy_path(group_.front(), suffix)).IgnoreError();
    }
  }

  void note_deleted(Offset below) {
    while (deleted_ < segments().size() && segments()[deleted_].end <= below) ++deleted_;
  }

  bool is_on_deleted() const { return (phase_ == Phase::kMapping ? at_ : group_at_) < deleted_; }

  // Continues with the first segment that is left. Only a prefix is ever deleted, and its keys in
  // `latest_` replace no later record. The sync that ends the pass makes the deletion durable, so
  // no crash brings back an uncompacted segment below compacted_to (S98).
  absl::Status skip_deleted() {
    mapped_to_ = std::max(mapped_to_, segments()[deleted_ - 1].end);
    if (phase_ == Phase::kMapping) {
      read_from(deleted_);
      return absl::OkStatus();
    }
    discard_copy();
    // The rest of the group still has the markers that the discarded copy lacked.
    std::erase_if(result_.without_aborts,
                  [&](Offset base) { return base >= segments()[group_at_].base; });
    return begin_group(deleted_);
  }

  // Handles the next batch of segment `at_`, or the end of that segment.
  absl::Status take_batch(Replace replace, DeletedBelow deleted_below) {
    if (phase_ == Phase::kMapping && (at_ == segments().size() || latest_.full())) {
      return begin_group(deleted_);
    }
    if (!batches_.has_value()) {
      ASSIGN_OR_RETURN(SegmentReader opened, SegmentReader::open(job_.disk, segments()[at_]));
      batches_.emplace(std::move(opened));
    }
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, batches_->next());
    if (!batch.has_value()) return end_segment(replace, deleted_below);
    bytes_.read += batch->size();
    if (phase_ == Phase::kMapping) {
      map_keys(*batch);
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(batch->control() ? add_marker(*batch) : add_retained_records(*batch));
    return phase_ == Phase::kChecking && changed_ ? begin_rewrite() : absl::OkStatus();
  }

  absl::Status end_segment(Replace replace, DeletedBelow deleted_below) {
    batches_.reset();
    const ClosedSegment& segment = segments()[at_++];
    if (phase_ == Phase::kMapping) return absl::OkStatus();
    if (!std::exchange(kept_abort_, false)) result_.without_aborts.push_back(segment.base);
    if (phase_ == Phase::kChecking) {
      bytes_.skipped += segment.size;
      return begin_group(at_);
    }
    if (&segment != &group_.back()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const bool replaced, install(replace));
    if (replaced) {
      result_.bytes_before += whole_.size;
      result_.bytes_after += out_->size();
      return begin_group(at_);
    }
    note_deleted(deleted_below());
    if (is_on_deleted()) return skip_deleted();
    result_ = {};
    cancel();
    return absl::OkStatus();
  }

  // Continues with segment `first`, or ends the pass.
  absl::Status begin_group(size_t first) {
    phase_ = Phase::kChecking;
    group_at_ = first;
    read_from(first);
    if (first == segments().size() || segments()[first].base >= mapped_to_) {
      // Sync before compacted_to advances, which lets the next pass remove tombstones. Otherwise a
      // crash could bring back a deleted record without its tombstone.
      RETURN_IF_ERROR(sync_directory());
      result_.compacted_to = mapped_to_;
      phase_ = Phase::kEnded;
      return absl::OkStatus();
    }
    group_ = first_group(segments().subspan(first), mapped_to_);
    whole_ = group_.front();
    whole_.end = group_.back().end;
    for (const ClosedSegment& absorbed : group_.subspan(1)) whole_.size += absorbed.size;
    const uint64_t kept = group_.front().size;
    const bool merge_pays = kept < kCostlyCopyBytes || kept < 2 * (whole_.size - kept);
    return group_.size() > 1 && merge_pays ? begin_rewrite() : absl::OkStatus();
  }

  // While `at_` is the first segment of `group_`.
  absl::Status begin_rewrite() {
    phase_ = Phase::kRewriting;
    read_from(at_);
    ASSIGN_OR_RETURN(SegmentWriter created, SegmentWriter::create(job_, whole_));
    out_.emplace(std::move(created));
    return absl::OkStatus();
  }

  void read_from(size_t segment) {
    at_ = segment;
    batches_.reset();
    out_.reset();
    gap_.reset();
    changed_ = kept_abort_ = false;
  }

  absl::Status emit(std::string_view batch) {
    if (phase_ == Phase::kChecking) return absl::OkStatus();
    bytes_.written += batch.size();
    return out_->add(batch);
  }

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
    if (!batch.transactional()) return false;
    INJECTED_BUG("transactions: compaction takes aborted records for committed", return false);
    return job_.aborted.find(batch.producer_id(), batch.base_offset()) != nullptr;
  }

  void map_keys(const kafka::BatchView& batch) {
    if (batch.last_offset() < mapped_to_) return;
    if (job_.producer_ends.contains(batch.producer_id().value())) {
      auto& seen = batch.control() ? last_marker_seen_ : last_seen_;
      seen[batch.producer_id().value()] = batch.last_offset();
    }
    const Contents contents(batch);
    if (contents.readable() && !batch.control() && !is_aborted(batch)) {
      for (const kafka::RecordView& record : contents.records()) {
        if (record.key.has_value()) latest_.add(*record.key, record.offset);
      }
    }
    mapped_to_ = batch.next_offset();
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

  // Swaps in the rewritten group. False: as for Replace.
  absl::StatusOr<bool> install(Replace replace) {
    RETURN_IF_ERROR(close_gap());
    RETURN_IF_ERROR(out_->finish());
    return group_.size() == 1 ? replace(whole_) : merge(whole_, replace);
  }

  // Steps 2 to 4 of segment_merge.h. After an error the next start removes the mark.
  absl::StatusOr<bool> merge(const ClosedSegment& segment, Replace replace) {
    const std::string mark =
        offset_path(parent_directory(segment.path), segment.base, kMergingSuffix);
    RETURN_IF_ERROR(job_.disk.open(mark, OpenMode::kCreate).status());
    RETURN_IF_ERROR(sync_directory());
    ASSIGN_OR_RETURN(const bool replaced, replace(segment));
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
  absl::Status add_marker(const kafka::BatchView& batch) {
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
      return widen_gap(batch);
    }
    kept_abort_ |= marker.has_value() && !marker->commit;
    note_kept(batch);
    RETURN_IF_ERROR(close_gap());
    const Contents contents(batch);
    if (!marker.has_value() || batch.has_delete_horizon() || !contents.readable()) {
      return emit(batch.bytes());
    }
    changed_ = true;
    return emit(rewritten(batch, {&contents.records().front()}, new_horizon()));
  }

  absl::Status add_retained_records(const kafka::BatchView& batch) {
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
    if (!untouched && left.empty() && !ends_producer(batch)) return widen_gap(batch);
    note_kept(batch);
    RETURN_IF_ERROR(close_gap());
    if (!whole) return emit(rewritten(batch, left, horizon));
    if (batch.transactional()) return emit(kafka::without_transactional_flag(batch));
    return emit(batch.bytes());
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

  absl::Status widen_gap(const kafka::BatchView& batch) {
    if (gap_.has_value() && gap_->epoch == batch.leader_epoch()) {
      changed_ = true;
    } else {
      RETURN_IF_ERROR(close_gap());
      gap_ = {batch.base_offset(), Offset{0}, batch.leader_epoch()};
    }
    gap_->next = batch.next_offset();
    return absl::OkStatus();
  }

  absl::Status close_gap() {
    if (!gap_.has_value()) return absl::OkStatus();
    const Gap gap = *std::exchange(gap_, std::nullopt);
    return emit(kafka::empty_batch(gap.first, gap.next, gap.epoch));
  }

  const CompactionJob job_;
  LatestOffsets latest_;
  Offset mapped_to_ = job_.plan.compacted_to;
  Phase phase_ = Phase::kMapping;
  size_t at_ = 0;  // the segment that `batches_` reads
  std::optional<SegmentReader> batches_;
  size_t deleted_ = 0;   // how many of the plan's first segments the log has deleted
  size_t group_at_ = 0;  // the first segment of `group_`
  Group group_;
  ClosedSegment whole_;  // spans `group_`
  std::optional<SegmentWriter> out_;
  CompactionBytes bytes_;
  absl::flat_hash_map<int64_t, Offset> last_seen_;  // by producer: its last batch that was read
  absl::flat_hash_map<int64_t, Offset> last_marker_seen_;
  absl::flat_hash_set<int64_t> with_kept_batch_;  // producers with a batch kept so far
  std::optional<Gap> gap_;
  bool changed_ = false;     // the current segment differs from its original
  bool kept_abort_ = false;  // the current segment keeps an ABORT marker
  bool removed_marker_ = false;
  CompactionResult result_;
};

Compactor::Compactor(CompactionJob job) : pass_(std::make_unique<Pass>(std::move(job))) {}

Compactor::~Compactor() = default;

absl::StatusOr<std::optional<CompactionResult>> Compactor::step(uint64_t bytes, Replace replace,
                                                                DeletedBelow deleted_below) {
  return pass_->step(bytes, replace, deleted_below);
}

void Compactor::cancel() { pass_->cancel(); }

const CompactionPlan& Compactor::plan() const { return pass_->plan(); }

CompactionBytes Compactor::bytes() const { return pass_->bytes(); }

}  // namespace barnabas::storage
