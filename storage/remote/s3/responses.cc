#include "storage/remote/s3/responses.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "common/hex.h"
#include "common/status.h"
#include "storage/remote/s3/xml.h"

namespace barnabas::storage::s3 {
namespace {

using enum absl::StatusCode;

struct KnownError {
  const char* name;
  absl::StatusCode code;
  const char* advice = "";
};

constexpr char kCheckKeys[] = "check the access key and its secret";
constexpr char kCheckRegion[] = "check the region and the endpoint";

constexpr KnownError kKnownErrors[] = {
    {"AccessDenied", kPermissionDenied,
     "allow s3:GetObject, s3:PutObject and s3:DeleteObject on the prefix, and s3:ListBucket; "
     "with KMS also kms:GenerateDataKey and kms:Decrypt"},
    {"AuthorizationHeaderMalformed", kFailedPrecondition, kCheckRegion},
    {"BadDigest", kUnavailable},
    {"ExpiredToken", kUnauthenticated},
    {"IncompleteBody", kUnavailable},
    {"InvalidAccessKeyId", kUnauthenticated, kCheckKeys},
    {"InvalidObjectState", kFailedPrecondition,
     "a lifecycle rule has archived the object; restore it and remove the rule"},
    {"InvalidToken", kUnauthenticated},
    {"InvalidTokenId", kUnauthenticated},
    {"NoSuchBucket", kFailedPrecondition, "create the bucket"},
    {"OperationAborted", kUnavailable},
    {"PermanentRedirect", kFailedPrecondition, kCheckRegion},
    {"QuotaExceeded", kResourceExhausted},
    {"RequestTimeTooSkewed", kFailedPrecondition, "correct this machine's clock"},
    {"RequestTimeout", kUnavailable},
    {"SignatureDoesNotMatch", kUnauthenticated, kCheckKeys},
    {"TokenRefreshRequired", kUnauthenticated},
    {"XMinioAdminBucketQuotaExceeded", kResourceExhausted},
};

// For an error that is not in the table.
absl::StatusCode code_of_status(int status) {
  if (status == 401) return kUnauthenticated;
  if (status == 403) return kPermissionDenied;
  if (status == 507) return kResourceExhausted;
  if (status == 408 || status == 429) return kUnavailable;
  return (status >= 300 && status < 500) || status == 501 ? kFailedPrecondition : kUnavailable;
}

Element document_of(const web::Response& response, std::string_view root) {
  std::optional<Element> document = parse_xml(response.body);
  return document.has_value() && document->name == root ? *std::move(document) : Element{""};
}

// Only Code and Message are quoted: other elements repeat the request, with its session token.
absl::Status status_of(const Element& error, const web::Response& response,
                       const Credentials& used) {
  const auto quote = [&](const std::string& text) {
    return quote_server(text, {used.secret_key, used.session_token});
  };
  const std::string& name = error["Code"].text;
  std::string message = absl::StrCat("HTTP status ", response.status, ": ");
  if (name.empty()) {
    message += "not the response of an S3 server; check the endpoint and any proxy";
  } else {
    message += quote(absl::StrCat(name, ": ", error["Message"].text));
  }
  absl::StatusCode code = code_of_status(response.status);
  const auto* const known = std::ranges::find(kKnownErrors, name, &KnownError::name);
  if (known != std::end(kKnownErrors)) {
    code = known->code;
    if (*known->advice != '\0') absl::StrAppend(&message, " (", known->advice, ")");
  }
  const std::string region = response.header("x-amz-bucket-region");
  if (code == kFailedPrecondition && !region.empty()) {
    absl::StrAppend(&message, "; the bucket is in ", quote(region));
  }
  return {code, message};
}

}  // namespace

std::string error_code_of(const web::Response& response) {
  return document_of(response, "Error")["Code"].text;
}

absl::Status error_of(const web::Response& response, const Credentials& used) {
  return status_of(document_of(response, "Error"), response, used);
}

absl::StatusOr<std::string> parse_range(web::Response response, uint64_t at, size_t size,
                                        const Credentials& used) {
  static const LazyRE2 kRange = {R"(bytes (\d+)-(\d+)/(\d+))"};
  if (response.status == 404 && error_code_of(response) == "NoSuchKey") {
    return absl::NotFoundError("it does not exist");
  }
  if (response.status == 416 && error_code_of(response) == "InvalidRange") return std::string();
  // A server may respond to a range that covers the object as if it had none.
  if (response.status == 200 && !response.header("etag").empty() && at == 0 &&
      response.body.size() == size) {
    return std::move(response.body);
  }
  if (response.status == 200) return absl::UnavailableError("the server ignored the range");
  if (response.status != 206) return error_of(response, used);
  uint64_t first = 0;
  uint64_t last = 0;
  uint64_t total = 0;
  if (!RE2::FullMatch(response.header("content-range"), *kRange, &first, &last, &total) ||
      first != at || at >= total || last != std::min(at + size, total) - 1 ||
      response.body.size() != last - first + 1) {
    return absl::UnavailableError("the server returned another range");
  }
  return std::move(response.body);
}

absl::StatusOr<ObjectPage> parse_listing(const web::Response& response, const std::string& prefix,
                                         const std::string& folder, const Credentials& used) {
  const Element root = document_of(response, "ListBucketResult");
  if (response.status != 200 || root.name.empty()) return error_of(response, used);
  ObjectPage page;
  if (root["IsTruncated"].text != "false") {
    page.next = root["NextContinuationToken"].text;
    if (page.next.empty()) return absl::UnavailableError("the page names no end and no next page");
  }
  const bool is_encoded = root["EncodingType"].text == "url";
  for (const Element& object : root.children) {
    const bool is_folder = object.name == "CommonPrefixes";
    if (object.name != "Contents" && !is_folder) continue;
    const std::string& text = object[is_folder ? "Prefix" : "Key"].text;
    const std::string key = is_encoded ? percent_decode(text) : text;
    if (is_folder) {
      if (key.starts_with(prefix + folder) && is_object_folder(key.substr(prefix.size()))) {
        page.folders.push_back(key.substr(prefix.size()));
      }
      continue;
    }
    uint64_t size = 0;
    if (!key.starts_with(prefix + folder) || !absl::SimpleAtoi(object["Size"].text, &size)) {
      return absl::UnavailableError("the page has an object without a size or outside the prefix");
    }
    if (is_object_key(key.substr(prefix.size()))) {
      page.objects.push_back({key.substr(prefix.size()), size});
    }
  }
  return page;
}

absl::Status parse_deletion(const web::Response& response, const Credentials& used) {
  const Element root = document_of(response, "DeleteResult");
  if (response.status != 200 || root.name.empty()) return error_of(response, used);
  for (const Element& entry : root.children) {
    if (entry.name == "Error" && entry["Code"].text != "NoSuchKey") {
      return annotate(status_of(entry, response, used),
                      quote_server(entry["Key"].text, {used.secret_key, used.session_token}));
    }
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage::s3
