// One function for each goal in planner.h. A bool result says whether the draft changed. It depends
// only on the current assignment, not on the order of the steps that produced it.

#pragma once

#include <cstdint>

#include "controller/plan/draft.h"

namespace barnabas::plan {

bool evacuate(Draft& draft);
bool spread_over_racks(Draft& draft);
bool level_counts(Draft& draft);
// Works on pairs of brokers that differ by more than `tolerance` bytes.
bool level_bytes(Draft& draft, int64_t tolerance);
void level_leaders(Draft& draft, bool only_changed_partitions);

}  // namespace barnabas::plan
