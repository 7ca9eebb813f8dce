// AWS Signature Version 4, for S3.

#pragma once

#include <string>
#include <string_view>

#include "common/clock.h"
#include "security/web/client.h"
#include "storage/remote/s3/credentials.h"

namespace barnabas::storage::s3 {

// As the payload hash of a body that a signed Content-MD5 header covers.
inline constexpr char kUnsignedPayload[] = "UNSIGNED-PAYLOAD";

std::string sha256_hex(std::string_view bytes);

// Adds the host, date, token and authorization headers, and signs all that the request has. Its
// target must be canonical already: from web::percent_encode() and web::encode_query().
void sign(web::Request& request, const std::string& payload_hash, const Credentials& credentials,
          const std::string& region, WallTime now);

}  // namespace barnabas::storage::s3
