// Advice for partitions that have no leader although all their brokers run.

#pragma once

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/commands/doctor/doctor_talk.h"

namespace barnabas::cli {

// `view.lost` must not be empty. `bootstrap` goes into the suggested command.
Advice advise_lost_replicas(const ClusterView& view, const Endpoint& bootstrap);

}  // namespace barnabas::cli
