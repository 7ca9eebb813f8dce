#include "broker/share/delivery/stored_state.h"

#include <algorithm>

#include "common/probe.h"

namespace barnabas::share {

std::vector<StateBatch> StoredState::batches() const {
  std::vector<StateBatch> out;
  for (const auto& [first, range] : ranges_.all()) {
    if (range.value != Progress{}) out.push_back({first, range.end, range.value});
  }
  return out;
}

void StoredState::merge(int64_t start, std::span<const StateBatch> batches) {
  ranges_.drop_before(start);
  for (const StateBatch& batch : batches) {
    ranges_.for_each(batch.first, batch.end, [&](const auto& part) {
      INJECTED_BUG("share: a late write replaces newer state",
                   return ranges_.assign(part.first, part.end, batch.progress));
      if (part.value < batch.progress) ranges_.assign(part.first, part.end, batch.progress);
    });
  }
  const auto head = ranges_.at(ranges_.start());
  if (head.value.stage == Progress::Stage::kComplete) ranges_.drop_before(head.end);
}

bool StoredState::truncate(int64_t end) {
  std::vector<StateBatch> kept = batches();
  if ((kept.empty() ? start() : kept.back().end) <= end) return false;
  std::erase_if(kept, [&](const StateBatch& batch) { return batch.first >= end; });
  if (!kept.empty()) kept.back().end = std::min(kept.back().end, end);
  *this = StoredState(std::min(start(), end));
  merge(start(), kept);
  return true;
}

}  // namespace barnabas::share
