#include "broker/mirror/replica/reversal.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::mirror {

Reversal reversal_of(const partition::LogHistory& log, const metadata::MirrorState& mirror) {
  if (mirror.is_promoted() || mirror.kept_end == kNoOffset) return {};
  const LeaderEpoch last = log.epoch_before(log.end);
  // An empty log shows no epoch. Nothing is appended before the state's first change.
  if (last != kNoLeaderEpoch ? last >= mirror.first_epoch : mirror.version > 0) return {};
  if (log.end > std::max(mirror.confirmed_end, mirror.kept_end)) {
    return {.conflict = absl::StrCat("this log ends at ", log.end.value(),
                                     ", but its truncation was confirmed only up to ",
                                     mirror.confirmed_end.value())};
  }
  const bool cuts = log.end > mirror.kept_end;
  if (mirror.kept_end == Offset{0}) return {.cuts = cuts};
  const bool differs = mirror.kept_epoch != kNoLeaderEpoch &&
                       (log.epoch_before(std::min(log.end, mirror.kept_end)) > mirror.kept_epoch ||
                        (cuts && !log.has_epoch(mirror.kept_epoch)));
  if (differs || log.local_start > mirror.kept_end) {
    return {.conflict = absl::StrCat("this log no longer has the records below offset ",
                                     mirror.kept_end.value(), " that the source copied from it")};
  }
  return {.cuts = cuts};
}

partition::LeaderPlan plan_mirrored_leadership(const partition::LogHistory& log,
                                               const metadata::MirrorState& mirror) {
  using enum partition::LeaderPlan::Action;
  if (!reversal_of(log, mirror).cuts) return {};
  return {mirror.kept_end == Offset{0} ? kRestart : kTruncate, mirror.kept_end,
          absl::StrCat("truncating from ", log.end.value(), " to ", mirror.kept_end.value(),
                       " for the reversed mirror ", mirror.name)};
}

}  // namespace barnabas::mirror
