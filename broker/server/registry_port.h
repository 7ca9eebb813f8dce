// The schema registry's HTTP listener. It has a thread of its own, and verifies who is calling.
//
// It refuses connections unless the broker serves: some clients try their next URL only then.

#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <memory>

#include "broker/config/registry_settings.h"
#include "common/http/server.h"

namespace barnabas::registry {
class Service;
}

namespace barnabas::sasl {
class Authenticator;
}

namespace barnabas::broker {

class RegistryPort {
 public:
  static constexpr size_t kMaxConnections = 1024;
  static constexpr size_t kMaxHeldBytes = size_t{64} << 20;  // of requests and responses in transit
  static constexpr size_t kMaxHeaderBytes = size_t{32} << 10;  // a token can be long
  static constexpr Duration kTransferLimit = std::chrono::seconds(30);

  // `logins` is needed unless the protocol is PLAINTEXT. Its threads must stop before this object
  // is destroyed. Its connections take at most `files` descriptors.
  RegistryPort(RegistrySettings settings, sasl::Authenticator* logins, size_t files)
      : settings_(std::move(settings)), logins_(logins), files_(files) {}

  // Reports a port that is in use. Only a port that the kernel chose stays open, and responds 503.
  absl::Status reserve(std::shared_ptr<tls::Context> tls);
  const Endpoint& endpoint() const { return *settings_.listener; }

  // Both on one thread. `service` must outlive this object.
  absl::Status open(registry::Service& service);
  void close();

 private:
  absl::Status listen();
  void identify(const http::Request& request, http::Respond respond);
  void pass_on(const http::Request& request, http::Respond respond);

  RegistrySettings settings_;
  std::shared_ptr<tls::Context> tls_;
  bool is_closed_ = false;
  sasl::Authenticator* const logins_;
  const size_t files_;
  std::atomic<registry::Service*> service_{nullptr};
  std::unique_ptr<http::Server> server_;  // last, so that it stops first
};

}  // namespace barnabas::broker
