// Shows the memory budget in metrics, `status` and `doctor`.

#pragma once

#include <chrono>
#include <memory>

#include "common/clock.h"
#include "common/limits/memory_budget.h"

namespace barnabas {

class Conditions;
class Exposition;

// For how long a refusal raises its condition.
inline constexpr std::chrono::minutes kRefusalShownFor{2};

void collect_memory(const MemoryBudget& budget, Exposition& into);
// `clock` must outlive `conditions`.
void watch_memory(std::shared_ptr<const MemoryBudget> budget, const Clock& clock,
                  Conditions& conditions);

}  // namespace barnabas
