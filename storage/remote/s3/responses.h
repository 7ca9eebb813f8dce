// Interprets S3's responses. A proxy or another web server may respond in its place, so nothing
// counts as a success, an absent object or the end of a listing unless the response says so.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "security/web/client.h"
#include "storage/remote/object_store.h"
#include "storage/remote/s3/credentials.h"

namespace barnabas::storage::s3 {

// The code of an <Error> document, or empty.
std::string error_code_of(const web::Response& response);
// A response that is not the expected one, with the codes of object_store.h. Never kNotFound or
// kOutOfRange: only parse_range() returns those. `used` signed the request, and is not quoted.
absl::Status error_of(const web::Response& response, const Credentials& used);

// Up to `size` bytes from `at`; fewer only at the end of the object.
absl::StatusOr<std::string> parse_range(web::Response response, uint64_t at, size_t size,
                                        const Credentials& used);
// ListObjectsV2 of `prefix` + `folder`. The keys of the result are without `prefix`.
absl::StatusOr<ObjectPage> parse_listing(const web::Response& response, const std::string& prefix,
                                         const std::string& folder, const Credentials& used);
// DeleteObjects, which reports each key's failure inside a success.
absl::Status parse_deletion(const web::Response& response, const Credentials& used);

}  // namespace barnabas::storage::s3
