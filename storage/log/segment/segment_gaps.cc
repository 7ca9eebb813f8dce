// How a segment's reads and scans go around its gaps (gap.h).

#include <algorithm>
#include <atomic>

#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

uint64_t Segment::next_id() {
  static std::atomic<uint64_t> last = 0;
  return ++last;
}

const Gap* Segment::gap_at_byte(uint64_t position) const {
  const auto gap = std::ranges::find_if(gaps_, [&](const Gap& known) {
    return position == known.begin.position ||
           (position > known.begin.position && position < known.end.position);
  });
  return gap == gaps_.end() ? nullptr : &*gap;
}

absl::StatusOr<Segment::Stretch> Segment::intact_around(Offset offset) const {
  Stretch stretch{{0, base_}, size_};
  for (const Gap& gap : gaps_) {
    if (offset < gap.begin.offset) return Stretch{stretch.begin, gap.begin.position};
    if (offset < gap.end.offset) return gap_error(path(kLogSuffix), gap);
    stretch.begin = gap.end;
  }
  return stretch;
}

absl::StatusOr<uint64_t> Segment::position_before(Offset offset) {
  ASSIGN_OR_RETURN(const Stretch intact, intact_around(offset));
  ASSIGN_OR_RETURN(const uint64_t indexed, indexed_position(offset));
  return std::max(indexed, intact.begin.position);
}

}  // namespace barnabas::storage
