#include "cli/kafka_tools/framework/problems.h"

#include <absl/strings/str_cat.h>

#include <format>

#include "cli/kafka_tools/framework/exceptions.h"
#include "client/connection/tls_client.h"

namespace barnabas::cli::kafka_tools {

Problem tool_error(std::string_view message, ExitCode kind) {
  return {kind, "", std::string(message), "", ""};
}

Problem input_error(std::string_view message) { return tool_error(message, ExitCode::kUsage); }

Problem with_context(std::string_view context, Problem problem) {
  problem.came_back = std::format("{}: {}", context, problem.came_back);
  return problem;
}

std::string sentence(ErrorCode code, std::optional<std::string_view> message) {
  if (message.has_value() && !message->empty()) return std::string(*message);
  const std::string_view known = exception_of(code).sentence;
  if (!known.empty()) return std::string(known);
  return absl::StrCat(std::string(kafka::error_name(code)), " (", code, ")");
}

std::string exception_class(ErrorCode code) {
  return absl::StrCat("org.apache.kafka.common.errors.", exception_of(code).name);
}

std::string exception(ErrorCode code, std::optional<std::string_view> message) {
  return absl::StrCat(exception_class(code), ": ", sentence(code, message));
}

Problem code_error(ErrorCode code, std::optional<std::string_view> message) {
  return tool_error(exception(code, message));
}

Result<void> check_code(ErrorCode code, std::optional<std::string_view> message) {
  if (code != ErrorCode::kNone) return code_error(code, message);
  return {};
}

std::string message_of(const Problem& problem) {
  const bool is_worded = problem.tried.empty() || problem.error_code == ErrorCode::kNone;
  return is_worded ? problem.came_back : exception(problem.error_code, std::nullopt);
}

int exit_code(const Result<void>& outcome, std::ostream& out, const char* prefix) {
  if (outcome) return 0;
  out << prefix << message_of(outcome.error()) << '\n';
  return 1;
}

Problem as_problem(const absl::Status& status) {
  Problem problem = client::rule_out_tls_error(status, "connect")
                        .error_or(tool_error(std::string(status.message())));
  if (absl::IsInvalidArgument(status)) problem.exit = ExitCode::kUsage;
  if (absl::IsNotFound(status)) problem.exit = ExitCode::kNotFound;
  if (absl::IsUnauthenticated(status)) problem.exit = ExitCode::kUnauthorised;
  if (absl::IsUnimplemented(status)) problem.error_code = ErrorCode::kUnsupportedVersion;
  return problem;
}

}  // namespace barnabas::cli::kafka_tools
