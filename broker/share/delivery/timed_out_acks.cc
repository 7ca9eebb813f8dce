#include "broker/share/delivery/timed_out_acks.h"

#include <algorithm>
#include <functional>
#include <map>

namespace barnabas::share {

void TimedOutAcks::add(MemberId member, std::span<const Ack> acks) {
  for (const Ack& ack : acks) {
    if (ack.type == AckType::kRenew) continue;
    if (entries_.size() == kMaxRanges) entries_.pop_front();
    entries_.push_back({member, ack});
  }
}

void TimedOutAcks::forget(MemberId member) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.member == member; });
}

std::vector<Ack> TimedOutAcks::without_retries(MemberId member, std::span<const Ack> acks) const {
  std::map<AckType, std::vector<Ack>> earlier;  // the lowest first offset is at the back
  for (const Entry& entry : entries_) {
    if (entry.member == member) earlier[entry.ack.type].push_back(entry.ack);
  }
  for (auto& [type, ranges] : earlier) std::ranges::sort(ranges, std::greater(), &Ack::first);

  std::vector<Ack> rest;
  for (const Ack& ack : acks) {
    std::vector<Ack>& ranges = earlier[ack.type];
    for (int64_t from = ack.first; from < ack.end;) {
      while (!ranges.empty() && ranges.back().end <= from) ranges.pop_back();
      const bool overlaps = !ranges.empty() && ranges.back().first < ack.end;
      const int64_t end = overlaps ? ranges.back().first : ack.end;
      if (from < end) rest.push_back({from, end, ack.type});
      from = overlaps ? ranges.back().end : ack.end;
    }
  }
  return rest;
}

}  // namespace barnabas::share
