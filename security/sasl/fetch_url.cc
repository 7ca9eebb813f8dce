#include "security/sasl/fetch_url.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_cat.h>
#include <curl/curl.h>
#include <dlfcn.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "common/config/text_file.h"
#include "common/status.h"
#include "security/sasl/text.h"
#include "security/tls/stores.h"

namespace barnabas::sasl {
namespace {

constexpr size_t kMaxDocumentBytes = 1 << 20;
constexpr long kFetchTimeoutMs = 8000;

// libcurl is loaded at first use. Linking it would add some thirty libraries to the start time and
// memory of every node, and most nodes never fetch a URL.
struct CurlLibrary {
  template <class Function>
  Function* find(const char* name) const {
    return handle == nullptr ? nullptr : reinterpret_cast<Function*>(::dlsym(handle, name));
  }
  void* handle = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  decltype(&curl_easy_init) init = find<decltype(curl_easy_init)>("curl_easy_init");
  decltype(&curl_easy_setopt) set = find<decltype(curl_easy_setopt)>("curl_easy_setopt");
  decltype(&curl_easy_perform) perform = find<decltype(curl_easy_perform)>("curl_easy_perform");
  decltype(&curl_easy_getinfo) info = find<decltype(curl_easy_getinfo)>("curl_easy_getinfo");
  decltype(&curl_easy_cleanup) cleanup = find<decltype(curl_easy_cleanup)>("curl_easy_cleanup");
};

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
  return decode_text(text);
}

size_t append_to_document(char* data, size_t size, size_t count, void* document) {
  std::string& text = *static_cast<std::string*>(document);
  text.append(data, size * count);
  return text.size() > kMaxDocumentBytes ? 0 : size * count;
}

int is_fetch_cancelled(void* options, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const std::atomic<bool>* cancelled = static_cast<const FetchOptions*>(options)->cancelled;
  return cancelled != nullptr && cancelled->load() ? 1 : 0;
}

absl::StatusOr<std::string> read_http_url(const std::string& url, const FetchOptions& options) {
  static const CurlLibrary curl;
  ASSIGN_OR_RETURN(tls::Credentials own, tls::load_credentials(options.tls));
  CURL* const request = curl.init == nullptr ? nullptr : curl.init();
  if (request == nullptr) {
    return absl::FailedPreconditionError("libcurl.so.4 cannot be loaded: install libcurl4");
  }
  std::string text;
  char error[CURL_ERROR_SIZE] = "";
  std::string authorization = absl::StrCat("Authorization: ", options.authorization);
  curl_slist headers{authorization.data(), nullptr};
  const absl::Cleanup cleanup = [request] { curl.cleanup(request); };
  curl.set(request, CURLOPT_URL, url.c_str());
  curl.set(request, CURLOPT_NOSIGNAL, 1L);
  curl.set(request, CURLOPT_TIMEOUT_MS, kFetchTimeoutMs);
  curl.set(request, CURLOPT_USERAGENT, "barnabas");
  curl.set(request, CURLOPT_ERRORBUFFER, error);
  curl.set(request, CURLOPT_WRITEFUNCTION, append_to_document);
  curl.set(request, CURLOPT_WRITEDATA, &text);
  curl.set(request, CURLOPT_NOPROGRESS, 0L);
  curl.set(request, CURLOPT_XFERINFOFUNCTION, is_fetch_cancelled);
  curl.set(request, CURLOPT_XFERINFODATA, &options);
  // A proxy from the environment would see a loopback request in the clear.
  if (url.starts_with("http:") && !is_unencrypted_remote_url(url)) {
    curl.set(request, CURLOPT_PROXY, "");
  }
  const auto set_pem = [&](CURLoption option, std::string& pem) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    return pem.empty() || curl.set(request, option, &blob) == CURLE_OK;
  };
  if (!set_pem(CURLOPT_CAINFO_BLOB, own.trust) || !set_pem(CURLOPT_SSLCERT_BLOB, own.chain) ||
      !set_pem(CURLOPT_SSLKEY_BLOB, own.key)) {
    return absl::FailedPreconditionError("a private CA or a key store needs libcurl 7.77 or later");
  }
  if (!own.trust.empty()) {
    curl.set(request, CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    curl.set(request, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (!options.form.empty()) curl.set(request, CURLOPT_POSTFIELDS, options.form.c_str());
  if (!options.authorization.empty()) curl.set(request, CURLOPT_HTTPHEADER, &headers);

  const CURLcode result = curl.perform(request);
  if (text.size() > kMaxDocumentBytes) return document_too_large();
  if (result != CURLE_OK) return absl::UnavailableError(escape_text(error));
  long status = 0;
  curl.info(request, CURLINFO_RESPONSE_CODE, &status);
  if (status != 200) return absl::UnavailableError(absl::StrCat("HTTP status ", status));
  return text;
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
