#include "cli/commands/records/consume_limits.h"

#include <algorithm>
#include <ranges>

namespace barnabas::cli {

std::optional<ConsumeStop> ConsumeProgress::before_poll(Time now) {
  if (limits_.count >= 0 && printed_ >= limits_.count) return ConsumeStop{};
  if (limits_.exit_at_end && all_at_end()) return ConsumeStop{};
  is_over_ = limits_.duration.has_value() && now >= start_ + *limits_.duration;
  if (!is_over_) return std::nullopt;
  // After --for, nothing is printed, but every partition must have responded.
  if (at_end_.size() == partitions_) return ConsumeStop{};
  if (now <= start_ + *limits_.duration + std::min(timeout_, kLastResponseWait))
    return std::nullopt;
  return ConsumeStop{ConsumeStop::Reason::kUnread, partitions_ - at_end_.size()};
}

std::optional<ConsumeStop> ConsumeProgress::after_poll(Polled polled, Time now) const {
  using enum ConsumeStop::Reason;
  const auto silence = now - last_printed_;
  if (polled == Polled::kNothing && limits_.idle.has_value() && silence > *limits_.idle) {
    if (all_at_end()) return ConsumeStop{};
    if (silence > timeout_) return ConsumeStop{kUnread, partitions_ - partitions_at_end()};
  }
  if (silence <= timeout_) return std::nullopt;
  // With -e, records beyond the end of one partition do not extend the wait for the others.
  if (limits_.exit_at_end) return ConsumeStop{kTimedOut};
  if (!limits_.times_out || polled == Polled::kRecord) return std::nullopt;
  return ConsumeStop{all_at_end() ? kTooFew : kTimedOut};
}

bool ConsumeProgress::on_record(int32_t partition, int64_t offset, std::optional<int64_t> end) {
  // The topic may grow faster than it is read, so -e does not wait for later records.
  const int64_t left = end.has_value() ? *end - offset : INT64_MAX;
  at_end_[partition] = left <= 1;
  return left >= 1 && !is_over_;
}

void ConsumeProgress::on_printed(Time now) {
  ++printed_;
  last_printed_ = now;
}

size_t ConsumeProgress::partitions_at_end() const {
  return static_cast<size_t>(std::ranges::count(std::views::values(at_end_), true));
}

}  // namespace barnabas::cli
