#include "storage/remote/s3/s3_store.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <openssl/evp.h>
#include <openssl/md5.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "storage/remote/s3/responses.h"
#include "storage/remote/s3/signature.h"

namespace barnabas::storage::s3 {
namespace {

constexpr char kEncryptionHeader[] = "x-amz-server-side-encryption";

struct Location {
  std::string bucket;
  std::string prefix;  // empty, or ends with '/'
  web::Url base;       // of the bucket; its target is empty or has no '/' at the end
};

absl::StatusOr<Location> locate(const Settings& settings) {
  static const LazyRE2 kUrl = {
      R"(s3://([A-Za-z0-9][\w.-]{1,253}[A-Za-z0-9])((?:/[\w=-][\w.=-]*)*)/?)"};
  Location out;
  std::string path;
  if (!RE2::FullMatch(settings.url, *kUrl, &out.bucket, &path) || path.size() > kMaxPrefixBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the URL must be s3://BUCKET or s3://BUCKET/PREFIX, with a prefix of at most ",
                     kMaxPrefixBytes, " letters, digits, '/', '.', '-', '_' and '='"));
  }
  if (!path.empty()) out.prefix = path.substr(1) + "/";
  if (!RE2::FullMatch(settings.region, R"([\w-]{1,64})")) {
    return absl::InvalidArgumentError("the region must be a name such as eu-west-1");
  }
  const bool is_amazon = settings.endpoint.empty();
  absl::StatusOr<web::Url> endpoint =
      web::parse_url(is_amazon ? s3_url(settings.region, settings.hosts) : settings.endpoint);
  if (!endpoint.ok()) return annotate(endpoint.status(), "the endpoint");
  out.base = *std::move(endpoint);
  if (!RE2::FullMatch(out.base.target, R"((/[\w-][\w.-]*)*/?)")) {
    return absl::InvalidArgumentError("the endpoint must have a plain path and no query");
  }
  if (out.base.target.ends_with('/')) out.base.target.pop_back();
  if (settings.path_style.value_or(!is_amazon || !RE2::FullMatch(out.bucket, "[a-z0-9-]+"))) {
    out.base.target += "/" + out.bucket;
  } else {
    out.base.authority.insert(0, out.bucket + ".");
  }
  return out;
}

absl::Status check_encryption(const Settings& settings) {
  const bool is_kms = settings.encryption == "aws:kms" || settings.encryption == "aws:kms:dsse";
  if (!is_kms && settings.encryption != "AES256" && !settings.encryption.empty()) {
    return absl::InvalidArgumentError("the encryption must be AES256, aws:kms or aws:kms:dsse");
  }
  if (!settings.kms_key.empty() && (!is_kms || !RE2::FullMatch(settings.kms_key, "[!-~]+"))) {
    return absl::InvalidArgumentError("a KMS key is one word, and needs the encryption aws:kms");
  }
  return absl::OkStatus();
}

// Every server verifies Content-MD5. Some accept a wrong SHA-256 or CRC, and an ETag need not be a
// digest.
absl::StatusOr<std::string> content_md5(const ObjectBody& body) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> md5(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (md5 == nullptr || EVP_DigestInit_ex(md5.get(), EVP_md5(), nullptr) != 1) {
    return absl::FailedPreconditionError("OpenSSL has no MD5, which S3's checksum needs");
  }
  RETURN_IF_ERROR(body.for_each_piece([&](uint64_t /*at*/, std::string_view piece) {
    CHECK(EVP_DigestUpdate(md5.get(), piece.data(), piece.size()) == 1);
    return absl::OkStatus();
  }));
  std::string digest(MD5_DIGEST_LENGTH, '\0');
  CHECK(EVP_DigestFinal_ex(md5.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr) ==
        1);
  return absl::Base64Escape(digest);
}

absl::Status attach_body(web::Request& request, const ObjectBody& body, const char* type) {
  ASSIGN_OR_RETURN(request.headers["content-md5"], content_md5(body));
  request.headers["content-type"] = type;
  request.body_size = body.size;
  request.read_body = [&body](uint64_t at, absl::Span<char> into) { return body.read(at, into); };
  return absl::OkStatus();
}

class S3Store final : public ObjectStore {
 public:
  S3Store(Settings settings, Location location, CredentialCache::Load load, const Clock& clock,
          web::Client& client)
      : settings_(std::move(settings)),
        location_(std::move(location)),
        clock_(clock),
        client_(client),
        credentials_(clock, std::move(load)) {}

  std::string url() const override {
    return absl::StrCat("s3://", location_.bucket, "/", location_.prefix);
  }

  absl::Status check_claimable() const override { return settings_.claimable; }

 private:
  struct Reply {
    web::Response response;
    Credentials used;

    absl::Status error() const { return error_of(response, used); }
  };

  web::Request object_request(const char* method, const std::string& key) const {
    web::Request request{.method = method, .url = location_.base};
    request.url.target += "/" + web::percent_encode(location_.prefix + key, "/");
    return request;
  }

  web::Request bucket_request(const char* method,
                              const std::map<std::string, std::string>& query) const {
    web::Request request{.method = method, .url = location_.base};
    if (request.url.target.empty()) request.url.target = "/";
    request.url.target += "?" + web::encode_query(query);
    return request;
  }

  absl::StatusOr<Reply> send(web::Request request, const std::string& payload_hash) {
    ASSIGN_OR_RETURN(Credentials used, credentials_.get());
    sign(request, payload_hash, used, settings_.region, clock_.wall());
    const uint64_t bytes = std::max<uint64_t>(request.body_size, request.max_response_bytes);
    request.time_limit = kRequestLimit + std::chrono::seconds(bytes / kMinTransferRate);
    request.max_response_bytes = std::max(request.max_response_bytes, kMaxDocumentBytes);
    absl::StatusOr<web::Response> response = client_.send(request);
    if (absl::IsOutOfRange(response.status())) {
      return absl::UnavailableError(response.status().message());
    }
    // Only credentials can put a control character into a header.
    if (absl::IsInvalidArgument(response.status())) {
      credentials_.rejected(used);
      return absl::UnauthenticatedError(response.status().message());
    }
    RETURN_IF_ERROR(response.status());
    Reply reply{*std::move(response), std::move(used)};
    if (reply.response.status >= 400 && absl::IsUnauthenticated(reply.error())) {
      credentials_.rejected(reply.used);
    }
    return reply;
  }

  absl::Status put_object(const std::string& key, const ObjectBody& body) override {
    web::Request request = object_request("PUT", key);
    RETURN_IF_ERROR(attach_body(request, body, "application/octet-stream"));
    if (!settings_.encryption.empty()) request.headers[kEncryptionHeader] = settings_.encryption;
    if (!settings_.kms_key.empty()) {
      request.headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings_.kms_key;
    }
    ASSIGN_OR_RETURN(const Reply reply, send(std::move(request), kUnsignedPayload));
    const web::Response& response = reply.response;
    if (response.status != 200 || response.header("etag").empty() || !response.body.empty()) {
      return reply.error();
    }
    if (!settings_.encryption.empty() &&
        response.header(kEncryptionHeader) != settings_.encryption) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the server stored the object without confirming the encryption ", settings_.encryption));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> get_range(const std::string& key, uint64_t at, size_t size) override {
    web::Request request = object_request("GET", key);
    request.headers["range"] = absl::StrCat("bytes=", at, "-", at + size - 1);
    request.max_response_bytes = size;
    ASSIGN_OR_RETURN(Reply reply, send(std::move(request), sha256_hex("")));
    return parse_range(std::move(reply.response), at, size, reply.used);
  }

  absl::StatusOr<ObjectPage> list_page(const std::string& folder,
                                       const std::string& token) override {
    return request_page(folder, token, /*one_level=*/false);
  }

  absl::StatusOr<ObjectPage> list_level(const std::string& folder,
                                        const std::string& token) override {
    return request_page(folder, token, /*one_level=*/true);
  }

  absl::StatusOr<ObjectPage> request_page(const std::string& folder, const std::string& token,
                                          bool one_level) {
    // Without the encoding, another program's key could have characters that XML does not allow.
    std::map<std::string, std::string> query = {{"list-type", "2"},
                                                {"encoding-type", "url"},
                                                {"max-keys", absl::StrCat(kMaxObjectsPerCall)},
                                                {"prefix", location_.prefix + folder}};
    if (one_level) query["delimiter"] = "/";
    if (!token.empty()) query["continuation-token"] = token;
    ASSIGN_OR_RETURN(const Reply reply, send(bucket_request("GET", query), sha256_hex("")));
    ASSIGN_OR_RETURN(ObjectPage page,
                     parse_listing(reply.response, location_.prefix, folder, reply.used));
    if (!token.empty() && page.next == token) {
      return absl::UnavailableError("the server repeats a page");
    }
    return page;
  }

  absl::Status remove_objects(const std::vector<std::string>& keys) override {
    // Neither keys nor the prefix have a character that XML escapes.
    std::string document =
        R"(<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Quiet>true</Quiet>)";
    for (const std::string& key : keys) {
      absl::StrAppend(&document, "<Object><Key>", location_.prefix, key, "</Key></Object>");
    }
    document += "</Delete>";
    const ObjectBody body = ObjectBody::of(document);
    web::Request request = bucket_request("POST", {{"delete", ""}});
    request.may_stall = true;
    RETURN_IF_ERROR(attach_body(request, body, "application/xml"));
    ASSIGN_OR_RETURN(const Reply reply, send(std::move(request), sha256_hex(document)));
    const std::string code = error_code_of(reply.response);
    if (code == "NotImplemented" || code == "InvalidArgument" || reply.response.status == 405 ||
        reply.response.status == 501) {
      return remove_one_by_one(keys);
    }
    return parse_deletion(reply.response, reply.used);
  }

  absl::Status remove_one_by_one(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
      ASSIGN_OR_RETURN(const Reply reply, send(object_request("DELETE", key), sha256_hex("")));
      if (reply.response.status != 204 && error_code_of(reply.response) != "NoSuchKey") {
        return reply.error();
      }
    }
    return absl::OkStatus();
  }

  const Settings settings_;
  const Location location_;
  const Clock& clock_;
  web::Client& client_;
  CredentialCache credentials_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> make_s3_store(const Settings& settings,
                                                           CredentialCache::Load load_credentials,
                                                           const Clock& clock,
                                                           web::Client& client) {
  ASSIGN_OR_RETURN(Location location, locate(settings));
  RETURN_IF_ERROR(check_encryption(settings));
  return std::make_unique<S3Store>(settings, std::move(location), std::move(load_credentials),
                                   clock, client);
}

}  // namespace barnabas::storage::s3
