#include "broker/partition/producers/derived_state.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/bytes.h"
#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {
namespace {

constexpr size_t kReadBytes = size_t{1} << 20;
constexpr int16_t kTrailerVersion = 0;

// An idempotent batch counts like a transactional one: it may be its producer's latest.
bool is_tracked(const kafka::BatchView& batch) {
  INJECTED_BUG("partition: a repair brings no sequence back", return batch.transactional());
  return batch.transactional() || batch.has_producer();
}

}  // namespace

void DerivedState::apply(const storage::Log& log, const kafka::BatchView& batch, Offset base,
                         WallTime now, std::optional<LeaderEpoch> stamped) {
  if (const auto aborted = producers_.apply(batch, base, now, stamped)) {
    aborted_.add(log.segments().holding(aborted->last).base(), *aborted);
  }
}

void DerivedState::log_start_moved(Offset start) {
  // Damage may hide a later batch of the transaction.
  if (skipped_.empty()) producers_.forget_deleted_transactions(start);
}

void DerivedState::clear() {
  producers_.clear();
  aborted_.clear();
  skipped_.clear();
  given_up_.clear();
  known_from_ = Offset{0};
}

bool DerivedState::expects_repair(const storage::Log& log) const {
  return std::ranges::any_of(skipped_, [&](const Skipped& range) {
    const std::optional<storage::Gap> gap = log.next_gap(range.begin);
    return gap.has_value() && gap->begin.offset < range.end && !gap->lost;
  });
}

int64_t DerivedState::lost_offsets_after(Offset offset) const {
  int64_t count = 0;
  for (const std::vector<Skipped>* ranges : {&skipped_, &given_up_}) {
    for (const Skipped& range : *ranges) {
      if (offset < range.begin) count += range.end.value() - range.begin.value();
    }
  }
  return count;
}

Offset DerivedState::last_stable(const storage::Log& log, Offset committed) const {
  if (producers_.transactions().empty() && skipped_.empty()) return committed;
  INJECTED_BUG("transactions: the last stable offset ignores open transactions", return committed);
  Offset stable = producers_.transactions().last_stable(committed);
  for (const Skipped& range : skipped_) {
    if (range.first_open != kNoOffset) stable = std::min(stable, range.first_open);
  }
  return std::min(committed, std::max(stable, log.local_start()));
}

// ---- Recovery ----

absl::Status DerivedState::recover(storage::Log& log, WallTime now) {
  INJECTED_BUG("partition: forgets its producers at a restart", return absl::OkStatus());
  RETURN_IF_ERROR(replay(log, log.end(), now));
  RETURN_IF_ERROR(read_repaired(log, now));
  // The files may list entries lost to truncation or a crash. The next snapshot retries on error.
  aborted_.store(log).IgnoreError();
  return absl::OkStatus();
}

absl::Status DerivedState::replay(const storage::Log& log, Offset not_after, WallTime now) {
  Offset at = restore_newest(log, not_after, now);
  while (at < log.end()) {
    if (const auto gap = log.next_gap(at); gap.has_value() && gap->begin.offset <= at) {
      const Offset first_open = producers_.transactions().first_open().value_or(kNoOffset);
      skipped_.push_back({at, gap->end.offset, first_open});
      at = gap->end.offset;
      continue;
    }
    ASSIGN_OR_RETURN(Buffer bytes, log.read(at, kReadBytes, log.end(), /*at_least_one=*/true));
    kafka::BatchStream stream(bytes.view());
    const Offset before = at;
    while (std::optional<kafka::BatchView> batch = stream.next()) {
      if (batch->next_offset() <= at) continue;
      apply(log, *batch, batch->base_offset(), now);
      at = batch->next_offset();
    }
    if (at == before) break;  // compaction may leave nothing up to the end
  }
  producers_.expire_guards(log.end());
  log_start_moved(log.local_start());
  return absl::OkStatus();
}

Offset DerivedState::restore_newest(const storage::Log& log, Offset not_after, WallTime now) {
  while (true) {
    absl::StatusOr<std::optional<std::pair<Offset, std::string>>> found =
        log.snapshots().latest(not_after);
    if (found.ok() && !found->has_value()) break;
    if (!found.ok()) {
      LOG(WARNING) << log.directory()
                   << ": reading a producer snapshot: " << found.status().message();
      break;
    }
    const auto& [at, bytes] = **found;
    // The records right after this snapshot are no longer here, so its state may be stale.
    if (at < log.readable_start()) break;
    const absl::Status status = restore(log, bytes, now);
    if (status.ok()) return at;
    LOG(WARNING) << log.directory() << ": snapshot at " << at << ": " << status.message();
    if (at <= log.readable_start()) break;
    not_after = Offset(at.value() - 1);
  }
  clear();
  known_from_ = log.readable_start();
  return known_from_;
}

absl::Status DerivedState::read_repaired(const storage::Log& log, WallTime now) {
  for (size_t i = 0; i < skipped_.size();) {
    ASSIGN_OR_RETURN(const Found found, look_into(log, skipped_[i]));
    if (found == Found::kProducers) {
      reached("transactions: a repair brought transactional batches back");
      // Later snapshots have skipped the range. Earlier ones do not list it.
      RETURN_IF_ERROR(replay(log, skipped_[i].begin, now));
      i = 0;
    } else if (found == Found::kDamage) {
      ++i;
    } else {
      if (found == Found::kGivenUp) given_up_.push_back(skipped_[i]);
      skipped_.erase(skipped_.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<DerivedState::Found> DerivedState::look_into(const storage::Log& log,
                                                            const Skipped& range) {
  // The marker of an open transaction may have been deleted unread.
  if (range.begin < log.readable_start() && range.first_open != kNoOffset) return Found::kProducers;
  Found found = range.begin < log.readable_start() ? Found::kGivenUp : Found::kNothing;
  for (Offset at = std::max(range.begin, log.readable_start()); at < range.end;) {
    const absl::StatusOr<Buffer> bytes = log.read(at, kReadBytes, log.end(), true);
    if (absl::IsDataLoss(bytes.status())) {
      found = Found::kDamage;
      const std::optional<storage::Gap> gap = log.next_gap(at);
      if (!gap.has_value() || gap->begin.offset > at) break;
      at = gap->end.offset;
      continue;
    }
    RETURN_IF_ERROR(bytes.status());
    if (bytes->empty()) break;
    kafka::BatchStream stream(bytes->view());
    while (const std::optional<kafka::BatchView> batch = stream.next()) {
      if (batch->base_offset() < range.end && is_tracked(*batch)) return Found::kProducers;
      const bool emptied = batch->base_offset() < range.end && batch->record_count() == 0;
      if (emptied && found == Found::kNothing) found = Found::kGivenUp;
      at = batch->next_offset();
    }
  }
  return found;
}

// ---- Snapshots ----

absl::Status DerivedState::write_snapshot(storage::Log& log, Offset at, Offset committed) {
  RETURN_IF_ERROR(aborted_.store(log));
  return log.snapshots().write(at, producers_.snapshot(trailer()), committed);
}

// The state that Kafka's snapshot format has no field for. Kafka's reader ignores the trailer.
std::string DerivedState::trailer() const {
  const std::vector<AbortedIndex::Summary> parts = aborted_.summaries();
  const std::vector<OpenTransactions::Ended>& ended = producers_.transactions().ended();
  if (parts.empty() && ended.empty() && skipped_.empty()) return {};
  ByteWriter out;
  out.write_int16(kTrailerVersion);
  out.write_uint32(static_cast<uint32_t>(parts.size()));
  for (const AbortedIndex::Summary& part : parts) {
    out.write_int64(part.base.value());
    out.write_int64(part.last.value());
    out.write_uint32(part.count);
    out.write_uint32(part.crc);
  }
  out.write_uint32(static_cast<uint32_t>(ended.size()));
  for (const OpenTransactions::Ended& transaction : ended) {
    out.write_int64(transaction.first.value());
    out.write_int64(transaction.marker.value());
  }
  out.write_uint32(static_cast<uint32_t>(skipped_.size()));
  for (const Skipped& range : skipped_) {
    for (const Offset offset : {range.begin, range.end, range.first_open}) {
      out.write_int64(offset.value());
    }
  }
  return out.take();
}

absl::Status DerivedState::restore(const storage::Log& log, std::string_view bytes, WallTime now) {
  clear();
  std::string_view rest;
  RETURN_IF_ERROR(producers_.restore(bytes, now, &rest));
  if (rest.empty()) return absl::OkStatus();
  INJECTED_BUG("transactions: a snapshot forgets aborted transactions", return absl::OkStatus());
  ByteReader in(rest);
  if (in.read_int16() != kTrailerVersion) in.fail("unknown version");
  const auto offset = [&] { return Offset{in.read_int64()}; };
  std::vector<AbortedIndex::Summary> parts;
  for (uint32_t n = in.read_uint32(); n > 0 && in.ok(); --n) {
    parts.push_back({offset(), offset(), in.read_uint32(), in.read_uint32()});
  }
  for (uint32_t n = in.read_uint32(); n > 0 && in.ok(); --n) {
    const OpenTransactions::Ended ended{offset(), offset()};
    if (ended.first >= ended.marker) in.fail("a transaction ends before it begins");
    if (in.ok()) producers_.transactions().end(ended.first, ended.marker);
  }
  for (uint32_t n = in.read_uint32(); n > 0 && in.ok(); --n) {
    skipped_.push_back({offset(), offset(), offset()});
  }
  RETURN_IF_ERROR(in.status());
  return aborted_.restore(log, parts);
}

}  // namespace barnabas::partition
