// Adds replicas to the internal topics as brokers join, up to their configured replication factor.
//
// A topic's goal is that factor, or the number of brokers if it is lower. The metadata remembers
// the last goal, and a topic grows only when its goal rises. So an operator can still lower the
// replication factor, as a decommission may need, or cancel the moves.

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Whether a goal differs from the remembered one. Looks at no partition.
bool is_growth_due(const metadata::Image& image);

// Queues the moves. A goal is remembered once every partition has it as its target. Until then,
// call this again whenever a broker changes or a move ends.
proto::Decision decide_internal_growth(const metadata::Image& image, const Limits& limits);

}  // namespace barnabas::controller
