// The tools' errors. Kafka's tools print one sentence, so a Problem of theirs needs only came_back.

#pragma once

#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

#include "client/connection/problem.h"

namespace barnabas::cli::kafka_tools {

using client::error_of;
using client::ExitCode;
using client::Problem;
using client::Result;
using kafka::ErrorCode;

Problem tool_error(std::string_view message, ExitCode kind = ExitCode::kFailed);
// A wrong argument, setting or file.
Problem input_error(std::string_view message);
// The same problem, with `context` and ": " before its message.
Problem with_context(std::string_view context, Problem problem);

// An error as one sentence: the broker's message, or else the meaning of the code.
std::string sentence(ErrorCode code, std::optional<std::string_view> message);
// The Java class that Kafka's tools name for the code.
std::string exception_class(ErrorCode code);
// Both, as its tools print an exception.
std::string exception(ErrorCode code, std::optional<std::string_view> message);
// That exception as a problem. check_code() succeeds for code 0.
Problem code_error(ErrorCode code, std::optional<std::string_view> message);
Result<void> check_code(ErrorCode code, std::optional<std::string_view> message);

// A problem, also one of the client library, as Kafka's tools word it.
std::string message_of(const Problem& problem);
// Empty after a success.
template <class T>
std::string error_text(const Result<T>& result) {
  return result ? "" : message_of(result.error());
}
// Prints the problem, if there is one, and returns the exit code.
int exit_code(const Result<void>& outcome, std::ostream& out, const char* prefix = "");

// The failure of a connection, or of a library that the servers use too.
Problem as_problem(const absl::Status& status);
inline Result<void> as_result(const absl::Status& status) {
  if (!status.ok()) return as_problem(status);
  return {};
}
template <class T>
Result<T> as_result(absl::StatusOr<T> value) {
  if (!value.ok()) return as_problem(value.status());
  return *std::move(value);
}

template <class T>
Result<void> without_value(const Result<T>& result) {
  return result.transform([](const T& /*value*/) {});
}
inline void keep_first_problem(Result<void>& outcome, Result<void> next) {
  if (outcome) outcome = std::move(next);
}

}  // namespace barnabas::cli::kafka_tools
