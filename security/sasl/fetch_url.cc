#include "security/sasl/fetch_url.h"

#include <absl/strings/str_cat.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "common/config/text_file.h"
#include "common/status.h"
#include "security/sasl/text.h"
#include "security/web/client.h"

namespace barnabas::sasl {
namespace {

constexpr size_t kMaxDocumentBytes = 1 << 20;
constexpr std::chrono::seconds kFetchTimeout{8};

std::string_view url_authority(std::string_view url) {
  url.remove_prefix(url.find("://") + 3);
  return url.substr(0, url.find_first_of("/?#"));
}

absl::Status document_too_large() { return absl::OutOfRangeError("the document is above 1 MiB"); }

absl::StatusOr<std::string> read_file_url(std::string_view url) {
  url.remove_prefix(url.starts_with("file://") ? 7 : 5);
  std::ifstream file(std::string(url), std::ios::binary);
  if (!file) return absl::NotFoundError(std::strerror(errno));
  std::string text(kMaxDocumentBytes + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (file.bad()) return absl::UnavailableError("the file cannot be read");
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() > kMaxDocumentBytes) return document_too_large();
  return decode_text(text, url);
}

absl::StatusOr<std::string> read_http_url(const std::string& url, const FetchOptions& options) {
  const std::string_view authority = url_authority(url);
  web::Request request{.url = {.secure = url.starts_with("https:"),
                               .authority = std::string(authority),
                               .target = url.substr(url.find("://") + 3 + authority.size())},
                       .max_response_bytes = kMaxDocumentBytes,
                       .time_limit = kFetchTimeout,
                       .may_stall = true};
  // A proxy from the environment would see a loopback request in the clear.
  request.direct = !request.url.secure && !is_unencrypted_remote_url(url);
  if (!options.authorization.empty()) request.headers["authorization"] = options.authorization;
  if (!options.form.empty()) {
    request.method = "POST";
    request.headers["content-type"] = "application/x-www-form-urlencoded";
    request.headers["expect"] = "";  // or libcurl waits for "100 Continue"
    request.set_body(options.form);
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<web::Client> client,
                   web::make_curl_client({.tls = options.tls, .cancelled = options.cancelled}));
  absl::StatusOr<web::Response> response = client->send(request);
  if (absl::IsOutOfRange(response.status())) return document_too_large();
  if (!response.ok()) return response.status();
  if (response->status != 200) {
    return absl::UnavailableError(absl::StrCat("HTTP status ", response->status));
  }
  return std::move(response->body);
}

}  // namespace

absl::Status check_url(std::string_view url) {
  if (url.starts_with("file:/")) return absl::OkStatus();
  if (!url.starts_with("https://") && !url.starts_with("http://")) {
    return absl::InvalidArgumentError("must begin with https://, http:// or file:/");
  }
  if (url_authority(url).find('@') != std::string_view::npos) {
    return absl::InvalidArgumentError("must not contain a user name or password");
  }
  return absl::OkStatus();
}

bool is_unencrypted_remote_url(std::string_view url) {
  if (!url.starts_with("http://")) return false;
  const std::string_view authority = url_authority(url);
  for (std::string_view host : {"localhost", "127.0.0.1", "[::1]"}) {
    if (authority == host || authority.starts_with(std::string(host) + ":")) return false;
  }
  return true;
}

absl::StatusOr<std::string> fetch_url(const std::string& url, const FetchOptions& options) {
  RETURN_IF_ERROR(check_url(url));
  auto text = is_file_url(url) ? read_file_url(url) : read_http_url(url, options);
  if (!text.ok()) return annotate(text.status(), url);
  return text;
}

}  // namespace barnabas::sasl
