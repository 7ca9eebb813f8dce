#include "client/connection/problem.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "client/connection/error_advice.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

absl::string_view view(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

std::string code_text(ErrorCode code) {
  const std::string_view name = kafka::error_name(code);
  return absl::StrCat(name.empty() ? absl::string_view("UNKNOWN") : view(name), " ", code);
}

ExitCode exit_of(ErrorCode code) {
  if (code == ErrorCode::kNone) return ExitCode::kOk;
  const ErrorAdvice* advice = error_advice(code);
  return advice == nullptr ? ExitCode::kFailed : advice->exit;
}

Problem problem_of(ErrorCode code, std::string_view message, std::string_view tried,
                   std::string_view subject) {
  Problem problem{exit_of(code), std::string(tried), code_text(code), "", ""};
  problem.error_code = code;
  if (!message.empty()) absl::StrAppend(&problem.came_back, ": ", view(message));
  if (const ErrorAdvice* advice = error_advice(code)) {
    problem.cause = advice->cause;
    problem.next = absl::StrReplaceAll(advice->next,
                                       {{"%s", shell_quote(subject.empty() ? "NAME" : subject)}});
  } else {
    problem.cause = "the server is newer than this command, which does not know the error code";
    problem.next = "barnabas status, then the log of the active controller";
  }
  if (code == ErrorCode::kUnknownTopicOrPartition) {
    problem.missing_topic = subject;
  }
  return problem;
}

}  // namespace barnabas::client
