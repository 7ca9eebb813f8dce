#include "console/console.h"

#include <absl/strings/str_cat.h>

#include "common/http/router.h"
#include "common/tls/context_set.h"
#include "console/access/credentials.h"
#include "console/access/site.h"
#include "console/api_service.h"
#include "console/static_files.h"

namespace barnabas::console {
namespace {

constexpr size_t kMaxConnections = 128;       // a browser opens up to six
constexpr size_t kMaxHeaderBytes = 32 << 10;  // with the cookies of other programs on the host
// A call may wait for a worker, and then makes several requests to the cluster.
constexpr int kTimeoutsPerCall = 6;

client::Problem start_problem(client::ExitCode exit, std::string came_back, std::string cause,
                              std::string next) {
  return {exit, "start the console", std::move(came_back), std::move(cause), std::move(next)};
}

client::Result<void> check_exposure(const Options& options, bool needs_login) {
  if (is_loopback_name(options.listen.host) || options.allow_insecure) return {};
  const std::string exposed = to_string(options.listen) + " is not a loopback address, and ";
  if (options.keystore.empty()) {
    return start_problem(client::ExitCode::kUsage, exposed + "the console has no certificate",
                         "passwords and records would cross the network unencrypted",
                         "--tls-cert FILE, or --allow-insecure on a network that you trust");
  }
  if (needs_login) return {};
  return start_problem(client::ExitCode::kUsage, exposed + "the cluster has no login",
                       "everyone who reaches the console could use the cluster",
                       "connect with SASL_SSL, or --allow-insecure on a network that you trust");
}

http::Response secured(http::Response response) {
  add_security_headers(response);
  return response;
}

http::Response routing_error(const http::Request& request, int status) {
  http::Response response{.status = 405, .body = "The API takes POST, and the pages take GET.\n"};
  if (status == 404) {
    const bool is_api = request.path.starts_with("/api/");
    if (is_api == request.is_post) {
      return secured({.status = 404, .body = "The console has no such page.\n"});
    }
    response.headers.emplace_back("Allow", is_api ? "POST" : "GET, HEAD");
  }
  return secured(std::move(response));
}

class HttpConsole final : public Console {
 public:
  HttpConsole(Options options, client::ConnectionSettings cluster)
      : options_(std::move(options)),
        site_{options_.hosts, !options_.keystore.empty()},
        needs_login_(console::needs_login(cluster)),
        api_(options_, std::move(cluster)) {
    site_.hosts.push_back(options_.listen.host);
    router_.add("POST", "/api/{name...}",
                [this](const http::Request& request, const http::PathParams& params,
                       http::Respond respond) {
                  call_api(params.at("name"), request, std::move(respond));
                });
    for (const Asset& asset : assets()) {
      const auto serve = [this, &asset](const http::Request& request, const http::PathParams&,
                                        http::Respond respond) {
        respond(secured(serve_static_file(asset, request, options_.assets_directory)));
      };
      router_.add("GET", asset.path, serve);
      if (asset.path == "/index.html") router_.add("GET", "/", serve);
    }
  }

  client::Result<void> listen() {
    http::Options limits{.max_connections = kMaxConnections,
                         .max_header_bytes = kMaxHeaderBytes,
                         .answer_limit = options_.timeout * kTimeoutsPerCall,
                         .max_body_bytes = kMaxRequestBytes,
                         .name = "the console",
                         .chunked_bodies = true};
    if (site_.tls) {
      auto context = certificates_.add({.keystore = options_.keystore}, {.name = "console"});
      if (!context.ok()) {
        return start_problem(client::ExitCode::kUsage, std::string(context.status().message()),
                             "the certificate or its key is missing or damaged",
                             "--tls-cert CHAIN.pem --tls-key KEY.pem");
      }
      limits.tls = *std::move(context);
      certificates_.start_reloading();
    }
    auto server = http::Server::start(options_.listen, limits,
                                      [this](const http::Request& request, http::Respond respond) {
                                        route(request, std::move(respond));
                                      });
    if (!server.ok()) {
      return start_problem(absl::IsAlreadyExists(server.status()) ? client::ExitCode::kExists
                                                                  : client::ExitCode::kFailed,
                           std::string(server.status().message()),
                           "the port is taken, or the address is not one of this machine",
                           "barnabas console --listen 127.0.0.1:PORT");
    }
    server_ = *std::move(server);
    return {};
  }

  std::string url() const override {
    Endpoint at = server_->endpoint();
    if (at.host == "127.0.0.1" || at.host == "0.0.0.0" || at.host == "::") at.host = "localhost";
    return absl::StrCat(site_.tls ? "https://" : "http://", to_string(at), "/");
  }
  bool needs_login() const override { return needs_login_; }

 private:
  void route(const http::Request& request, http::Respond respond) {
    if (accepts_host(site_, request)) return router_.dispatch(request, std::move(respond));
    respond(secured(
        {.status = 403,
         .body = "The console does not know this host name. Start it with --allow-host NAME.\n"}));
  }

  void call_api(const std::string& name, const http::Request& request, http::Respond raw_respond) {
    auto respond = [raw = std::move(raw_respond)](http::Response response) mutable {
      raw(secured(std::move(response)));
    };
    if (!accepts_origin(site_, request)) {
      return respond(error_response(
          403, bad_request("the request comes from another site, or a proxy changed its Host")));
    }
    if (!has_json_body(request)) {
      return respond(error_response(415, bad_request("Content-Type must be application/json")));
    }
    api_.handle(name, request, std::move(respond));
  }

  const Options options_;
  Site site_;
  const bool needs_login_;
  tls::ContextSet certificates_;
  ApiService api_;
  http::Router router_{routing_error};
  std::unique_ptr<http::Server> server_;  // last, so that it stops first
};

}  // namespace

client::Result<std::unique_ptr<Console>> Console::start(Options options) {
  TRY_ASSIGN(auto cluster,
             without_credentials(options.addresses, std::exchange(options.properties, {})));
  TRY(check_exposure(options, console::needs_login(cluster)));
  options.registry.prefers_cluster_login = console::needs_login(cluster);
  cluster.client_id = "barnabas-console";
  auto started = std::make_unique<HttpConsole>(std::move(options), std::move(cluster));
  TRY(started->listen());
  return std::unique_ptr<Console>(std::move(started));
}

}  // namespace barnabas::console
