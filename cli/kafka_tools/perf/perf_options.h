// The options and the output that both perf-test tools have.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "cli/kafka_tools/console/console_client.h"

namespace barnabas::cli::kafka_tools {

inline constexpr int64_t kDefaultReportingIntervalMs = 5000;
inline constexpr int64_t kMaxPerfTimeMs = int64_t{365} * 24 * 3600 * 1000;

// Client properties under the names of Kafka's Java client.
using JavaProperties = std::map<std::string, std::string>;

std::vector<Flag> with_perf_flags(std::vector<Flag> flags);

// The value of a flag that must be from `min` to `max`.
absl::StatusOr<int64_t> bounded_number(const Arguments& arguments, const std::string& flag,
                                       int64_t otherwise, int64_t min, int64_t max);
// `flag`, or `deprecated` if only that is given. An error if both are.
absl::StatusOr<std::string> current_or_deprecated(const Arguments& arguments, const char* flag,
                                                  const char* deprecated);
absl::StatusOr<bool> wants_json(const Arguments& arguments);

// Translates the properties for librdkafka. --bootstrap-server overrides bootstrap.servers.
absl::StatusOr<StreamOptions> perf_stream(const Arguments& arguments,
                                          const JavaProperties& properties, std::ostream& err);

// Prints the table of --print-metrics. The keys are GROUP:NAME.
void print_client_metrics(std::ostream& out, const std::string& client_id,
                          const std::map<std::string, double>& metrics);

// Prints the error, if there is one, and returns the exit code.
int perf_exit_code(const absl::Status& status, std::ostream& err);
absl::Status perf_failure(const client::Problem& problem);

}  // namespace barnabas::cli::kafka_tools
