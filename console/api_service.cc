#include "console/api_service.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/find_brokers.h"
#include "client/text/json.h"
#include "common/escape.h"
#include "common/topic_names.h"
#include "common/version.h"
#include "console/access/credentials.h"
#include "console/access/registry_link.h"
#include "console/access/site.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"

namespace barnabas::console {
namespace {

using client::ExitCode;
using client::Problem;
using client::Result;

// A page polls, so it shows a partition without a leader and does not wait for one.
constexpr client::Milliseconds kFailoverWait{500};

http::Response json_response(int status, std::string body) {
  return {status, "application/json", std::move(body), {{"Cache-Control", "no-store"}}};
}

int status_of(const Problem& problem) {
  switch (problem.exit) {
    case ExitCode::kUsage:
      return 400;
    case ExitCode::kUnauthorised:
      return 403;
    case ExitCode::kNotFound:
      return 404;
    case ExitCode::kUnreachable:
      return 503;
    case ExitCode::kTimedOut:
      return 504;
    default:
      return 409;
  }
}

http::Response refusal(int status, std::string tried, std::string why, std::string next = "") {
  return error_response(status,
                        {ExitCode::kFailed, std::move(tried), std::move(why), "", std::move(next)});
}

http::Response too_busy() {
  return refusal(503, "run the request", "the console is busy, and changed nothing", "try again");
}

std::string cluster_name(const std::string& given, const client::ConnectionSettings& cluster) {
  if (!given.empty()) return given;
  if (cluster.controllers_name_the_cluster && !cluster.controllers.empty()) {
    return cluster.controllers.front();
  }
  const std::vector<std::string> brokers = client::split_addresses(cluster.bootstrap);
  if (!brokers.empty()) return brokers.front();
  return cluster.controllers.empty() || cluster.controllers_are_guessed
             ? client::kDefaultBootstrap
             : cluster.controllers.front();
}

// Browsers share cookies among the ports of a host, and each port may be another console.
std::string cookie_name(const http::Request& request) {
  const auto host = parse_endpoint(request.header("host"));
  return absl::StrCat("barnabas_session_", host.ok() ? host->port : 0);
}

}  // namespace

http::Response error_response(int status, const Problem& problem) {
  http::Response response = json_response(status, client::to_json(problem));
  // With Basic, the browser would show its own login dialog.
  if (status == 401) response.headers.emplace_back("WWW-Authenticate", "Cookie");
  return response;
}

ApiService::ApiService(const Options& options, client::ConnectionSettings cluster)
    : options_(options),
      cluster_(std::move(cluster)),
      anonymous_(needs_login(cluster_) ? nullptr : std::make_shared<Session>(cluster_)) {
  if (!options_.no_history) {
    sampler_.emplace(kSampleInterval, [this](absl::FunctionRef<bool()> stopping) {
      sample_for_each_user(stopping);
    });
  }
  if (anonymous_ == nullptr || !cluster_.bootstrap.empty()) return;
  // The quorum may be lost before the first page asks for the brokers.
  workers_.post([this] {
    client::AdminClient controllers = client::connect_controllers(cluster_, options_.timeout);
    static_cast<void>(quorum_.find_brokers(controllers, {}));
  });
}

void ApiService::sample_for_each_user(absl::FunctionRef<bool()> stopping) {
  http::Request request;
  request.body = "{}";
  for (const std::shared_ptr<Session>& session :
       anonymous_ != nullptr ? std::vector{anonymous_}
                             : sessions_.one_per_user(kMaxSampledUsers, system_clock().now())) {
    if (stopping()) return;
    call(sample_history, request, *session);  // a failure leaves a gap in the charts
  }
}

void ApiService::handle(const std::string& name, const http::Request& request, Respond respond) {
  const std::shared_ptr<Session> session =
      anonymous_ != nullptr
          ? anonymous_
          : sessions_.find(cookie_of(request, cookie_name(request)), system_clock().now());
  if (name == "session") return respond(describe_session(session.get()));
  if (name == "login" && anonymous_ == nullptr) {
    if (logins_ >= kMaxConcurrentLogins) return respond(too_busy());
    ++logins_;
    // Also counts down if the work is dropped.
    std::shared_ptr<std::atomic<int>> slot(&logins_, [](std::atomic<int>* count) { --*count; });
    return run_on_worker([this, request, slot = std::move(slot)] { return log_in(request); },
                         std::move(respond));
  }
  if (session == nullptr) return respond(refusal(401, "run the request", "you are not logged in"));
  if (name == "logout") {
    sessions_.remove(*session);
    http::Response response = json_response(200, "{}");
    set_cookie(request, "", response);
    return respond(std::move(response));
  }
  const Route* const route = std::ranges::find(kRoutes, std::string_view(name), &Route::name);
  if (route == std::end(kRoutes)) {
    return respond(refusal(404, "run the request", "the API has no such call"));
  }
  run_on_worker(
      [this, route, request, session] { return call(*route->handler, request, *session); },
      std::move(respond));
}

void ApiService::run_on_worker(Work work, Respond respond) {
  if (workers_.waiting() >= kMaxWaitingCalls) return respond(too_busy());
  const Instant latest = system_clock().now() + options_.timeout;
  workers_.post([latest, work = std::move(work), respond = std::move(respond)]() mutable {
    http::Response response = system_clock().now() > latest ? too_busy() : work();
    work = nullptr;
    respond(std::move(response));
  });
}

http::Response ApiService::describe_session(const Session* session) const {
  Json object{{"version", kVersion},
              {"cluster", cluster_name(options_.name, cluster_)},
              {"read_only", options_.read_only},
              {"internal_topics", kInternalTopics},
              {"needs_login", anonymous_ == nullptr},
              {"user", session == nullptr ? "" : session->user()}};
  return json_response(200, client::json_text(object));
}

Result<void> ApiService::identify_cluster(client::ConnectionSettings login) const {
  if (!login.controllers_name_the_cluster || !login.cluster->id().empty()) return {};
  // A session whose requests the brokers relay has no controllers.
  login.controllers = options_.addresses.controllers;
  login.controllers_are_guessed = false;
  client::AdminClient controllers = client::connect_controllers(login, options_.timeout);
  auto identified = client::identify_cluster(*login.cluster, controllers, options_.timeout,
                                             options_.registry.may_be_another_clusters);
  if (login.brokers_need_no_controller) return {};
  return identified;
}

Result<void> ApiService::check_quorum(const Session& session, client::AdminClient& controllers) {
  const client::Milliseconds limit = options_.timeout / 2;  // leaves time for the brokers
  Result<void> recent = quorum_.recent_probe();
  if (recent.has_value()) return quorum_.probe(controllers, limit);
  if (!probing_.exchange(true)) {
    workers_.post([this, limit, settings = quorum_.with_known_brokers(session.settings())] {
      client::AdminClient own = client::connect_controllers(settings, limit);
      static_cast<void>(quorum_.probe(own, limit));  // the watch remembers the result
      probing_ = false;
    });
  }
  return recent;
}

client::WireCluster ApiService::connect_brokers(const Session& session,
                                                client::AdminClient& controllers,
                                                std::function<Result<void>()> check) {
  auto bootstrap = [this, &controllers, check = std::move(check)] {
    auto found = quorum_.find_brokers(controllers, check());
    // After pin_route(), the session's client no longer tries the default broker by itself.
    if (!found && found.error().exit == ExitCode::kUnauthorised &&
        cluster_.controllers_are_guessed && !is_rejected_login(found.error())) {
      found = std::string(client::kDefaultBootstrap);
    }
    return found;
  };
  return client::WireCluster(quorum_.with_known_brokers(session.settings()),
                             {.timeout = options_.timeout, .failover = kFailoverWait},
                             std::move(bootstrap));
}

Result<void> ApiService::authenticate(Session& session, client::AdminClient& controllers,
                                      const Result<void>& quorum) {
  client::WireCluster brokers = connect_brokers(session, controllers, [&] { return quorum; });
  const bool by_brokers = !quorum && uses_sasl(cluster_.protocol);
  TRY(by_brokers ? brokers.pool().refresh({}, "log in") : check_login(controllers, brokers));
  session.provisional = by_brokers;
  return {};
}

void ApiService::set_cookie(const http::Request& request, const std::string& token,
                            http::Response& response) const {
  const bool secure = request.caller.tls || request.header("origin").starts_with("https:");
  response.headers.emplace_back(
      "Set-Cookie", absl::StrCat(cookie_name(request), "=", token, "; HttpOnly; SameSite=Strict",
                                 secure ? "; Secure" : "", token.empty() ? "; Max-Age=0" : ""));
}

http::Response ApiService::log_in(const http::Request& request) {
  auto params = Params::parse(request.body);
  if (!params) return error_response(400, params.error());
  client::ConnectionSettings settings = cluster_;
  settings.sasl.username = params.value().text("user", sasl::kMaxUserNameBytes);
  settings.sasl.password = params.value().text("password", sasl::kMaxPasswordBytes);
  if (!sasl::check_user_name(settings.sasl.username).ok() || settings.sasl.password.empty()) {
    params.value().reject("a login needs a user name and a password");
  }
  if (!params->result().has_value()) return error_response(400, params->result().error());

  const std::string& address = request.caller.peer.host;
  const Instant now = system_clock().now();
  if (!throttle_.allows(settings.sasl.username, address, now)) {
    return refusal(429, "log in", "too many logins have failed", "try again in a minute");
  }
  auto login = identify_cluster(settings);
  if (login) pin_route(settings, options_.timeout);
  const auto session = std::make_shared<Session>(std::move(settings));
  const Session::Lease lease = session->take_controllers(
      quorum_.with_known_brokers(session->settings()), options_.timeout, now);
  if (login) {
    login = authenticate(*session, *lease.client, check_quorum(*session, *lease.client));
  }
  LOG(INFO) << "login of " << escape_text(session->user()) << " from " << address
            << (login.has_value() ? "" : " failed: " + escape_text(login.error().came_back));
  if (!login) {
    const Problem& problem = login.error();
    if (!is_rejected_login(problem)) return error_response(status_of(problem), problem);
    throttle_.add_failure(session->user(), address, now);
    return refusal(401, "log in", "the user name or the password is wrong");
  }
  const std::string token = sessions_.add(session, now);
  if (token.empty()) {
    return refusal(503, "log in", absl::StrCat("the console has ", kMaxSessions, " sessions"),
                   "try again when other users have logged out");
  }
  http::Response response = describe_session(session.get());
  set_cookie(request, token, response);
  return response;
}

http::Response ApiService::call(Handler& handler, const http::Request& request, Session& session) {
  auto params = Params::parse(request.body);
  if (!params) return error_response(400, params.error());
  const client::ConnectionSettings settings = quorum_.with_known_brokers(session.settings());
  if (const auto identified = identify_cluster(settings); !identified) {
    return error_response(status_of(identified.error()), identified.error());
  }
  Session::Lease lease = session.take_controllers(settings, options_.timeout, system_clock().now());
  const auto check = [&] { return check_quorum(session, *lease.client); };
  std::optional<client::AdminClient> disconnected;
  if (session.provisional) {
    if (const auto quorum = check(); !quorum) {
      disconnected.emplace(disconnected_controllers(quorum.error()));
    } else if (const auto login = authenticate(session, *lease.client, quorum); !login) {
      sessions_.remove(session);
      return error_response(401, login.error());
    }
  }
  client::AdminClient& controllers = disconnected ? *disconnected : *lease.client;
  // New connections for each call: the metadata is current, and so is the check of the password.
  client::WireCluster brokers = connect_brokers(session, controllers, check);
  const int64_t now_ms = system_clock().wall().time_since_epoch().count();
  Call call{params.value(),   controllers, brokers,           settings,
            options_.timeout, now_ms,      options_.read_only};
  call.check_quorum = check;
  call.history = &history_;
  std::shared_ptr<RegistryLink> registry;
  call.registry = [&]() -> RegistryLink& {
    if (registry != nullptr) return *registry;
    registry = session.take_registry();
    if (registry == nullptr || registry->has_expired(system_clock().now())) {
      // Its own time limit: a broker that hangs must not use up that of the call.
      client::WireCluster asked = connect_brokers(session, controllers, check);
      registry = std::make_shared<RegistryLink>(
          client::connect_registry(options_.registry, settings, asked.pool(),
                                   {.timeout = options_.timeout, .retries = false}),
          system_clock().now());
    }
    return *registry;
  };
  client::Result<std::string> result = handler(call);
  if (registry != nullptr) session.keep_registry(std::move(registry));
  quorum_.remember_brokers(brokers.pool().nodes());
  LOG_IF(INFO, !call.change.empty())
      << (session.user().empty() ? "a user" : escape_text(session.user())) << " from "
      << request.caller.peer.host << (result.has_value() ? " did: " : " failed to: ")
      << escape_text(call.change);
  if (!result) {
    if (anonymous_ != nullptr || !is_rejected_login(result.error())) {
      return error_response(status_of(result.error()), result.error());
    }
    sessions_.remove(session);
    return error_response(401, result.error());
  }
  session.keep_controllers(std::move(lease));
  if (result.value().size() > kMaxResponseBytes) {
    return refusal(409, "show the result",
                   absl::StrCat("the request ran, but its result is larger than ",
                                kMaxResponseBytes, " bytes"),
                   "use the barnabas command");
  }
  return json_response(200, std::move(result.value()));
}

}  // namespace barnabas::console
