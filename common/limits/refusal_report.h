// Shows the refusals of common/refusals.h in metrics, `status` and `doctor`.

#pragma once

#include <chrono>

#include "common/clock.h"
#include "common/metrics/conditions.h"

namespace barnabas {

// A limit's condition clears this long after its last refusal.
inline constexpr std::chrono::minutes kLimitShownFor{1};

void collect_refusals(Exposition& into);
// `now` is by system_clock().
void raise_refusals(Instant now, Conditions::Raise raise);
void watch_refusals(Conditions& conditions);

}  // namespace barnabas
