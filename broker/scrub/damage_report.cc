#include "broker/scrub/damage_report.h"

#include <string>

namespace barnabas::scrub {

void DamageReport::set(const SegmentKey& segment, std::vector<proto::DamagedRange> ranges) {
  MutexLock lock(mutex_);
  if (ranges.empty()) {
    segments_.erase(segment);
  } else {
    segments_[segment] = std::move(ranges);
  }
}

std::vector<proto::DamagedRange> DamageReport::ranges() const {
  std::vector<proto::DamagedRange> out;
  MutexLock lock(mutex_);
  for (const bool lost : {true, false}) {
    for (const auto& [segment, ranges] : segments_) {
      for (const proto::DamagedRange& range : ranges) {
        if (out.size() == kMaxRanges) return out;
        if (range.no_good_copy() == lost) out.push_back(range);
      }
    }
  }
  return out;
}

void DamageReport::add(const DamageReport& other, bool online) {
  for (const auto counter :
       {&DamageReport::checked_bytes, &DamageReport::passes, &DamageReport::repaired,
        &DamageReport::discarded, &DamageReport::directory_files, &DamageReport::other_files}) {
    this->*counter += other.*counter;
  }
  if (!online) return;
  auto segments = [&other] {
    MutexLock lock(other.mutex_);
    return other.segments_;
  }();
  MutexLock lock(mutex_);
  segments_.merge(segments);
}

void DamageReport::collect(Exposition& into) const {
  const auto counter = [&](const char* name, const char* help, uint64_t value) {
    into.counter(name, help, static_cast<double>(value));
  };
  counter("barnabas_scrub_bytes_total", "Bytes of segments that the scrubber has checked",
          checked_bytes);
  counter("barnabas_scrub_passes_total", "Completed passes of the scrubber over all replicas",
          passes);
  counter("barnabas_damage_repaired_total", "Damaged offset ranges that were repaired", repaired);
  counter("barnabas_damage_discarded_total",
          "Damaged offset ranges that were given up (discard.damaged.offsets)", discarded);
  counter("barnabas_damaged_files_total",
          "Damaged checkpoints, indexes and other files without records that were replaced",
          damaged_files());
  size_t count = 0;
  {
    MutexLock lock(mutex_);
    for (const auto& [segment, ranges] : segments_) count += ranges.size();
  }
  into.gauge("barnabas_damaged_ranges",
             "Damaged offset ranges on this broker; barnabas_damaged_offsets names the first 32",
             static_cast<double>(count));
  for (const proto::DamagedRange& range : ranges()) {
    into.gauge("barnabas_damaged_offsets", "Offsets in one damaged range",
               static_cast<double>(range.last_offset() - range.first_offset() + 1),
               {{"topic", range.topic()},
                {"partition", std::to_string(range.partition())},
                {"first_offset", std::to_string(range.first_offset())},
                {"last_offset", std::to_string(range.last_offset())},
                {"state", range.no_good_copy() ? "no_good_copy" : "repairing"}});
  }
}

}  // namespace barnabas::scrub
