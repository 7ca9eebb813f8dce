// Reads a small document from a file:, http: or https: URL. Blocks. Follows no redirect.
//
// URLs come from a node's or a client's own settings file, never from a request or a token.

#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <string>
#include <string_view>

#include "common/tls_settings.h"

namespace barnabas::sasl {

struct FetchOptions {
  TlsSettings tls = {};            // only its stores count; without a trust store, the system's CAs
  std::string form = {};           // if not empty, the body of a POST
  std::string authorization = {};  // the header's value
  const std::atomic<bool>* cancelled = nullptr;
};

// Errors do not quote the URL, which may hold a password.
absl::Status check_url(std::string_view url);
inline bool is_file_url(std::string_view url) { return url.starts_with("file:"); }
// Whether the URL is http: to another machine.
bool is_unencrypted_remote_url(std::string_view url);

absl::StatusOr<std::string> fetch_url(const std::string& url, const FetchOptions& options);

}  // namespace barnabas::sasl
