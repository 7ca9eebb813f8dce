#include "broker/registry/decide/errors.h"

#include <absl/strings/cord.h>
#include <absl/strings/numbers.h>

#include "broker/registry/state/names.h"

namespace barnabas::registry {
namespace {

constexpr char kErrorPayload[] = "barnabas/registry.Error";

}  // namespace

absl::Status with_error(Error error, const std::string& message) {
  absl::Status status = absl::FailedPreconditionError(message);
  status.SetPayload(kErrorPayload, absl::Cord(absl::StrCat(static_cast<int>(error))));
  return status;
}

Error error_of(const absl::Status& status) {
  const auto payload = status.GetPayload(kErrorPayload);
  int code = 0;
  if (!payload || !absl::SimpleAtoi(std::string(*payload), &code)) return Error::kInternal;
  return static_cast<Error>(code);
}

absl::Status unknown_subject(const std::string& subject) {
  return refuse(Error::kUnknownSubject, "Subject ", quote(subject), " not found");
}

absl::Status timed_out() { return refuse(Error::kTimedOut, "The request took too long"); }

absl::Status over_limit(const char* what, size_t limit) {
  return refuse(Error::kOverLimit, "The request exceeds the limit of ", limit, " ", what);
}

absl::Status check_limit(const char* what, size_t amount, size_t limit) {
  return amount <= limit ? absl::OkStatus() : over_limit(what, limit);
}

}  // namespace barnabas::registry
