#include "common/checked_clock.h"

#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

namespace barnabas {

std::string describe_skew(std::chrono::milliseconds skew) {
  const int64_t minutes = std::chrono::round<std::chrono::minutes>(std::chrono::abs(skew)).count();
  return absl::StrCat(absl::FormatDuration(absl::Minutes(minutes)),
                      skew.count() > 0 ? " ahead of" : " behind", " the majority");
}

WallTime CheckedClock::wall() const {
  if (!was_far_) return own_.wall();
  const WallTime own = own_.wall();
  return own - skew().value_or(std::chrono::milliseconds::zero());
}

std::optional<WallTime> CheckedClock::expiry_time() const {
  const WallTime own = own_.wall();
  if (is_confirmed_ && clocks_agree(clock_offset(own, own_.now()), majority_offset_)) return own;
  return std::nullopt;
}

void CheckedClock::confirm(WallTime majority) {
  const Instant now = own_.now();
  // In this order, skew() never pairs the new own offset with the old majority.
  majority_offset_ = clock_offset(majority, now);
  own_offset_ = clock_offset(own_.wall(), now);
  was_far_ = !clocks_agree(own_offset_, majority_offset_);
  is_confirmed_ = true;
}

std::optional<WallTime> CheckedClock::majority_time() const {
  const WallTime wall = own_.wall();
  const std::chrono::milliseconds own = clock_offset(wall, own_.now());
  if (!is_confirmed_ || !clocks_agree(own, own_offset_)) return std::nullopt;
  return wall + (majority_offset_.load() - own);
}

std::optional<std::chrono::milliseconds> CheckedClock::skew() const {
  const std::chrono::milliseconds own = clock_offset(own_.wall(), own_.now());
  if (!is_confirmed_ || !clocks_agree(own, own_offset_)) return std::nullopt;
  const std::chrono::milliseconds majority = majority_offset_;
  return clocks_agree(own, majority) ? std::nullopt : std::optional(own - majority);
}

}  // namespace barnabas
