#include "cli/kafka_tools/perf/perf_options.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "cli/output/problem_text.h"
#include "client/connection/addresses.h"
#include "common/status.h"

namespace barnabas::cli::kafka_tools {

std::vector<Flag> with_perf_flags(std::vector<Flag> flags) {
  flags.push_back({"reporting-interval", Takes::kValue,
                   "Milliseconds between lines of progress (default: 5000)"});
  flags.push_back({"print-metrics", Takes::kNothing, "Print the client's totals and rates"});
  flags.push_back(
      {"format", Takes::kValue,
       "text (default), or json: the result of barnabas bench; other lines go to stderr"});
  return with_common(std::move(flags));
}

absl::StatusOr<int64_t> bounded_number(const Arguments& arguments, const std::string& flag,
                                       int64_t otherwise, int64_t min, int64_t max) {
  if (!arguments.value(flag).has_value()) return otherwise;
  ASSIGN_OR_RETURN(const int64_t number, arguments.number(flag));
  if (number >= min && number <= max) return number;
  if (number > max) {
    return absl::InvalidArgumentError(absl::StrCat("--", flag, " should be at most ", max, "."));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--", flag, " should be ",
                   min == 1 ? "greater than zero" : absl::StrCat("at least ", min), "."));
}

absl::StatusOr<std::string> current_or_deprecated(const Arguments& arguments, const char* flag,
                                                  const char* deprecated) {
  if (!arguments.has(deprecated)) return flag;
  if (!arguments.has(flag)) return deprecated;
  return absl::InvalidArgumentError(
      absl::StrCat("--", flag, " and --", deprecated, " cannot be specified together."));
}

absl::StatusOr<bool> wants_json(const Arguments& arguments) {
  const std::string format = arguments.value_or("format", "text");
  if (format == "text" || format == "json") return format == "json";
  return absl::InvalidArgumentError("--format should be text or json.");
}

absl::StatusOr<StreamOptions> perf_stream(const Arguments& arguments,
                                          const JavaProperties& properties, std::ostream& err) {
  std::vector<std::string> words;
  for (const auto& [key, value] : properties) {
    words.push_back(absl::StrCat("--command-property=", key, "=", value));
  }
  ASSIGN_OR_RETURN(const Arguments merged,
                   Arguments::parse({{"command-property", Takes::kValues}}, words));
  ASSIGN_OR_RETURN(Settings settings, client_settings(merged, err));
  std::erase_if(settings, [](const auto& one) { return one.first == kExcludeInternalTopics; });
  ASSIGN_OR_RETURN(StreamOptions stream, stream_of(arguments, std::move(settings)));
  const auto servers = properties.find("bootstrap.servers");
  if (stream.connection.bootstrap.empty() && servers != properties.end()) {
    stream.connection.bootstrap = client::normalize_addresses(servers->second);
  }
  if (stream.connection.bootstrap.empty()) {
    return absl::InvalidArgumentError(
        "No brokers are specified: use --bootstrap-server, or set bootstrap.servers.");
  }
  return stream;
}

void print_client_metrics(std::ostream& out, const std::string& client_id,
                          const std::map<std::string, double>& metrics) {
  const std::string tags = absl::StrCat(":{client-id=", client_id, "}");
  size_t width = 0;
  for (const auto& [name, value] : metrics) width = std::max(width, name.size() + tags.size());
  out << '\n' << pad("Metric Name", width) << "   Value\n";
  for (const auto& [name, value] : metrics) {
    out << pad(name + tags, width) << absl::StrFormat(" : %.3f\n", value);
  }
}

int perf_exit_code(const absl::Status& status, std::ostream& err) {
  if (status.ok()) return 0;
  err << std::string(absl::StripTrailingAsciiWhitespace(status.message())) << '\n';
  return 1;
}

absl::Status perf_failure(const client::Problem& problem) {
  return absl::UnavailableError(to_text(problem));
}

}  // namespace barnabas::cli::kafka_tools
