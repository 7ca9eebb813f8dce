// The operating system's counters for this process, under the standard Prometheus names.

#pragma once

#include <map>
#include <string>

#include "common/metrics/metrics.h"

namespace barnabas {

void collect_process(Exposition& into);

// Processor time of each thread by its name ("io-0"); threads of one name are added up.
std::map<std::string, double> thread_cpu_seconds();

}  // namespace barnabas
