#include "broker/tier/read/reader.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/batch_search.h"

namespace barnabas::tier {
namespace {

// The indexes of the items that overlap [from, below) and may have a timestamp of at least `least`.
// They are in log order or, with `newest`, in the order of their largest timestamps.
template <class Items>
std::vector<int> candidates(const Items& items, Offset from, Offset below, int64_t least,
                            bool newest) {
  std::vector<int> out;
  for (int i = 0; i < items.size(); ++i) {
    if (items[i].end() > from.value() && items[i].first() < below.value() &&
        items[i].max_timestamp() >= least) {
      out.push_back(i);
    }
  }
  if (newest) {
    std::ranges::stable_sort(out, std::greater(), [&](int i) { return items[i].max_timestamp(); });
  }
  return out;
}

// Whether a record at `offset` with this timestamp would be a better answer to max_timestamp().
bool beats(int64_t timestamp_ms, int64_t offset, const std::optional<storage::TimestampHit>& best) {
  return !best.has_value() || timestamp_ms > best->timestamp_ms ||
         (timestamp_ms == best->timestamp_ms && offset < best->offset.value());
}

}  // namespace

absl::Status Reader::load_manifest() {
  ASSIGN_OR_RETURN(manifest_, loader_.manifest(id_, state_));
  return absl::OkStatus();
}

Loader::Place Reader::place(int object) const {
  const proto::TierObject& entry = manifest_->objects(object);
  return {id_, key_of(*manifest_, entry), entry};
}

absl::StatusOr<Reader::Located> Reader::locate(Offset from) {
  RETURN_IF_ERROR(load_manifest());
  Located at;
  at.object = object_at(*manifest_, from);
  if (at.object == manifest_->objects_size() || from.value() < manifest_->start()) {
    return absl::DataLossError(absl::StrCat(state_.manifest, " lacks offset ", from.value()));
  }
  const Loader::Place object = place(at.object);
  ASSIGN_OR_RETURN(at.footer, loader_.footer(object));
  while (at.footer->blocks(at.block).end() <= from.value()) ++at.block;
  ASSIGN_OR_RETURN(at.bytes, loader_.block(object, at.footer, at.block));
  return at;
}

absl::Status Reader::prepare(Offset from) { return locate(from).status(); }

absl::StatusOr<Reader::Records> Reader::read(Offset from, size_t max_bytes, Offset below,
                                             bool at_least_one) {
  ASSIGN_OR_RETURN(const Located at, locate(from));
  below = std::min(below, Offset{manifest_->objects(at.object).end()});
  size_t skipped = 0;
  size_t size = 0;
  Offset end = from;
  for (kafka::BatchStream batches(*at.bytes); const auto batch = batches.next();) {
    if (batch->next_offset() <= from) {
      skipped += batch->size();
      continue;
    }
    const bool fits = size + batch->size() <= max_bytes || (size == 0 && at_least_one);
    if (!fits || batch->last_offset() >= below) break;
    size += batch->size();
    end = batch->next_offset();
  }
  // A copy, so that a slow client does not keep the whole block in memory.
  Records out{Buffer::copy(std::string_view(*at.bytes).substr(skipped, size)), {}};
  for (const proto::TierFooter::Aborted& aborted : at.footer->aborted()) {
    if (aborted.first() >= end.value() || aborted.marker() < from.value()) continue;
    out.aborted.push_back({ProducerId{aborted.producer()}, Offset{aborted.first()},
                           Offset{aborted.marker()}, kNoOffset});
  }
  reached("tier: records were read");
  const bool finished = skipped + size == at.bytes->size();
  if (finished) loader_.release(place(at.object), at.block);
  // Otherwise the footers of small objects would fill the cache, and stall every reader.
  if (end.value() >= manifest_->objects(at.object).end()) {
    loader_.release(place(at.object), PieceCache::kFooter);
  }
  // A look at a few records should cost no more than their block.
  if (finished || size >= at.bytes->size() / 8) read_ahead(at);
  return out;
}

void Reader::read_ahead(Located from) {
  const int objects = manifest_->objects_size();
  // Small objects have one block each, so their footers must load side by side.
  for (int i = from.object + 1; i < std::min(objects, from.object + 1 + kBlocksAhead); ++i) {
    loader_.footer_ahead(place(i));
  }
  for (int i = 0; i < kBlocksAhead; ++i) {
    if (from.footer->blocks(from.block++).end() >= manifest_->objects(from.object).end()) {
      if (++from.object == objects) return;
      from.footer = loader_.footer_ahead(place(from.object));
      if (from.footer == nullptr) return;
      from.block = 0;
    }
    loader_.block_ahead(place(from.object), from.footer, from.block);
  }
}

Reader::Hit Reader::search_object(int object, int64_t timestamp_ms, Offset below, bool newest) {
  const Loader::Place at = place(object);
  const Offset from = std::max(state_.start, Offset{at.entry.first()});
  below = std::min(below, Offset{at.entry.end()});
  ASSIGN_OR_RETURN(const Loader::FooterPtr footer, loader_.footer(at));
  std::optional<storage::TimestampHit> best;
  for (const int index : candidates(footer->blocks(), from, below, timestamp_ms, newest)) {
    const proto::TierFooter::Block& block = footer->blocks(index);
    if (!beats(block.max_timestamp(), block.first(), best)) continue;
    ASSIGN_OR_RETURN(const Loader::BlockPtr bytes, loader_.block(at, footer, index));
    std::vector<kafka::BatchView> batches;
    for (kafka::BatchStream stream(*bytes); const auto batch = stream.next();) {
      if (batch->next_offset() > state_.start && batch->base_offset() < below &&
          batch->max_timestamp() >= timestamp_ms) {
        batches.push_back(*batch);
      }
    }
    if (newest) std::ranges::stable_sort(batches, std::greater(), &kafka::BatchView::max_timestamp);
    for (const kafka::BatchView& batch : batches) {
      if (!beats(batch.max_timestamp(), batch.base_offset().value(), best)) continue;
      const std::optional<storage::RecordAt> record =
          newest ? storage::newest_record(batch, state_.start)
                 : storage::find_record(batch, timestamp_ms, state_.start);
      if (!record.has_value() || record->offset >= below || record->timestamp < timestamp_ms ||
          !beats(record->timestamp, record->offset.value(), best)) {
        continue;
      }
      best = {record->offset, record->timestamp, batch.leader_epoch()};
      if (!newest) break;
    }
    // A search starts again after each miss, so it needs the blocks that had no answer again.
    if (best.has_value() && (!newest || best->timestamp_ms == block.max_timestamp())) {
      loader_.release(at, index);
      if (!newest) break;
    }
  }
  return best;
}

Reader::Hit Reader::find_timestamp(int64_t timestamp_ms, Offset below) {
  if (state_.newest_ms < timestamp_ms) return std::nullopt;
  RETURN_IF_ERROR(load_manifest());
  for (const int object :
       candidates(manifest_->objects(), state_.start, below, timestamp_ms, /*newest=*/false)) {
    ASSIGN_OR_RETURN(const auto hit, search_object(object, timestamp_ms, below, /*newest=*/false));
    if (hit.has_value()) return hit;
  }
  return std::nullopt;
}

Reader::Hit Reader::max_timestamp(int64_t least, Offset below) {
  if (state_.newest_ms < least) return std::nullopt;
  RETURN_IF_ERROR(load_manifest());
  std::optional<storage::TimestampHit> best;
  for (const int object :
       candidates(manifest_->objects(), state_.start, below, least, /*newest=*/true)) {
    const proto::TierObject& entry = manifest_->objects(object);
    if (!beats(entry.max_timestamp(), entry.first(), best)) continue;
    ASSIGN_OR_RETURN(const auto hit, search_object(object, least, below, /*newest=*/true));
    if (hit.has_value() && beats(hit->timestamp_ms, hit->offset.value(), best)) best = hit;
  }
  return best;
}

}  // namespace barnabas::tier
