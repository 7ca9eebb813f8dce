#include "cli/kafka_tools/perf/perf_options.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "cli/output/problem_text.h"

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

Result<std::string> current_or_deprecated(const Arguments& arguments, const char* flag,
                                          const char* deprecated) {
  if (!arguments.has(deprecated)) return flag;
  if (!arguments.has(flag)) return deprecated;
  return input_error(
      absl::StrCat("--", flag, " and --", deprecated, " cannot be specified together."));
}

Result<bool> wants_json(const Arguments& arguments) {
  const std::string format = arguments.value_or("format", "text");
  if (format == "text" || format == "json") return format == "json";
  return input_error("--format should be text or json.");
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

Problem perf_failure(const client::Problem& problem) { return tool_error(to_text(problem)); }

}  // namespace barnabas::cli::kafka_tools
