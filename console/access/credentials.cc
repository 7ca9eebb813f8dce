#include "console/access/credentials.h"

#include <algorithm>

#include "client/acls/cluster_acls.h"
#include "client/admin_grpc.h"
#include "client/connection/security_settings.h"
#include "client/connection/tls_client.h"
#include "kafka/errors.h"
#include "security/sasl/client_config.h"
#include "security/sasl/mechanism.h"

namespace barnabas::console {
namespace {

using client::ExitCode;
using client::Problem;
using client::Result;

Problem unusable_settings(std::string came_back, std::string cause, std::string next) {
  return {ExitCode::kUsage, "start the console", std::move(came_back), std::move(cause),
          std::move(next)};
}

bool is_cluster_denial(const Problem& problem) {
  return problem.error_code == kafka::ErrorCode::kClusterAuthorizationFailed;
}

// choose_relay() always returns a relay for a bootstrap list without controllers.
void use_only_relay(client::ConnectionSettings& settings) {
  if (settings.bootstrap.empty()) settings.bootstrap = client::kDefaultBootstrap;
  settings.controllers.clear();
  settings.controllers_are_guessed = true;
}

}  // namespace

client::Result<client::ConnectionSettings> without_credentials(
    client::ConnectionSettings addresses,
    std::vector<std::pair<std::string, std::string>> properties) {
  std::string mechanism = "SCRAM-SHA-512";
  for (const auto& [key, value] : properties) {
    if (key == "sasl.mechanism" || key == "sasl.mechanisms") mechanism = value;
  }
  std::erase_if(properties,
                [](const auto& property) { return sasl::is_client_key(property.first); });
  // The parser insists on credentials. These are removed below.
  properties.emplace_back("sasl.username", "-");
  properties.emplace_back("sasl.password", "-");
  properties.emplace_back("sasl.oauthbearer.token.endpoint.url", "file:///dev/null");
  properties.emplace_back("sasl.mechanism", mechanism);
  client::ConnectionSettings settings = std::move(addresses);
  if (const absl::Status status = client::take_security_settings(properties, settings);
      !status.ok()) {
    return unusable_settings(std::string(status.message()),
                             "--command-config, BARNABAS_CONFIG, a profile or -X has a wrong value",
                             "correct the setting");
  }
  const bool had_certificate = !settings.tls.keystore.empty();
  const bool encrypted = uses_tls(settings.protocol) || settings.controllers_use_tls();
  settings.sasl = {.mechanism = settings.sasl.mechanism};
  settings.tls.keystore = {};
  if (settings.sasl.mechanism == sasl::Mechanism::kOAuthBearer ||
      settings.sasl.mechanism == sasl::Mechanism::kGssapi) {
    return unusable_settings(
        std::string("sasl.mechanism is ") + sasl::name_of(*settings.sasl.mechanism),
        "users log in to the console with a password",
        "-X sasl.mechanism=SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN");
  }
  if (had_certificate && encrypted && !needs_login(settings)) {
    return unusable_settings(
        "the client settings log in with a certificate only",
        "every user of the console would have the permissions of that certificate",
        "use a SASL_SSL listener and security.protocol=SASL_SSL, so that users log in themselves");
  }
  if (needs_login(settings) && !uses_sasl(settings.protocol)) {
    // These brokers would relay requests without checking the password.
    settings.controllers_are_guessed = false;
  }
  if (needs_login(settings) && !settings.controllers_use_tls()) {
    const bool knows_brokers = settings.controllers_are_guessed || !settings.bootstrap.empty();
    if (!uses_sasl(settings.protocol) || !knows_brokers) {
      return unusable_settings(
          "the brokers need a login, but the controllers do not use TLS",
          "controllers identify users only over TLS, so they could not apply each user's ACLs",
          "--bootstrap BROKER:PORT of a SASL listener, so that the brokers relay admin requests");
    }
    use_only_relay(settings);
  }
  if (const auto context = client::tls_context(settings.tls); encrypted && !context.ok()) {
    return client::rule_out_tls_error(context.status(), "start the console").error_or(Problem{});
  }
  return settings;
}

void pin_route(client::ConnectionSettings& settings, client::Milliseconds timeout) {
  if (client::connect_controllers(settings, timeout).relay() != nullptr) {
    use_only_relay(settings);
  } else {
    settings.controllers_are_guessed = false;
  }
}

Result<void> check_login(client::AdminClient& controllers, client::ClusterPort& brokers) {
  const auto stored = client::read_acls(controllers, {.resource = acl::Resource::kCluster});
  if (!stored) {
    // Only an authenticated user gets as far as the authorizer.
    if (is_cluster_denial(stored.error())) return {};
    Problem problem = stored.error();
    problem.tried = "log in";
    return problem;
  }
  if (stored.value().controller.enabled || controllers.relay() != nullptr) return {};
  const auto access = client::read_broker_access(controllers, brokers);
  if (!access && !is_cluster_denial(access.error())) return access.error();
  if (access.has_value() && access.value().empty()) {
    return Problem{ExitCode::kPrecondition, "log in", "no broker is running",
                   "the console cannot tell whether the brokers enforce ACLs", "barnabas status"};
  }
  const auto enforces = [](const auto& broker) { return broker.second.authorizer.enabled; };
  if (access.has_value() && std::ranges::none_of(access.value(), enforces)) return {};
  return Problem{ExitCode::kPrecondition, "log in",
                 "the brokers enforce ACLs, but the controllers do not",
                 "every user could change anything through the console",
                 "set authorizer.class.name and super.users on the controllers"};
}

bool is_rejected_login(const Problem& problem) {
  // A broker's rejection has no error_code.
  const std::string code = client::code_text(kafka::ErrorCode::kSaslAuthenticationFailed);
  if (problem.came_back.starts_with(code)) return problem.exit == ExitCode::kUnauthorised;
  // `exit` is that of the last broker in the bootstrap list, which may be down.
  return problem.came_back.find("the login at ") != std::string::npos &&
         problem.came_back.find(code) != std::string::npos;
}

}  // namespace barnabas::console
