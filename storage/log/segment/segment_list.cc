#include "storage/log/segment/segment_list.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"

namespace barnabas::storage {

size_t SegmentList::index_of(Offset offset) const {
  const auto behind = std::ranges::upper_bound(segments_, offset, {}, &Segment::base);
  return behind == segments_.begin() ? 0 : static_cast<size_t>(behind - segments_.begin()) - 1;
}

uint64_t SegmentList::bytes() const {
  uint64_t sum = 0;
  for (const std::unique_ptr<Segment>& segment : segments_) sum += segment->size();
  return sum;
}

Offset SegmentList::skip_emptied(Offset from) const {
  // A segment of exactly one header's size holds no records.
  for (size_t i = index_of(from); i + 1 < size() && segments_[i]->size() == kafka::kBatchHeaderSize;
       ++i) {
    from = segments_[i + 1]->base();
  }
  return from;
}

absl::StatusOr<Buffer> SegmentList::read(const ReadRequest& request, const EpochCache& epochs,
                                         FileRead* unlocked) const {
  Segment& segment = holding(request.from);
  if (segment.size() == 0 && &segment == &active()) return Buffer();
  if (unlocked != nullptr && satisfies(*unlocked, request))
    return finish(segment, *unlocked, epochs);
  std::optional<BatchPlace> start;
  if (const Hint* hint = find_hint(request.from, segment)) start = hint->batch;
  // A nearly full response asks each of its further partitions, in each request.
  if (start.has_value() && start->size > request.max_bytes && !request.at_least_one &&
      segment.gaps().empty()) {
    return Buffer();
  }
  ASSIGN_OR_RETURN(FileRead read, segment.plan_read(request, start));
  if (unlocked != nullptr && unlocked->file == nullptr) {
    read.layout = layout_;
    *unlocked = std::move(read);
    return absl::UnavailableError("the caller reads the file");
  }
  read.plan.request.pin_below = Offset{0};
  read.run(home_.cold);
  return finish(segment, read, epochs);
}

bool SegmentList::satisfies(const FileRead& read, const ReadRequest& request) const {
  const ReadRequest& planned = read.plan.request;
  if (read.result == nullptr || planned.from != request.from) return false;
  INJECTED_BUG("storage: a read from before a truncation counts", return true);
  if (read.layout != layout_ || planned.below > request.below) return false;
  if (read.result->is_pinned && planned.pin_below > request.pin_below) return false;
  return std::ranges::none_of(holding(request.from).gaps(), [&](const Gap& gap) {
    return gap.end.offset > request.from && gap.begin.position < read.plan.end;
  });
}

SegmentList::Hint* SegmentList::find_hint(Offset offset, const Segment& segment) const {
  const auto hint = std::ranges::find_if(hints_, [&](const Hint& known) {
    return known.offset == offset && known.segment == &segment;
  });
  return hint == hints_.end() ? nullptr : &*hint;
}

absl::StatusOr<Buffer> SegmentList::finish(const Segment& segment, const FileRead& read,
                                           const EpochCache& epochs) const {
  const ReadResult& result = *read.result;
  RETURN_IF_ERROR(segment.finish_read(result, epochs));
  if (result.is_pinned) pinned_end_ = std::max(pinned_end_, result.next.base.value_or(Offset{0}));
  const Offset from = read.plan.request.from;
  const Hint stop{result.batches.empty() ? from : result.next.base.value_or(from), &segment,
                  result.next};
  if (Hint* own = find_hint(from, segment)) {
    *own = stop;
  } else if (hints_.size() < kMaxHints) {
    hints_.push_back(stop);
  } else {
    hints_[next_hint_++ % kMaxHints] = stop;
  }
  return result.batches;
}

absl::StatusOr<LargestTimestamp> SegmentList::largest_timestamp_within(Offset from,
                                                                       Offset below) const {
  LargestTimestamp best;
  // Newest segment first: its timestamp usually makes searching the others unnecessary.
  for (size_t i = size(), first = index_of(from); i-- > first;) {
    Segment& segment = *segments_[i];
    if (segment.size() == 0 || segment.base() >= below) continue;
    ASSIGN_OR_RETURN(LargestTimestamp largest, segment.largest_timestamp());
    if (largest.timestamp < best.timestamp) continue;
    ASSIGN_OR_RETURN(largest, segment.largest_timestamp_within(from, below));
    if (largest.timestamp >= best.timestamp) best = largest;
  }
  return best;
}

void SegmentList::forget_positions() {
  hints_.clear();
  ++layout_;
}

void SegmentList::erase(size_t from, size_t to) {
  CHECK(from <= to && to <= size());
  segments_.erase(segments_.begin() + static_cast<std::ptrdiff_t>(from),
                  segments_.begin() + static_cast<std::ptrdiff_t>(to));
  forget_positions();
}

void SegmentList::reopen(size_t index, uint64_t size) {
  CHECK_LT(index + 1, segments_.size()) << "replacing the active segment";
  segments_[index] = std::make_unique<Segment>(home_, segments_[index]->base(), size);
  forget_positions();
}

}  // namespace barnabas::storage
