#include "storage/remote/s3/signature.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>
#include <glog/logging.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

namespace barnabas::storage::s3 {
namespace {

constexpr char kAlgorithm[] = "AWS4-HMAC-SHA256";

std::string hmac_sha256(const std::string& key, const std::string& text) {
  std::string out(SHA256_DIGEST_LENGTH, '\0');
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(),
             reinterpret_cast<unsigned char*>(out.data()), nullptr) != nullptr);
  return out;
}

}  // namespace

std::string sha256_hex(std::string_view bytes) {
  std::string out(SHA256_DIGEST_LENGTH, '\0');
  CHECK(EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(out.data()),
                   nullptr, EVP_sha256(), nullptr) == 1);
  return absl::BytesToHexString(out);
}

void sign(web::Request& request, const std::string& payload_hash, const Credentials& credentials,
          const std::string& region, WallTime now) {
  const std::string time = absl::FormatTime(
      "%Y%m%dT%H%M%SZ", absl::FromUnixMillis(now.time_since_epoch().count()), absl::UTCTimeZone());
  web::Headers& headers = request.headers;
  headers["host"] = request.url.authority;
  headers["x-amz-date"] = time;
  headers["x-amz-content-sha256"] = payload_hash;
  if (!credentials.session_token.empty()) {
    headers["x-amz-security-token"] = credentials.session_token;
  }

  std::string lines;
  std::string names;
  for (const auto& [name, value] : headers) {
    absl::StrAppend(&lines, name, ":", value, "\n");
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
  }
  const std::string& target = request.url.target;
  const size_t question = target.find('?');
  const std::string canonical =
      absl::StrCat(request.method, "\n", target.substr(0, question), "\n",
                   question == target.npos ? "" : target.substr(question + 1), "\n", lines, "\n",
                   names, "\n", payload_hash);

  std::string key = "AWS4" + credentials.secret_key;
  std::string scope;
  for (const std::string& part : {time.substr(0, 8), region, {"s3"}, {"aws4_request"}}) {
    key = hmac_sha256(key, part);
    absl::StrAppend(&scope, scope.empty() ? "" : "/", part);
  }
  const std::string signature = absl::BytesToHexString(hmac_sha256(
      key, absl::StrCat(kAlgorithm, "\n", time, "\n", scope, "\n", sha256_hex(canonical))));
  headers["authorization"] =
      absl::StrCat(kAlgorithm, " Credential=", credentials.access_key, "/", scope,
                   ", SignedHeaders=", names, ", Signature=", signature);
}

}  // namespace barnabas::storage::s3
