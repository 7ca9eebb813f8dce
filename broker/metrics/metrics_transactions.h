// The metrics of this broker's transaction coordinator.

#pragma once

#include "broker/transaction/machine.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"

namespace barnabas::broker {

void collect_transactions(const transaction::Facts& facts, WallTime now, Exposition& into);

}  // namespace barnabas::broker
