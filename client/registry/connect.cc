#include "client/registry/connect.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "common/status.h"
#include "kafka/extensions/registry_address.h"
#include "kafka/messages/describe_cluster.h"
#include "security/sasl/client_config.h"

namespace barnabas::client {
namespace {

constexpr char kFindRegistry[] = "find the schema registry";
constexpr size_t kFailoverServers = 3;
constexpr std::chrono::milliseconds kDiscoveryTimePerBroker{2000};

absl::StatusOr<std::optional<web::Url>> announced_url(const ConnectionSettings& cluster,
                                                      const Node& node, Deadline deadline) {
  ASSIGN_OR_RETURN(const Endpoint endpoint, parse_endpoint(node.endpoint));
  ASSIGN_OR_RETURN(const auto link, Connection::open(cluster, endpoint, deadline));
  if (!has_version(*link, kafka::DescribeClusterRequest::kApiKey, 0)) return std::nullopt;
  kafka::DescribeClusterRequest request;
  request.unknown_tags.add({kafka::kRegistryAddressTag, ""});
  ASSIGN_OR_RETURN(const auto response,
                   link->call<kafka::DescribeClusterResponse>(request, deadline));
  const auto address = kafka::registry_address(response.body.unknown_tags);
  if (address.value_or("").empty()) return std::nullopt;
  ASSIGN_OR_RETURN(web::Url url, web::parse_url(*address));
  return url;
}

bool are_announced(const std::vector<web::Url>& urls, const DiscoverRegistries& discover) {
  const auto announced = discover(SIZE_MAX);
  return announced.has_value() && std::ranges::all_of(urls, [&](const web::Url& url) {
           return std::ranges::any_of(announced.value(), [&](const web::Url& own) {
             return own.secure == url.secure &&
                    absl::EqualsIgnoreCase(own.authority, url.authority);
           });
         });
}

}  // namespace

Problem no_registry() {
  return {ExitCode::kPrecondition, kFindRegistry, "no running broker serves a schema registry",
          "it is off by default",
          "set schema.registry.listener=HOST:PORT on a broker, or name another registry with "
          "--registry URL"};
}

bool is_no_registry(const Problem& problem) { return problem.came_back == no_registry().came_back; }

Result<std::vector<web::Url>> discover_registries(BrokerPool& pool,
                                                  const ConnectionSettings& cluster,
                                                  size_t enough) {
  TRY(pool.refresh({}, kFindRegistry));
  const std::vector<Node> nodes = pool.nodes();
  std::vector<web::Url> urls;
  absl::Status failure;
  for (size_t i = 0; i < nodes.size() && urls.size() < enough; ++i) {
    const Deadline soon = std::chrono::steady_clock::now() + kDiscoveryTimePerBroker;
    const bool is_last_chance = urls.empty() && i + 1 == nodes.size();
    const auto url = announced_url(
        cluster, nodes[i], is_last_chance ? pool.deadline() : std::min(soon, pool.deadline()));
    failure.Update(url.status());
    if (url.ok() && url->has_value()) urls.push_back(**url);
  }
  if (urls.empty() && !failure.ok()) return pool.broken(failure, kFindRegistry);
  return urls;
}

Result<RegistryRoute> route_to_registry(const RegistrySettings& settings,
                                        const ConnectionSettings& cluster,
                                        const DiscoverRegistries& discover) {
  std::vector<web::Url> urls = settings.urls;
  bool is_own = urls.empty();
  if (is_own) {
    TRY_ASSIGN(auto found, discover(kFailoverServers));
    if (found.empty()) return no_registry();
    urls = std::move(found);
  } else if (cluster.protocol != SecurityProtocol::kPlaintext || !cluster.tls.truststore.empty()) {
    is_own = are_announced(urls, discover);
  }
  const bool has_own_credentials = !(is_own && settings.prefers_cluster_login);
  const bool has_login = has_own_credentials && !settings.authorization.empty();
  const bool inherits_login = is_own && !has_login && uses_sasl(cluster.protocol);
  const bool is_login_in_clear =
      !uses_tls(cluster.protocol) && cluster.sasl.mechanism == sasl::Mechanism::kPlain;

  RegistryRoute route;
  if (is_own) route.tls = cluster.tls;
  if (settings.tls.has_value()) {
    if (!settings.tls->truststore.empty()) route.tls.truststore = settings.tls->truststore;
    if (has_own_credentials && !settings.tls->keystore.empty()) {
      route.tls.keystore = settings.tls->keystore;
    }
  }
  if (has_login) route.login = [header = settings.authorization] { return header; };
  if (inherits_login) {
    route.login = [login = cluster.sasl]() -> absl::StatusOr<std::string> {
      if (sasl::has_header(login)) return sasl::authorization_header(login);
      return absl::FailedPreconditionError(
          "the registry accepts neither Kerberos nor delegation tokens: set "
          "basic.auth.user.info=USER:PASSWORD");
    };
  }
  for (const web::Url& url : urls) {
    const bool gets_cluster_login = inherits_login && (url.secure || is_login_in_clear);
    route.servers.push_back({url, has_login || gets_cluster_login, gets_cluster_login});
  }
  return route;
}

Result<RegistryClient> connect_registry(const RegistrySettings& settings,
                                        const ConnectionSettings& cluster, BrokerPool& pool,
                                        RegistryTiming timing) {
  // A registry does not name its cluster. If the brokers of a profile or the environment belong to
  // another cluster than the typed controllers, its registry probably does too.
  if (settings.may_be_another_clusters) {
    if (auto result = pool.refresh({}, "check the registry of a profile or the environment");
        !result) {
      result.error().next = kNameBrokersAndRegistry;
      return std::move(result).error();
    }
  }
  TRY_ASSIGN(auto route, route_to_registry(settings, cluster, [&](size_t enough) {
               return discover_registries(pool, cluster, enough);
             }));
  auto http = web::make_curl_client({.tls = route.tls});
  if (!http.ok()) {
    return Problem{ExitCode::kFailed, "start the schema registry's client",
                   std::string(http.status().message()),
                   "libcurl is not installed, or a TLS store cannot be read",
                   "install libcurl4, or correct the ssl.* settings"};
  }
  return RegistryClient(*std::move(http), std::move(route.servers), std::move(route.login),
                        std::move(timing));
}

}  // namespace barnabas::client
