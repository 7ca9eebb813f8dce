#include "broker/server/registry_port.h"

#include <absl/strings/match.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/registry/decide/errors.h"
#include "broker/registry/service/service.h"
#include "common/net/listening_socket.h"
#include "common/status.h"
#include "security/sasl/authenticator.h"

namespace barnabas::broker {
namespace {

using registry::Error;

http::Response registry_error(Error error, std::string_view message) {
  return registry::error_response(registry::with_error(error, std::string(message)));
}

// A web page can make a browser post a form anywhere, but JSON only after asking, which fails here.
bool is_from_web_form(const http::Request& request) {
  const std::string type = request.header("content-type");
  return request.method == "POST" && request.headers.contains("origin") &&
         !absl::StartsWithIgnoreCase(type, "application/json") &&
         !absl::StartsWithIgnoreCase(type, "application/vnd.");
}

}  // namespace

absl::Status RegistryPort::reserve(std::shared_ptr<tls::Context> tls) {
  tls_ = std::move(tls);
  if (endpoint().port != 0) {
    return annotate(listening_socket(endpoint()).status(), "schema.registry.listener");
  }
  RETURN_IF_ERROR(listen());
  settings_.listener->port = server_->endpoint().port;
  return absl::OkStatus();
}

absl::Status RegistryPort::open(registry::Service& service) {
  if (is_closed_) return absl::OkStatus();
  service_ = &service;
  if (server_ == nullptr) RETURN_IF_ERROR(listen());
  LOG(INFO) << "schema registry at " << (tls_ ? "https://" : "http://") << endpoint();
  return absl::OkStatus();
}

void RegistryPort::close() {
  is_closed_ = true;
  server_.reset();
}

absl::Status RegistryPort::listen() {
  const http::Options options{.max_connections = std::min(kMaxConnections, files_),
                              .max_header_bytes = kMaxHeaderBytes,
                              .read_limit = kTransferLimit,
                              .answer_limit = registry::Service::kRequestLimit * 2,
                              .write_limit = kTransferLimit,
                              .tls = tls_,
                              .max_body_bytes = registry::Limits().body_bytes,
                              .name = "the schema registry",
                              .all_methods = true,
                              .chunked_bodies = true,
                              .max_held_bytes = kMaxHeldBytes,
                              .error_page = [](int status, std::string_view message) {
                                return registry_error(static_cast<Error>(status), message);
                              }};
  auto server = http::Server::start(*settings_.listener, options,
                                    std::bind_front(&RegistryPort::identify, this));
  if (!server.ok()) return annotate(server.status(), "schema.registry.listener");
  server_ = *std::move(server);
  return absl::OkStatus();
}

void RegistryPort::identify(const http::Request& request, http::Respond respond) {
  if (is_from_web_form(request)) {
    return respond(registry_error(Error::kForbidden, "A web page must send JSON"));
  }
  if (!settings_.reads_logins() || request.caller.authorization.empty()) {
    const bool needs_name =
        uses_sasl(settings_.protocol) || settings_.tls.client_auth == ClientAuth::kRequired;
    if (needs_name && request.caller.principal.name == kAnonymousPrincipal) {
      return respond(registry_error(
          Error::kUnauthenticated,
          "Unauthorized: send a user and password (Basic), a token (Bearer) or a certificate"));
    }
    return pass_on(request, std::move(respond));
  }
  http::Request named = request;
  named.caller.tls = true;  // with SASL_PLAINTEXT, the operator has accepted the risk
  const Caller caller = named.caller;
  logins_->identify(caller, kRegistryListener,
                    [this, named = std::move(named),
                     respond = std::move(respond)](absl::StatusOr<Principal> principal) mutable {
                      if (!principal.ok()) {
                        const bool is_transient = absl::IsUnavailable(principal.status());
                        return respond(registry_error(
                            is_transient ? Error::kUnavailable : Error::kUnauthenticated,
                            std::string(principal.status().message())));
                      }
                      named.caller.principal = *std::move(principal);
                      named.caller.authorization.clear();
                      pass_on(named, std::move(respond));
                    });
}

void RegistryPort::pass_on(const http::Request& request, http::Respond respond) {
  registry::Service* const service = service_;
  if (service == nullptr)
    return respond(registry_error(Error::kUnavailable, "This broker is starting"));
  service->handle(request, std::move(respond));
}

}  // namespace barnabas::broker
