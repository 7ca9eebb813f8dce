// The options and the output that both perf-test tools have.

#pragma once

#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

inline constexpr int64_t kDefaultReportingIntervalMs = 5000;
inline constexpr int64_t kMaxPerfTimeMs = int64_t{365} * 24 * 3600 * 1000;

std::vector<Flag> with_perf_flags(std::vector<Flag> flags);

// `flag`, or `deprecated` if only that is given. An error if both are.
Result<std::string> current_or_deprecated(const Arguments& arguments, const char* flag,
                                          const char* deprecated);
Result<bool> wants_json(const Arguments& arguments);

// Prints the table of --print-metrics. The keys are GROUP:NAME.
void print_client_metrics(std::ostream& out, const std::string& client_id,
                          const std::map<std::string, double>& metrics);

Problem perf_failure(const client::Problem& problem);

}  // namespace barnabas::cli::kafka_tools
