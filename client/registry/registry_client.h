// Sends JSON requests to a schema registry, and fails over among its servers.
//
//   a status below 500     -> done
//   no response, or 5xx    -> the next server
//   a round with a 5xx     -> another round, if the options ask for it, until the timeout
//
// Not thread-safe.

#pragma once

#include <absl/status/statusor.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "client/connection/problem.h"
#include "client/text/json.h"
#include "security/web/client.h"

namespace barnabas::client {

// A schema breaks its subject's compatibility level. Only the schema commands exit with it.
inline constexpr ExitCode kIncompatibleSchema{10};
inline constexpr size_t kMaxRegistryResponseBytes = 32 << 20;

struct RegistryServer {
  web::Url url;
  bool gets_login = false;
  bool gets_cluster_login = false;  // that login is the one for the brokers
};

// The value of the `authorization` header. It is called again after a 401, for a newer token.
using RegistryLogin = std::function<absl::StatusOr<std::string>()>;

struct RegistryTiming {
  Duration timeout = std::chrono::seconds(10);  // of one call, with its retries
  bool retries = true;
  std::function<Instant()> now = [] { return system_clock().now(); };
  std::function<void(Duration)> wait = [](Duration time) { std::this_thread::sleep_for(time); };
};

class RegistryClient {
 public:
  // `servers` is not empty.
  RegistryClient(std::shared_ptr<web::Client> http, std::vector<RegistryServer> servers,
                 RegistryLogin login, RegistryTiming timing);

  // `path` is encoded, and may have a query. A problem's `registry_code` is the registry's error
  // code, such as 40401, or else the HTTP status, or 0 without a response.
  Result<Json> call(const char* method, const std::string& path, const std::string& tried,
                    const Json& body = nullptr);

  std::string url() const { return servers_[current_].url.text(); }
  Instant now() const { return timing_.now(); }
  bool uses_cluster_login() const {
    return std::ranges::all_of(servers_, &RegistryServer::gets_cluster_login);
  }

 private:
  absl::StatusOr<web::Response> send(web::Request request);

  std::shared_ptr<web::Client> http_;
  std::vector<RegistryServer> servers_;
  RegistryLogin login_;
  RegistryTiming timing_;
  size_t current_ = 0;
  std::string authorization_;
};

// Limits the nesting. An error has the line and the column.
absl::StatusOr<Json> parse_document(const std::string& text);

}  // namespace barnabas::client
