// The places that credentials come from, found by the variables of the AWS SDKs.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "security/web/client.h"
#include "storage/disk/disk.h"
#include "storage/remote/s3/credentials.h"
#include "storage/remote/s3/environment.h"

namespace barnabas::storage::s3 {

inline constexpr Duration kCredentialRequestLimit = std::chrono::seconds(5);

// In the order of precedence.
enum class Source { kEnvironment, kWebIdentity, kProfile, kContainer, kInstance };

// The first source that is configured, even if only in part. Sends no request. A source that fails
// is never replaced by a later one, which would be another identity.
absl::StatusOr<Source> choose_source(const Environment& environment, Disk& disk);

// Reads the source's files again. `sts` is the one of Endpoints. An error has
// no secret. It is kUnavailable if an endpoint does not respond, kCancelled, or else
// kUnauthenticated.
absl::StatusOr<Credentials> load_credentials(Source source, const Environment& environment,
                                             const std::string& sts, Disk& disk,
                                             web::Client& client);

}  // namespace barnabas::storage::s3
