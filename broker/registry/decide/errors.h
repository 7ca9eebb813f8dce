// Confluent's error codes, carried in an absl::Status.
//
// Applications and the clients' own tests search some messages for their opening words, such as
// "Subject ... not found" and "Invalid schema", so these start with a capital letter.

#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>

#include <string>

namespace barnabas::registry {

// The first three digits are the HTTP status.
enum class Error {
  kBadRequest = 400,
  kUnknownPath = 404,
  kUnknownMethod = 405,
  kIncompatible = 409,
  kBodyTooLarge = 413,
  kTooManyRequests = 429,
  kInternal = 500,
  kUnavailable = 503,
  kUnauthenticated = 40101,
  kForbidden = 40301,
  kUnknownSubject = 40401,
  kUnknownVersion = 40402,
  kUnknownSchema = 40403,
  kSubjectSoftDeleted = 40404,
  kSubjectNotSoftDeleted = 40405,
  kVersionSoftDeleted = 40406,
  kVersionNotSoftDeleted = 40407,
  kNoConfig = 40408,
  kNoMode = 40409,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidLevel = 42203,
  kInvalidMode = 42204,
  kNotPermitted = 42205,
  kStillReferenced = 42206,
  kInvalidSubject = 42208,
  kOverLimit = 42209,
  kInvalidRuleSet = 42210,
  kContextNotEmpty = 42211,
  kStoreFailed = 50001,
  kTimedOut = 50002,
  kForwardingFailed = 50003,
};

absl::Status with_error(Error error, const std::string& message);
// kInternal for a status from elsewhere.
Error error_of(const absl::Status& status);

template <class... Parts>
absl::Status refuse(Error error, const Parts&... message) {
  return with_error(error, absl::StrCat(message...));
}

absl::Status unknown_subject(const std::string& subject);
absl::Status timed_out();
absl::Status over_limit(const char* what, size_t limit);
// Refuses unless `amount` is at most `limit`.
absl::Status check_limit(const char* what, size_t amount, size_t limit);

}  // namespace barnabas::registry
