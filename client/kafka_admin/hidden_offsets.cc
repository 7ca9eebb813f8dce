#include "client/kafka_admin/hidden_offsets.h"

#include <algorithm>

namespace barnabas::client {

int64_t HiddenOffsets::visible(int64_t from, int64_t to) const {
  if (from >= to) return 0;
  int64_t count = to - from;
  auto range = ranges_.upper_bound(from);
  if (range != ranges_.begin()) --range;
  for (; range != ranges_.end() && range->first < to; ++range) {
    count -= std::max<int64_t>(0, std::min(range->second, to) - std::max(range->first, from));
  }
  return count;
}

int64_t HiddenOffsets::start_of_last(int64_t count, int64_t end) const {
  for (auto range = ranges_.rbegin(); range != ranges_.rend(); ++range) {
    if (range->first >= end) continue;
    const int64_t after = std::max<int64_t>(0, end - range->second);
    if (after >= count) break;
    count -= after;
    end = range->first;
  }
  return end - count;
}

}  // namespace barnabas::client
