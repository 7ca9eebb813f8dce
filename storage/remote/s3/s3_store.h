// An object store in a bucket of Amazon S3 or of a compatible server.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>

#include "common/clock.h"
#include "security/web/client.h"
#include "storage/remote/object_store.h"
#include "storage/remote/s3/credentials.h"
#include "storage/remote/s3/endpoints.h"

namespace barnabas::storage::s3 {

inline constexpr size_t kMaxPrefixBytes = 256;
inline constexpr size_t kMaxDocumentBytes = size_t{4} << 20;  // a listing or an error
// A request may take kRequestLimit, and a second more for each kMinTransferRate bytes.
inline constexpr Duration kRequestLimit = std::chrono::seconds(60);
inline constexpr uint64_t kMinTransferRate = 128 << 10;

struct Settings {
  std::string url;            // s3://BUCKET or s3://BUCKET/PREFIX
  std::string endpoint = {};  // empty: Amazon's, in the region
  std::string region = "us-east-1";
  // The bucket is in the path, not in the host name. The default is true with an endpoint, and for
  // a bucket with a dot, which Amazon's certificate does not cover.
  std::optional<bool> path_style = std::nullopt;
  // "AES256", "aws:kms" or "aws:kms:dsse"; empty: the bucket's default. A put() fails unless the
  // server confirms it.
  std::string encryption = {};
  std::string kms_key = {};     // empty: the account's default key
  AmazonHosts hosts = {};       // without an endpoint
  absl::Status claimable = {};  // see ObjectStore::check_claimable()
};

// Checks the settings, and sends no request. `clock` and `client` must outlive the store.
absl::StatusOr<std::unique_ptr<ObjectStore>> make_s3_store(const Settings& settings,
                                                           CredentialCache::Load load_credentials,
                                                           const Clock& clock, web::Client& client);

}  // namespace barnabas::storage::s3
