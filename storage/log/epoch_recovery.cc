#include "storage/log/epoch_recovery.h"

#include <algorithm>
#include <array>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {
namespace {

bool fits_epoch_checksum(const std::string& text, const std::string& checksum) {
  if (checksum.empty()) return true;
  INJECTED_BUG("storage: the epoch checkpoint is believed unverified", return true);
  return checksum == epoch_checksum_name(text);
}

bool is_last_of(const EpochCache& epochs, LeaderEpoch epoch) {
  return !epochs.empty() && epoch == epochs.last();
}

// The batches from `begin` to `end` are damaged, and the next one has the epoch `after`. Fails if
// their epoch is uncertain, except for a sole replica, which keeps them in the previous epoch.
//
// Suppose the batch before the gap has epoch 3, and the one after it has epoch 5. The gap may
// belong to 3, 4 or 5. After a wrong guess, this log would seem to diverge from the other replicas
// and from the tier, and as leader it would drop committed records (S44).
absl::Status derive_in_gap(const RecoveryHints& hints, const Segment& segment, Boundary begin,
                           Offset end, LeaderEpoch after, EpochCache& epochs) {
  if (!hints.keep_gaps || end <= std::max(begin.offset, hints.local_start.value_or(Offset{0}))) {
    return absl::OkStatus();
  }
  if (end <= epochs.last_start() || is_last_of(epochs, after)) return absl::OkStatus();
  INJECTED_BUG("storage: recovery guesses the epoch of damaged batches", return absl::OkStatus());
  ASSIGN_OR_RETURN(const FilePtr file, segment.file());
  const auto read = [&](uint64_t at, absl::Span<char> into) { return file->read(at, into); };
  ASSIGN_OR_RETURN(const auto header, read_unchecked_header(read, begin, segment.size()));
  if (header.has_value() && header->has_magic && header->epoch == after && after > epochs.last()) {
    epochs.begin(after, begin.offset);
    return absl::OkStatus();
  }
  if (hints.sole_replica) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      segment.path(kLogSuffix), " is damaged at offsets ", begin.offset.value(), " to ",
      end.value() - 1, ", and the leader epoch checkpoint lacks their epoch. This replica must be ",
      "rebuilt from another one"));
}

}  // namespace

absl::Status EpochRecovery::load() {
  const absl::StatusOr<std::string> text =
      read_file(home_.disk, absl::StrCat(home_.directory, "/", kEpochCheckpointName.data()));
  if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
  absl::StatusOr<EpochCache> epochs =
      text.ok() ? EpochCache::parse(*text) : absl::StatusOr<EpochCache>(text.status());
  sound_ = epochs.ok() && fits_epoch_checksum(*text, log_.epoch_checksum);
  log_.epochs_derived = !sound_ && !log_.segments.empty();
  if (epochs.ok()) stored_ = *std::move(epochs);
  if (sound_) log_.epochs = stored_;
  // The checkpoint is written lazily, so it may name epochs lost in a truncation or crash.
  if (!hints_.clean) log_.epochs.truncate_end(hints_.recovery_point);
  return absl::OkStatus();
}

bool EpochRecovery::is_outlier(const kafka::BatchView& batch, size_t number,
                               uint64_t behind) const {
  if (!hints_.keep_gaps || batch.leader_epoch() <= log_.epochs.last()) return false;
  Boundary at{behind, batch.next_offset()};
  int lower = 0;
  while (lower < 2) {
    if (const Segment* next = log_.next_segment(number);
        next != nullptr && next->base() == at.offset) {
      ++number;
      at.position = 0;
    }
    const Segment& segment = *log_.segments[number];
    const auto read = [&](uint64_t from, absl::Span<char> into) -> absl::StatusOr<size_t> {
      ASSIGN_OR_RETURN(const FilePtr file, segment.file());
      return file->read(from, into);
    };
    const auto header = read_unchecked_header(read, at, segment.size()).value_or(std::nullopt);
    if (!header.has_value() || !header->has_magic) break;
    if (header->epoch >= batch.leader_epoch() || header->epoch < log_.epochs.last() ||
        header->epoch < LeaderEpoch{0}) {
      return false;
    }
    ++lower;
    at = header->end;
  }
  return lower > 0;
}

absl::Status EpochRecovery::derive(size_t behind) {
  if (!sound_) log_.epochs.clear();
  if (sound_ && hints_.clean) return absl::OkStatus();
  if (sound_ && behind < log_.segments.size()) {
    ASSIGN_OR_RETURN(const LeaderEpoch next, first_epoch(*log_.segments[behind]));
    if (is_last_of(log_.epochs, next)) return absl::OkStatus();
  }
  for (size_t i = 0; i < behind; ++i) {
    const bool newest = i + 1 == log_.segments.size();
    if (!newest && log_.segments[i + 1]->base() <= log_.epochs.last_start() &&
        !log_.epochs.empty()) {
      continue;
    }
    if (!newest) {
      ASSIGN_OR_RETURN(const LeaderEpoch next, first_epoch(*log_.segments[i + 1]));
      if (is_last_of(log_.epochs, next)) continue;
    }
    RETURN_IF_ERROR(derive_in(i));
  }
  return absl::OkStatus();
}

absl::Status EpochRecovery::derive_in(size_t number) {
  const Segment& segment = *log_.segments[number];
  ASSIGN_OR_RETURN(const FilePtr file, segment.file());
  const auto read = [&](uint64_t at, absl::Span<char> into) { return file->read(at, into); };
  BatchScanner batches = segment.scan(0);
  Offset expected = segment.base();
  std::optional<Boundary> damage;  // its beginning, until a sound batch follows
  while (true) {
    const absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
    if (batch.ok() && !batch->has_value()) break;
    const bool broken = absl::IsOutOfRange(batch.status()) || absl::IsDataLoss(batch.status());
    if (!batch.ok() && !(broken && hints_.keep_gaps)) return batch.status();
    const Boundary here{batches.position(), expected};
    if (!hints_.keep_gaps ||
        (!broken && (*batch)->base_offset() == expected && (*batch)->crc_matches())) {
      const LeaderEpoch epoch = (*batch)->leader_epoch();
      expected = (*batch)->next_offset();
      if (epoch < log_.epochs.epoch_at(here.offset) ||
          is_outlier(**batch, number, batches.next_position())) {
        damage = damage.value_or(here);
        continue;
      }
      if (damage.has_value()) {
        RETURN_IF_ERROR(derive_in_gap(hints_, segment, *damage, here.offset, epoch, log_.epochs));
      }
      damage.reset();
      if (epoch > log_.epochs.last()) log_.epochs.begin(epoch, (*batch)->base_offset());
      continue;
    }
    damage = damage.value_or(here);
    ASSIGN_OR_RETURN(
        const std::optional<Boundary> intact,
        find_intact_batch(read, here, segment.size(), [](Offset, LeaderEpoch) { return true; }));
    if (!intact.has_value()) break;
    batches.skip_to(intact->position);
    expected = intact->offset;
  }
  const Boundary tail = damage.value_or(Boundary{segment.size(), expected});
  const Segment* const next = log_.next_segment(number);
  if (next == nullptr) {
    return derive_in_gap(hints_, segment, tail, log_.end, kNoLeaderEpoch, log_.epochs);
  }
  ASSIGN_OR_RETURN(const LeaderEpoch after, first_epoch(*next));
  return derive_in_gap(hints_, segment, tail, next->base(), after, log_.epochs);
}

absl::StatusOr<LeaderEpoch> first_epoch(const Segment& segment) {
  std::array<char, kafka::kBatchHeaderSize> header;
  ASSIGN_OR_RETURN(const FilePtr file, segment.file());
  ASSIGN_OR_RETURN(const size_t got, file->read(0, absl::MakeSpan(header)));
  if (got < header.size()) return kNoLeaderEpoch;
  return LeaderEpoch{load_big_endian<int32_t>(header.data() + 12)};
}

absl::Status EpochRecovery::correct_checkpoint() {
  const std::vector<EpochCache::Entry>& stored = stored_.entries();
  const std::vector<EpochCache::Entry>& found = log_.epochs.entries();
  if (stored.size() <= found.size() && std::equal(stored.begin(), stored.end(), found.begin())) {
    return absl::OkStatus();
  }
  const std::string text = log_.epochs.text();
  const std::string prefix = home_.directory + "/";
  absl::Status written = replace_file(home_.disk, prefix + kEpochCheckpointName.data(), text);
  if (std::string name = epoch_checksum_name(text);
      written.ok() && !log_.epoch_checksum.empty() && name != log_.epoch_checksum) {
    written = home_.disk.rename(prefix + log_.epoch_checksum, prefix + name);
    if (written.ok()) log_.epoch_checksum = std::move(name);
  }
  log_.epochs_owed = absl::IsResourceExhausted(written);
  return log_.epochs_owed ? absl::OkStatus() : written;
}

}  // namespace barnabas::storage
