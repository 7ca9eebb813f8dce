#include "tests/simulation/gray/wait_log.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {

std::optional<Duration> WaitLog::waiting(Instant now) const {
  if (spans_.empty() || spans_.back().ended.has_value()) return std::nullopt;
  return now - spans_.back().began;
}

std::vector<Duration> WaitLog::waits(Instant from, Instant to) const {
  std::vector<Duration> out;
  for (const Span& span : spans_) {
    const Instant ended = std::min(span.ended.value_or(to), to);
    if (ended > from && span.began < to) out.push_back(ended - std::max(span.began, from));
  }
  std::ranges::sort(out);
  return out;
}

std::string WaitLog::complaint(Instant from, Instant to, Duration usual, Duration stall) const {
  const std::vector<Duration> all = waits(from, to);
  if (all.empty()) return "no operation ran";
  if (all.back() >= stall) return absl::StrCat("one waited for ", all.back().count() / 1000, " ms");
  const Duration p95 = all[all.size() - 1 - all.size() / 20];
  if (p95 <= usual) return "";
  return absl::StrCat("p95 is ", p95.count(), " us, and may be ", usual.count(), " us");
}

}  // namespace barnabas::simulation
