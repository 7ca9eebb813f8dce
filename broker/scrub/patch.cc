#include "broker/scrub/patch.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "kafka/records/batch.h"
#include "kafka/records/builder.h"

namespace barnabas::scrub {

Patch::Patch(const storage::SegmentSnapshot& segment, const storage::Gap& gap)
    : segment_(segment), gap_(gap), end_(gap.begin.offset) {
  CHECK_LT(gap.begin.offset, gap.end.offset);
  if (gap.end.offset <= segment.local_start) fill_to(gap.end.offset);  // already deleted
}

Offset Patch::wanted() const { return std::max(end_, segment_.local_start); }

absl::Status Patch::add(std::string_view batches) {
  CHECK(!complete());
  const Offset before = wanted();
  kafka::BatchStream stream(batches);
  while (!complete()) {
    const std::optional<kafka::BatchView> batch = stream.next();
    if (!batch.has_value() || !batch->crc_matches() || batch->base_offset() < Offset{0}) break;
    if (batch->base_offset() >= gap_.end.offset) {
      fill_to(gap_.end.offset);
      break;
    }
    if (batch->next_offset() <= wanted()) continue;
    const Offset end = std::min(batch->next_offset(), gap_.end.offset);
    const bool inside = batch->base_offset() >= end_ && end == batch->next_offset();
    const LeaderEpoch epoch = segment_.epochs.epoch_at(advance(end, int64_t{-1}));
    if (batch->leader_epoch() != epoch || (!inside && batch->record_count() > 0)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "has offsets ", batch->base_offset().value(), " to ", batch->last_offset().value(),
          " in one batch of epoch ", batch->leader_epoch().value(), ", which does not fit epoch ",
          epoch.value(), " or the batches of this replica"));
    }
    fill_to(inside ? batch->base_offset() : end);
    if (inside) bytes_ += batch->bytes();
    transactional_ |= inside && batch->transactional();
    end_ = end;
  }
  CHECK_LE(end_, gap_.end.offset);
  if (wanted() == before) return absl::UnavailableError("has not committed these records");
  return absl::OkStatus();
}

void Patch::discard_rest() {
  discarded_from_ = wanted();
  fill_to(gap_.end.offset);
}

// One empty batch for each leader epoch.
void Patch::fill_to(Offset end) {
  const std::vector<storage::EpochCache::Entry>& epochs = segment_.epochs.entries();
  while (end_ < end) {
    const auto later = std::ranges::find_if(epochs, [&](const auto& e) { return e.start > end_; });
    const Offset next = later == epochs.end() ? end : std::min(end, later->start);
    bytes_ += kafka::empty_batch(end_, next, segment_.epochs.epoch_at(end_));
    end_ = next;
  }
}

}  // namespace barnabas::scrub
