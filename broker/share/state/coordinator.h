// The share coordinator of a broker: the coordinator runtime with one Machine for each partition of
// __share_group_state that this broker leads.

#pragma once

#include "broker/coordinator/runtime.h"
#include "broker/share/state/machine.h"

// Compiled once, in coordinator.cc.
extern template class barnabas::coordinator::Runtime<barnabas::share::Machine>;

namespace barnabas::share {

using Coordinator = coordinator::Runtime<Machine>;

}  // namespace barnabas::share
