// A blocking HTTP client. It follows no redirect, and repeats a request only if a kept connection
// turns out to be closed.
//
// URLs come from a node's settings or environment, never from a client's request.

#pragma once

#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/clock.h"
#include "common/tls_settings.h"
#include "security/web/url.h"

namespace barnabas::web {

inline constexpr size_t kMaxResponseHeaderBytes = size_t{64} << 10;
inline constexpr int kMinBytesPerSecond = 1024;  // a slower transfer has stalled

using Headers = std::map<std::string, std::string>;  // by name in lower case

struct Request {
  std::string method = "GET";
  Url url = {};
  Headers headers = {};
  uint64_t body_size = 0;
  // Fills all of `into` with the body's bytes from `at`. A range may be read more than once.
  std::function<absl::Status(uint64_t at, absl::Span<char> into)> read_body = nullptr;
  size_t max_response_bytes = size_t{1} << 20;
  Duration time_limit = Duration::zero();  // for the whole exchange; 0: only the stall limit
  bool may_stall = false;  // the server works in silence, so only time_limit applies
  bool direct = false;     // ignores the environment's proxy, as loopback does

  void set_body(std::string bytes);
};

struct Response {
  int status = 0;
  Headers headers = {};
  std::string body = {};

  std::string header(const std::string& name) const;  // empty if it is absent
};

// Thread-safe.
class Client {
 public:
  virtual ~Client() = default;
  // A response with any HTTP status is a success. Errors never quote a header's value or a body:
  //   kUnavailable        no whole response; the server may have carried out the request
  //   kOutOfRange         the response is above a limit
  //   kAborted            read_body failed
  //   kCancelled          ClientOptions::cancelled was set
  //   kInvalidArgument    a header has a control character
  virtual absl::StatusOr<Response> send(const Request& request) = 0;
};

struct ClientOptions {
  TlsSettings tls = {};          // only its stores count; without a trust store, the system's CAs
  bool also_system_cas = false;  // beside a trust store, those in the system's directory
  // For a connection, and for any period below kMinBytesPerSecond.
  std::chrono::seconds stall_limit{15};
  // Ends requests within about a second. Like the limits, it waits for a name lookup to return.
  const std::atomic<bool>* cancelled = nullptr;
};

// Keeps connections open between requests. Fails if libcurl or the stores cannot be loaded.
absl::StatusOr<std::unique_ptr<Client>> make_curl_client(const ClientOptions& options);

}  // namespace barnabas::web
