// An error for the user, in four parts: the operation, the response (code, number and the server's
// message), the usual cause, and the next step. Result<T> holds a value or such an error.

#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "client/connection/exit_code.h"
#include "common/status.h"
#include "kafka/errors.h"

// Returns the problem of a Result from the enclosing function, if it has one.
#define TRY(...) TRY_OR_RETURN_(, __VA_ARGS__)
// The same, and otherwise moves the value to `target`, which may be a declaration.
#define TRY_ASSIGN(target, ...) \
  TRY_ASSIGN_OR_RETURN_(, BARNABAS_CONCAT(result_, __LINE__), target, __VA_ARGS__)

// These pass the problem through the function `convert`, which may be empty.
#define TRY_OR_RETURN_(convert, ...)                          \
  do {                                                        \
    if (auto tried_result_ = (__VA_ARGS__); !tried_result_) { \
      return convert(std::move(tried_result_).error());       \
    }                                                         \
  } while (false)
#define TRY_ASSIGN_OR_RETURN_(convert, result, target, ...) \
  auto result = (__VA_ARGS__);                              \
  if (!result) return convert(std::move(result).error());   \
  target = *std::move(result)

namespace barnabas::client {

using kafka::ErrorCode;

struct Problem {
  ExitCode exit = ExitCode::kFailed;
  std::string tried;               // "create topic board": completes "barnabas: could not ..."
  std::string came_back;           // "TOPIC_ALREADY_EXISTS 36: topic board exists already"
  std::string cause;               // the usual one
  std::string next;                // a command, or what to look at
  std::string missing_topic = {};  // named by the caller, unknown to the cluster
  ErrorCode error_code = ErrorCode::kNone;  // from the response, if there was one
  int registry_code = 0;  // the schema registry's error code or HTTP status, if it sent one

  // Lets a function return a Problem as its Result, as it can return a Status as its StatusOr.
  template <class T>
  operator std::expected<T, Problem>() const {  // NOLINT(google-explicit-constructor)
    return std::unexpected(*this);
  }
};

template <class T>
using Result = std::expected<T, Problem>;

// The error code in a Kafka response, or in a part of one.
template <class Message>
  requires requires(Message message) { ErrorCode{message.error_code}; }
ErrorCode error_of(const Message& message) {
  return ErrorCode{message.error_code};
}
// The same for an error of the admin API.
template <class Error>
  requires requires(Error error) { int32_t{error.code()}; }
ErrorCode error_of(const Error& error) {
  return static_cast<ErrorCode>(error.code());
}
// The same for a response of the admin API, or a part of one.
template <class Message>
  requires requires(Message message) { message.error().code(); }
ErrorCode error_of(const Message& message) {
  return error_of(message.error());
}

// The problem for an error code of Kafka's that came from a controller or a broker; `subject` is
// the topic (or empty), used in what to type next.
Problem problem_of(ErrorCode code, std::string_view message, std::string_view tried,
                   std::string_view subject);

// "TOPIC_ALREADY_EXISTS 36"
std::string code_text(ErrorCode code);
ExitCode exit_of(ErrorCode code);

}  // namespace barnabas::client
