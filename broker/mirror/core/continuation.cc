#include "broker/mirror/core/continuation.h"

#include <absl/status/status.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "kafka/records/batch.h"
#include "kafka/records/builder.h"

namespace barnabas::mirror {
namespace {

using Flaw = Continuation::Flaw;

class Continuer {
 public:
  Continuer(Offset end, Offset origin) : origin_(origin), limit_(advance(end, int64_t{INT32_MAX})) {
    out_.end = end;
  }

  // False: nothing more fits one append, or the batch has a flaw.
  bool add(const kafka::BatchView& batch) {
    const Offset base = batch.base_offset();
    if (base < Offset{0} || batch.last_offset_delta() < 0 || !batch.crc_matches()) {
      return fail(Flaw::kDamaged);
    }
    if (distance(out_.end, base) > kMaxGapOffsets) return fail(Flaw::kTooFar);
    if (batch.next_offset() <= out_.end) return true;
    if (base < out_.end) {
      // Compaction merges emptied batches.
      if (batch.record_count() > 0) return fail(Flaw::kOverlaps);
      out_.source_epoch = std::max(out_.source_epoch, batch.leader_epoch());
      return fill(batch.next_offset());
    }
    // Before the gap is filled: the source's epoch vouches for the gap too.
    out_.source_epoch = std::max(out_.source_epoch, batch.leader_epoch());
    if (!fill_gap_before(base)) return false;
    if (batch.next_offset() > limit_ && !pieces_.empty()) return false;
    out_.lacks_records |= batch.record_count() <= batch.last_offset_delta();
    out_.newest_ms = batch.max_timestamp();
    out_.end = batch.next_offset();
    const std::string_view bytes = batch.bytes();
    if (!pieces_.empty() && pieces_.back().borrowed() &&
        pieces_.back().data() + pieces_.back().size() == bytes.data()) {
      pieces_.back() =
          Buffer::borrow({pieces_.back().data(), pieces_.back().size() + bytes.size()});
    } else {
      pieces_.push_back(Buffer::borrow(bytes));
    }
    return true;
  }

  bool fill_gap_before(Offset base) {
    INJECTED_BUG("mirror: leaves no room for compacted offsets", return true);
    return fill(base);
  }

  bool fill(Offset to) {
    if (to <= out_.end) return true;
    if (distance(out_.end, to) > kMaxGapOffsets) return fail(Flaw::kTooFar);
    out_.lacks_records |= to > origin_;
    if (out_.end >= limit_) return false;
    const Offset first = std::exchange(out_.end, std::min(to, limit_));
    pieces_.push_back(Buffer::own(kafka::empty_batch(first, out_.end, kNoLeaderEpoch)));
    return out_.end == to;
  }

  bool fail(Flaw flaw) {
    out_.flaw = flaw;
    return false;
  }

  Continuation finish() {
    if (!pieces_.empty()) {
      out_.batches = pieces_.size() == 1 ? pieces_.front() : Buffer::own(flatten(pieces_));
    }
    return std::move(out_);
  }

 private:
  const Offset origin_;
  const Offset limit_;  // of one append
  BufferChain pieces_;
  Continuation out_;
};

}  // namespace

Continuation continue_log(std::string_view records, Offset end, Offset origin, Offset fill_to) {
  Continuer continuer(end, origin);
  if (records.empty()) continuer.fill(fill_to);
  kafka::BatchStream stream(records);
  while (const std::optional<kafka::BatchView> batch = stream.next()) {
    if (!continuer.add(*batch)) return continuer.finish();
  }
  // The magic is at the same place in every format. A response may end inside a batch.
  const std::string_view rest = stream.rest();
  if (rest.size() > kafka::kBatchStampSize && rest[kafka::kBatchStampSize] != kafka::kBatchMagic) {
    const char magic = rest[kafka::kBatchStampSize];
    continuer.fail(magic == 0 || magic == 1 ? Flaw::kOldFormat : Flaw::kDamaged);
  } else if (absl::IsDataLoss(stream.status())) {
    continuer.fail(Flaw::kDamaged);
  }
  return continuer.finish();
}

}  // namespace barnabas::mirror
