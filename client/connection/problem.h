// An error for the user, in four parts: the operation, the response (code, number and the server's
// message), the usual cause, and the next step.

#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "client/connection/exit_code.h"

namespace barnabas::client {

struct Problem {
  ExitCode exit = ExitCode::kFailed;
  std::string tried;               // "create topic board": completes "barnabas: could not ..."
  std::string came_back;           // "TOPIC_ALREADY_EXISTS 36: topic board exists already"
  std::string cause;               // the usual one
  std::string next;                // a command, or what to look at
  std::string missing_topic = {};  // named by the caller, unknown to the cluster
  int error_code = 0;              // from the response; 0 if there was none
};

// The problem for an error code of Kafka's that came from a controller or a broker; `subject` is
// the topic (or empty), used in what to type next.
Problem problem_of(int code, std::string_view message, std::string_view tried,
                   std::string_view subject);

// "TOPIC_ALREADY_EXISTS 36"
std::string code_text(int code);
ExitCode exit_of(int code);

// A value or the problem that stood in its way.
template <class T>
class Result {
 public:
  Result(T value) : value_(std::move(value)) {}            // NOLINT(google-explicit-constructor)
  Result(Problem problem) : value_(std::move(problem)) {}  // NOLINT(google-explicit-constructor)
  bool ok() const { return std::holds_alternative<T>(value_); }
  T& value() { return std::get<T>(value_); }
  const T& value() const { return std::get<T>(value_); }
  const Problem& problem() const { return std::get<Problem>(value_); }

 private:
  std::variant<T, Problem> value_;
};

}  // namespace barnabas::client
