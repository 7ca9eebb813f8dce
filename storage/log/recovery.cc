#include "storage/log/recovery.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/epoch_recovery.h"
#include "storage/log/salvage.h"
#include "storage/log/scan_start.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_merge.h"
#include "storage/log/state/compaction_mark.h"

namespace barnabas::storage {
namespace {

class Recovery {
 public:
  Recovery(const SegmentHome& home, const RecoveryHints& hints, bool marks_restarts)
      : home_(home),
        hints_(hints),
        marks_restarts_(marks_restarts),
        sole_(hints.keep_gaps && hints.sole_replica),
        synced_end_(hints.recovery_point) {}

  absl::StatusOr<RecoveredLog> run() {
    RETURN_IF_ERROR(list_files());
    if (!hints_.clean && !hints_.just_created) RETURN_IF_ERROR(rewrite_partition_metadata());
    RETURN_IF_ERROR(epochs_.load());
    // A clean stop syncs everything, and usually leaves a snapshot at the log end.
    if (hints_.clean && hints_.keep_gaps && !log_.snapshots.empty()) {
      synced_end_ = std::max(synced_end_, log_.snapshots.back());
    }
    RETURN_IF_ERROR(check_first_segment());
    if (log_.segments.empty()) return start_empty();
    RETURN_IF_ERROR(finish_deletion());
    absl::Status opened = hints_.clean ? open_clean() : scan_from_recovery_point();
    const bool rescan = hints_.clean && hints_.keep_gaps && absl::IsDataLoss(opened);
    if (rescan) opened = scan_from_recovery_point();
    if (!opened.ok()) return opened;
    if (!hints_.clean && hints_.journaled != nullptr) RETURN_IF_ERROR(continue_from_journal());
    if (log_.end < synced_end_) return ends_too_early();
    log_.start = std::max(log_.segments.front()->base(), hints_.local_start.value_or(Offset{0}));
    if (log_.start > log_.end) RETURN_IF_ERROR(start_over());
    RETURN_IF_ERROR(close_damaged_segment());
    RETURN_IF_ERROR(epochs_.correct_checkpoint());
    if (!hints_.clean || rescan) RETURN_IF_ERROR(make_durable());
    return std::move(log_);
  }

 private:
  absl::Status damage(absl::string_view what) const {
    return absl::DataLossError(
        absl::StrCat("the log ", home_.directory, " ", what, ", but everything below offset ",
                     synced_end_.value(),
                     " had been synced; usual cause: a failing device, or files that were removed "
                     "or restored by hand. This replica must be rebuilt from another one"));
  }

  absl::Status ends_too_early() const {
    return damage(absl::StrCat("ends at offset ", log_.end.value()));
  }

  absl::Status list_files() {
    if (!home_.disk.exists(home_.directory)) {
      log_.names_unsynced = true;
      return home_.disk.make_directories(home_.directory);
    }
    ASSIGN_OR_RETURN(std::vector<std::string> names, home_.disk.list(home_.directory));
    RETURN_IF_ERROR(publish_staged(names));
    RETURN_IF_ERROR(finish_merges(home_.disk, home_.directory, names));
    for (const std::string& name : names) {
      if (name.ends_with(kDeletedSuffix) || name.ends_with(kTemporarySuffix)) {
        RETURN_IF_ERROR(home_.disk.unlink(absl::StrCat(home_.directory, "/", name)));
      } else if (const auto base = parse_offset_name(name, kLogSuffix)) {
        ASSIGN_OR_RETURN(const FilePtr file,
                         home_.disk.open(home_.directory + "/" + name, OpenMode::kRead));
        log_.segments.push_back(std::make_unique<Segment>(home_, *base, file->size()));
      } else if (const auto at = parse_offset_name(name, kSnapshotSuffix)) {
        log_.snapshots.push_back(*at);
      } else if (const auto of = parse_offset_name(name, kTxnIndexSuffix)) {
        log_.txn_indexes.push_back(*of);
      } else if (const auto indexed = parse_offset_name(name, kOffsetIndexSuffix)) {
        indexes_.push_back(*indexed);
      } else if (const auto restart = parse_offset_name(name, kRestartSuffix)) {
        restarts_.push_back(*restart);
      } else if (name.starts_with(kCompactionMarkPrefix)) {
        log_.compaction_marks.push_back(name);
      } else if (is_epoch_checksum_name(name)) {
        if (!log_.epoch_checksum.empty()) {
          RETURN_IF_ERROR(home_.disk.unlink(absl::StrCat(home_.directory, "/", name)));
        } else {
          log_.epoch_checksum = name;
        }
      }
    }
    return absl::OkStatus();
  }

  bool lacks_restart_mark(Offset first) const {
    INJECTED_BUG("storage: a new log may lack its first segment", return false);
    return marks_restarts_ && std::ranges::count(restarts_, first) == 0;
  }

  // A log without its first segment looks trimmed, and as leader it would make the other replicas
  // delete those records too. A follower that restarts its log also begins above the checkpointed
  // start, but it lowers the recovery point first, and removes the old indexes before it appends.
  // With checksums it also leaves a `.restart` file, because a new log may show neither sign.
  absl::Status check_first_segment() {
    if (!hints_.keep_gaps || !hints_.local_start.has_value()) return absl::OkStatus();
    INJECTED_BUG("storage: a missing first segment counts as trimmed", return absl::OkStatus());
    const Offset start = *hints_.local_start;
    if (log_.segments.empty()) {
      const bool journaled = hints_.journaled != nullptr && !hints_.journaled->pieces().empty();
      return sole_ && (synced_end_ > start || journaled) ? add_first_segment(start)
                                                         : absl::OkStatus();
    }
    const Offset first = log_.segments.front()->base();
    const bool orphan = !indexes_.empty() && indexes_.front() <= start;
    if (first > start && (lacks_restart_mark(first) || hints_.recovery_point > start ||
                          (orphan && log_.segments.front()->size() > 0))) {
      if (!sole_) return damage(absl::StrCat("lacks the segments below offset ", first.value()));
      RETURN_IF_ERROR(add_first_segment(start));
      log_.segments.front()->set_gaps({{{0, start}, {0, first}}});
      return absl::OkStatus();
    }
    for (const Offset base : indexes_) {
      if (base < first) RETURN_IF_ERROR(remove(Segment(home_, base, 0)));
    }
    return absl::OkStatus();
  }

  absl::Status add_first_segment(Offset base) {
    log_.segments.insert(log_.segments.begin(), std::make_unique<Segment>(home_, base, 0));
    return log_.segments.front()->file().status();
  }

  // Staged segments continue the log if its first segment survived. Otherwise they are removed like
  // any temporary file.
  absl::Status publish_staged(std::vector<std::string>& names) {
    const auto any = [&](std::string_view suffix) {
      return std::ranges::any_of(names, [&](const auto& name) { return name.ends_with(suffix); });
    };
    if (!any(kStagedSuffix) || !any(kLogSuffix)) return absl::OkStatus();
    RETURN_IF_ERROR(sync_directory(home_.disk, home_.directory));
    for (const std::string& name : names) {
      if (const auto base = parse_offset_name(name, kStagedSuffix)) {
        RETURN_IF_ERROR(home_.disk.rename(offset_path(home_.directory, *base, kStagedSuffix),
                                          offset_path(home_.directory, *base, kLogSuffix)));
      }
    }
    ASSIGN_OR_RETURN(names, home_.disk.list(home_.directory));
    return absl::OkStatus();
  }

  // After a failed sync, partition.metadata may exist only in the page cache, and no later sync
  // would write it (P13). A power cut would then lose the whole log, with all records acknowledged
  // since.
  absl::Status rewrite_partition_metadata() {
    const absl::StatusOr<std::string> seen = read_file(home_.disk, identity_path(home_.directory));
    if (absl::IsNotFound(seen.status())) return absl::OkStatus();
    if (!seen.ok()) return seen.status();
    std::string stored(seen->size(), '\0');
    ASSIGN_OR_RETURN(const size_t got, home_.disk.read_uncached(identity_path(home_.directory), 0,
                                                                absl::MakeSpan(stored)));
    if (got == seen->size() && stored == *seen) return absl::OkStatus();
    ASSIGN_OR_RETURN(const FilePtr file,
                     home_.disk.open(identity_path(home_.directory), OpenMode::kReadWrite));
    return file->write(0, {*seen});
  }

  absl::StatusOr<RecoveredLog> start_empty() {
    log_.start = log_.end = hints_.local_start.value_or(Offset{0});
    if (log_.end < synced_end_) return damage("has no segments");
    log_.segments.push_back(std::make_unique<Segment>(home_, log_.end, 0));
    log_.epochs.clear();
    if (log_.end > Offset{0}) RETURN_IF_ERROR(log_.segments.back()->file().status());
    log_.names_unsynced = true;
    RETURN_IF_ERROR(epochs_.correct_checkpoint());
    return std::move(log_);
  }

  // A crash may have brought back some of the deleted segments below the log start offset.
  absl::Status finish_deletion() {
    if (!hints_.local_start.has_value()) return absl::OkStatus();
    size_t below = 0;
    while (below + 1 < log_.segments.size() &&
           log_.segments[below + 1]->base() <= *hints_.local_start) {
      RETURN_IF_ERROR(remove(*log_.segments[below++]));
    }
    log_.segments.erase(log_.segments.begin(),
                        log_.segments.begin() + static_cast<std::ptrdiff_t>(below));
    return absl::OkStatus();
  }

  // All remaining segments end below the log start offset, so replace them with an empty one.
  absl::Status start_over() {
    for (const std::unique_ptr<Segment>& segment : log_.segments) {
      RETURN_IF_ERROR(remove(*segment));
    }
    log_.segments.clear();
    log_.segments.push_back(std::make_unique<Segment>(home_, log_.start, 0));
    log_.end = log_.start;
    log_.epochs.clear();
    return log_.segments.back()->file().status();
  }

  absl::Status remove(const Segment& segment) {
    for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
      RETURN_IF_ERROR(unlink_if_exists(home_.disk, segment.path(suffix)));
    }
    return absl::OkStatus();
  }

  absl::Status open_clean() {
    ASSIGN_OR_RETURN(log_.end, log_.segments.back()->activate());
    if (log_.end < synced_end_) return ends_too_early();
    return epochs_.derive(log_.segments.size());
  }

  absl::Status scan_from_recovery_point() {
    // A segment that ends exactly there is scanned too: its indexes may not have reached the disk.
    size_t first = 0;
    while (first + 1 < log_.segments.size() &&
           log_.segments[first + 1]->base() < hints_.recovery_point) {
      ++first;
    }
    if (first > 0 && log_.segments[first]->base() == hints_.recovery_point) --first;
    RETURN_IF_ERROR(epochs_.derive(first));
    log_.report.scanned_from = log_.segments[first]->base();
    log_.end = log_.segments[first]->base();
    for (size_t i = first; i < log_.segments.size(); ++i) {
      Segment& segment = *log_.segments[i];
      if (segment.base() != log_.end) {
        RETURN_IF_ERROR(
            cut_segments(i, absl::StrCat("has a gap up to segment ", segment.base().value())));
        break;
      }
      ASSIGN_OR_RETURN(const bool whole, scan(i));
      if (!whole) {
        RETURN_IF_ERROR(cut_segments(i + 1, "is damaged"));
        break;
      }
      if (i + 1 < log_.segments.size()) {
        ASSIGN_OR_RETURN(std::vector<FilePtr> stored, segment.close());
        std::move(stored.begin(), stored.end(), std::back_inserter(to_sync_.files));
      }
    }
    // The loop closed all but the last; a cut may have made a closed one the last.
    Segment& last = *log_.segments.back();
    if (!last.active()) RETURN_IF_ERROR(last.activate().status());
    return absl::OkStatus();
  }

  // False: the segment was cut.
  absl::StatusOr<bool> scan(size_t number) {
    Segment& segment = *log_.segments[number];
    const Segment* next = log_.next_segment(number);
    segment.set_gaps({});
    const std::string path = segment.path(kLogSuffix);
    const auto read = [&](uint64_t at, absl::Span<char> into) {
      return home_.disk.read_uncached(path, at, into);
    };
    BatchScanner batches(read, 0, segment.size());
    SegmentIndex index(segment.base());
    std::optional<int64_t> first_timestamp;
    // After a clean stop, only damage is a reason to scan, and it may be anywhere.
    if (auto start = find_scan_start(home_, segment, log_.epochs, hints_.recovery_point,
                                     hints_.clean ? UINT64_MAX : hints_.least_skipped_bytes)) {
      reached("storage: recovery skipped what a saved index covers");
      batches.skip_to(start->at.position);
      index = std::move(start->index);
      first_timestamp = start->first_timestamp;
      log_.end = start->at.offset;
    }
    ASSIGN_OR_RETURN(FilePtr file, segment.file());
    to_sync_.files.push_back(std::move(file));
    const auto on_batch = [&](const kafka::BatchView& batch, uint64_t position) {
      if (!first_timestamp.has_value()) first_timestamp = batch.max_timestamp();
      index.add(batch, batch.base_offset(), position, home_.index_interval_bytes);
      note(batch, position);
    };
    absl::Status wrong;
    bool spare = false;
    while (true) {
      const absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
      wrong = batch.status();
      if (!wrong.ok() && !absl::IsOutOfRange(wrong) && !absl::IsDataLoss(wrong)) return wrong;
      if (wrong.ok() && batch->has_value()) {
        wrong = check(**batch);
        if (wrong.ok() && epochs_.is_outlier(**batch, number, batches.next_position())) {
          wrong = absl::DataLossError("an epoch that the next batches contradict");
        }
        if (wrong.ok()) {
          on_batch(**batch, batches.position());
          continue;
        }
      }
      const Boundary begin{batches.position(), log_.end};
      ASSIGN_OR_RETURN(spare, only_zeros_behind(begin.position, segment));
      const bool complete = next != nullptr ? log_.end >= next->base() : log_.end >= synced_end_;
      if (!hints_.keep_gaps || (complete && spare)) break;
      if (complete && next != nullptr) {
        spare = true;
        break;
      }
      ASSIGN_OR_RETURN(const std::optional<uint64_t> resume,
                       pass_damage(read, begin, segment, next, on_batch));
      if (!resume.has_value()) break;
      batches.skip_to(*resume);
    }
    segment.adopt(std::move(index), first_timestamp);
    if (wrong.ok()) return true;
    const uint64_t good_bytes = batches.position();
    if (spare) {
      reached("storage: recovery found room that was never used");
      RETURN_IF_ERROR(segment.cut_file(good_bytes));
      return true;
    }
    const std::string where = absl::StrCat("is damaged at byte ", good_bytes, " of ", path,
                                           " (offset ", log_.end.value(), "): ", wrong.message());
    if (!may_cut()) return damage(where);
    reached("storage: recovery cut a torn tail");
    log_.report.cut_at = log_.end;
    log_.report.cut_bytes = segment.size() - good_bytes;
    log_.report.sound_batches_cut = has_valid_batch_after(batches);
    RETURN_IF_ERROR(segment.cut_file(good_bytes));
    return false;
  }

  // Only an unsynced tail may be cut. A clean stop leaves none, so a bad batch is then damage: a
  // replica that has peers reports it and is copied again.
  bool may_cut() const { return log_.end >= synced_end_ && (!hints_.clean || sole_); }

  // `batch`, at `position` in its segment, continues the log.
  void note(const kafka::BatchView& batch, uint64_t position) {
    log_.lone_epoch.reset();
    if (batch.leader_epoch() > log_.epochs.last()) {
      log_.epochs.begin(batch.leader_epoch(), batch.base_offset());
      log_.lone_epoch = {position, batch.base_offset()};
    }
    log_.end = batch.next_offset();
    last_ = link_of(batch);
  }

  // Where the log continues after damage, and in which epoch.
  struct Resumption {
    Boundary at;
    LeaderEpoch epoch;
    bool at_batch = false;  // of the same segment
  };

  // Decides whether the scan continues after the bad batch at `begin`. nullopt: it ends there, and
  // scan() cuts the rest or reports data loss.
  //
  // Suppose a segment has the batches A (offsets 0-9), B (10-19) and C (20-29), and B fails its
  // checksum after an unclean stop:
  //
  //   recovery point   B has            conclusion                      result
  //   30               any fault        B was synced, and is damaged    resume at C
  //   10               a flipped bit    B may have been acknowledged    resume at C
  //   10               a zeroed sector  the write of B never finished   cut at 10
  //
  // Resuming leaves 10-19 as a gap. In the last row, a sole replica resumes too.
  //
  // If no intact batch follows in this segment, the scan may resume at the next segment, or after
  // the bad batch if its length and offsets can be confirmed.
  absl::StatusOr<std::optional<Resumption>> find_resumption(
      ReadAt read, Boundary begin, const std::optional<UncheckedHeader>& header,
      const Segment& segment, const Segment* next) const {
    // Batches after a torn write were never acknowledged. Only a sole replica keeps them, because
    // it cannot tell a torn write from a zeroed block, and no other replica has them.
    bool keeps_all = sole_ || hints_.clean;
    if (!keeps_all) {
      ASSIGN_OR_RETURN(const bool torn, looks_torn(read, begin, segment.size()));
      keeps_all = !torn;
    }
    INJECTED_BUG("storage: recovery cuts sound batches behind damage", keeps_all = false);
    if (!keeps_all && begin.offset >= synced_end_) return std::nullopt;
    const Offset end = next != nullptr ? next->base() : Offset{INT64_MAX};
    const Offset limit = keeps_all ? end : std::min(synced_end_, end);
    LeaderEpoch epoch = kNoLeaderEpoch;
    const auto fits = [&](Offset at, LeaderEpoch of) {
      epoch = of;
      return at <= limit && distance(segment.base(), at) <= INT32_MAX &&
             of >= log_.epochs.epoch_at(at);
    };
    ASSIGN_OR_RETURN(const std::optional<Boundary> intact,
                     begin.offset < synced_end_
                         ? find_intact_batch(read, begin, segment.size(), fits)
                         : find_batch_after(read, begin, segment.size(), fits));
    if (intact.has_value()) return Resumption{*intact, epoch, /*at_batch=*/true};
    const bool continues = end <= synced_end_ || (keeps_all && has_batches_from(end));
    if (next != nullptr && continues) {
      ASSIGN_OR_RETURN(epoch, first_epoch(*next));
      if (next->size() == 0 && header.has_value()) epoch = header->epoch;
      return Resumption{{segment.size(), end}, epoch};
    }
    if (sole_ && keeps_all) return resume_after_last_batch(read, begin, segment, end);
    // The last durable batch. Journaled batches after it could not be linked to it.
    if (!header.has_value() || header->end.offset != synced_end_ ||
        journal_goes_beyond(synced_end_)) {
      return std::nullopt;
    }
    return Resumption{header->end, header->epoch};
  }

  absl::StatusOr<std::optional<Resumption>> resume_after_last_batch(ReadAt read, Boundary begin,
                                                                    const Segment& segment,
                                                                    Offset limit) const {
    ASSIGN_OR_RETURN(const auto batch, measure_damaged_batch(read, begin, segment.size()));
    if (batch.has_value() && batch->end.offset <= limit)
      return Resumption{batch->end, batch->epoch};
    if (begin.offset >= synced_end_) return std::nullopt;
    return Resumption{{segment.size(), synced_end_}, kNoLeaderEpoch};
  }

  bool has_batches_from(Offset base) const {
    return std::ranges::any_of(log_.segments, [&](const std::unique_ptr<Segment>& segment) {
      return segment->base() >= base && segment->size() > 0;
    });
  }

  bool journal_goes_beyond(Offset offset) const {
    if (hints_.journaled == nullptr) return false;
    for (const JournaledTail::Piece& piece : hints_.journaled->pieces()) {
      kafka::BatchStream batches(piece.batches.view());
      while (const auto batch = batches.next()) {
        if (batch->next_offset() > offset) return true;
      }
    }
    return false;
  }

  using OnBatch = absl::FunctionRef<void(const kafka::BatchView&, uint64_t position)>;

  // Restores the batches at `begin` from the journal, or makes a gap of them. Returns the position
  // at which the scan continues; nullopt: the damage cannot be passed.
  //
  // A gap needs a leader epoch, because replicas compare their logs by epoch (KIP-101). Suppose A
  // has epoch 3, C has epoch 5, and the epoch checkpoint ends at 3. B may belong to 3, 4 or 5. If
  // its damaged header also says 5, epoch 5 begins at B. Otherwise a guess could make this replica
  // agree with a leader whose records differ, so only a sole replica guesses.
  absl::StatusOr<std::optional<uint64_t>> pass_damage(ReadAt read, Boundary begin, Segment& segment,
                                                      const Segment* next, OnBatch on_batch) {
    ASSIGN_OR_RETURN(const auto header, read_unchecked_header(read, begin, segment.size()));
    ASSIGN_OR_RETURN(const auto resumed, find_resumption(read, begin, header, segment, next));
    if (!resumed.has_value()) return std::nullopt;
    // The journal of another replica may hold batches of a history that a truncation has ended.
    if (sole_) {
      ASSIGN_OR_RETURN(const uint64_t end,
                       restore_from_journal(begin, *resumed, segment, on_batch));
      if (end > begin.position) return end;
    }
    // The checkpoint is written lazily, so an epoch may have begun in the gap.
    const bool known = (hints_.clean && epochs_.checkpoint_is_sound()) ||
                       resumed->at.offset <= log_.epochs.last_start() ||
                       resumed->epoch == log_.epochs.last();
    if (!known) {
      const bool confirmed = header.has_value() && header->epoch == resumed->epoch &&
                             header->epoch >= log_.epochs.last();
      if (!confirmed && !sole_) return std::nullopt;
      // A sole replica puts the gap into the previous epoch, unless a sound batch confirms another.
      if (confirmed && (resumed->at_batch || !sole_))
        log_.epochs.begin(header->epoch, begin.offset);
    }
    add_gap(segment, {begin, resumed->at});
    return resumed->at.position;
  }

  void add_gap(Segment& segment, const Gap& gap) {
    reached("storage: recovery passed a gap");
    std::vector<Gap> gaps = segment.gaps();
    if (!gaps.empty() && gaps.back().end == gap.begin) {
      gaps.back().end = gap.end;
    } else {
      gaps.push_back(gap);
    }
    segment.set_gaps(std::move(gaps));
    log_.end = gap.end.offset;
    log_.lone_epoch.reset();
    last_.reset();
  }

  // Calls `visit` for each journaled batch, with whether it may follow the log's last batch.
  absl::Status visit_journal(
      absl::FunctionRef<absl::Status(const kafka::BatchView&, bool linked)> visit) const {
    if (hints_.journaled == nullptr) return absl::OkStatus();
    for (const JournaledTail::Piece& piece : hints_.journaled->pieces()) {
      BatchLink before = piece.before;
      kafka::BatchStream batches(piece.batches.view());
      while (const auto batch = batches.next()) {
        RETURN_IF_ERROR(visit(*batch, last_ == before || (sole_ && !last_.has_value())));
        before = link_of(*batch);
      }
    }
    return absl::OkStatus();
  }

  // A power cut leaves holes in a segment whose batches were durable only in the journal. Returns
  // the position after the restored batches.
  //
  // For example, A, B and C were acknowledged from the journal, and the kernel had written back the
  // pages of A and C, but not of B. The journal's copy of B is written over the hole, if it follows
  // A and ends where C begins, both in offsets and in bytes.
  absl::StatusOr<uint64_t> restore_from_journal(Boundary begin, const Resumption& resumed,
                                                Segment& segment, OnBatch on_batch) {
    uint64_t position = begin.position;
    RETURN_IF_ERROR(visit_journal([&](const kafka::BatchView& batch, bool linked) {
      const Boundary end{position + batch.size(), batch.next_offset()};
      const bool fits = resumed.at_batch ? end == resumed.at || (end.offset < resumed.at.offset &&
                                                                 end.position < resumed.at.position)
                                         : end.offset <= resumed.at.offset;
      if (!linked || !fits || batch.base_offset() != log_.end || !check(batch).ok()) {
        return absl::OkStatus();
      }
      RETURN_IF_ERROR(segment.overwrite(position, batch.bytes()));
      on_batch(batch, std::exchange(position, end.position));
      return absl::OkStatus();
    }));
    return position;
  }

  // A segment with gaps cannot be activated again, so appends go to a new one.
  absl::Status close_damaged_segment() {
    if (log_.segments.back()->gaps().empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const std::vector<FilePtr> stored, log_.segments.back()->close());
    to_sync_.files.insert(to_sync_.files.end(), stored.begin(), stored.end());
    log_.segments.push_back(std::make_unique<Segment>(home_, log_.end, 0));
    ASSIGN_OR_RETURN(FilePtr file, log_.segments.back()->file());
    to_sync_.files.push_back(std::move(file));
    return absl::OkStatus();
  }

  // S23: each batch acknowledged from the journal is in the segments already or continues them.
  // Other batches at the same offsets belong to a truncated history and have another predecessor.
  //
  // For example, a follower journaled X (offsets 10-19) and Y (20-29), truncated to 10, and then
  // appended the new leader's X' (10-19). After a crash the log ends at 20, and the journal may
  // still hold Y, whose base offset fits. But Y's link names the epoch and checksum of X, not of
  // X', so Y is skipped.
  absl::Status continue_from_journal() {
    INJECTED_BUG("journal: a start leaves it unread", return absl::OkStatus());
    return visit_journal([&](const kafka::BatchView& batch, bool linked) {
      // The log was durable up to this batch, so the records in between are lost.
      if (sole_ && batch.base_offset() > log_.end && batch.leader_epoch() >= log_.epochs.last()) {
        Segment& last = *log_.segments.back();
        add_gap(last, {{last.size(), log_.end}, {last.size(), batch.base_offset()}});
        linked = true;
      }
      INJECTED_BUG("journal: any batch at the end of a log continues it", linked = true);
      const bool follows = linked && batch.base_offset() == log_.end;
      return follows && check(batch).ok() ? append(batch) : absl::OkStatus();
    });
  }

  absl::Status append(const kafka::BatchView& batch) {
    reached("journal: a start brought records back");
    RETURN_IF_ERROR(close_damaged_segment());
    Segment& segment = *log_.segments.back();
    const uint64_t position = segment.size();
    RETURN_IF_ERROR(segment.write({batch.bytes()}));
    segment.added(batch, batch.base_offset(), position);
    note(batch, position);
    return absl::OkStatus();
  }

  // True if only preallocated zeros (Segment::write_ahead) follow `position`.
  absl::StatusOr<bool> only_zeros_behind(uint64_t position, const Segment& segment) const {
    std::string bytes(std::min(segment.size() - position, BatchScanner::kReadBytes), '\0');
    while (position < segment.size()) {
      ASSIGN_OR_RETURN(const size_t got, home_.disk.read_uncached(segment.path(kLogSuffix),
                                                                  position, absl::MakeSpan(bytes)));
      if (got == 0 || bytes.find_first_not_of('\0') < got) return false;
      position += got;
    }
    return true;
  }

  absl::Status check(const kafka::BatchView& batch) const {
    if (batch.base_offset() != log_.end || batch.last_offset_delta() < 0) {
      return absl::DataLossError(absl::StrCat("a batch at offset ", batch.base_offset().value()));
    }
    if (!batch.crc_matches()) return absl::DataLossError("a checksum that does not match");
    // Below the checkpoint's last entry, batch and checkpoint must agree, whichever is wrong (S25).
    // From that entry on, epochs can only grow.
    const LeaderEpoch before = log_.epochs.epoch_at(batch.base_offset());
    const bool below_last_epoch = batch.base_offset() < log_.epochs.last_start();
    if (batch.leader_epoch() < before || (below_last_epoch && batch.leader_epoch() != before)) {
      return absl::DataLossError(
          absl::StrCat("epoch ", batch.leader_epoch().value(), " after ", before.value()));
    }
    return absl::OkStatus();
  }

  // Whether one of the two batches after the rejected one has a valid checksum.
  static bool has_valid_batch_after(BatchScanner& batches) {
    for (int i = 0; i < 2; ++i) {
      if (i == 0 && batches.next_position() == batches.position()) return false;
      const absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
      if (!batch.ok() || !batch->has_value()) return false;
      if ((*batch)->crc_matches()) return true;
    }
    return false;
  }

  absl::Status cut_segments(size_t from, const std::string& what) {
    if (from >= log_.segments.size()) return absl::OkStatus();
    if (!may_cut()) return damage(what);
    if (log_.report.cut_at == kNoOffset) log_.report.cut_at = log_.end;
    for (size_t i = from; i < log_.segments.size(); ++i) {
      log_.report.cut_bytes += log_.segments[i]->size();
      log_.report.sound_batches_cut |= log_.segments[i]->size() > 0;
      RETURN_IF_ERROR(remove(*log_.segments[i]));
    }
    log_.segments.resize(from);
    return absl::OkStatus();
  }

  // S18: recovered data may exist only in the page cache, so sync it.
  absl::Status make_durable() {
    // Also sync partition.metadata, which may never have been in a flush round.
    const auto identity = home_.disk.open(identity_path(home_.directory), OpenMode::kReadWrite);
    if (identity.ok()) to_sync_.files.push_back(*identity);
    to_sync_.directories = {home_.directory, parent_directory(home_.directory)};
    INJECTED_BUG("storage: what recovery finds counts as durable", return absl::OkStatus());
    return home_.disk.sync_and_wait(to_sync_);
  }

  const SegmentHome& home_;
  const RecoveryHints& hints_;
  const bool marks_restarts_;
  const bool sole_;
  Offset synced_end_;            // everything below was on disk
  std::vector<Offset> indexes_;  // base offsets of the .index files, ascending
  RecoveredLog log_;
  SyncSet to_sync_;
  EpochRecovery epochs_{home_, hints_, log_};
  std::vector<Offset> restarts_;
  std::optional<BatchLink> last_;  // the batch that ends at log_.end, if it was scanned
};

}  // namespace

absl::StatusOr<RecoveredLog> recover_log(const SegmentHome& home, const RecoveryHints& hints,
                                         bool marks_restarts) {
  return Recovery(home, hints, marks_restarts).run();
}

}  // namespace barnabas::storage
