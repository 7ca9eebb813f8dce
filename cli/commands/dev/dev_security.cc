#include "cli/commands/dev/dev_security.h"

#include <absl/strings/str_cat.h>

#include <filesystem>

#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/connection/connection.h"
#include "client/connection/security_settings.h"
#include "client/user_changes.h"
#include "common/status.h"
#include "common/tls/authority.h"
#include "kafka/errors.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "security/sasl/jaas.h"

namespace barnabas::cli {
namespace {

constexpr char kDevAdmin[] = "admin";
constexpr Milliseconds kAdmitLimit{20'000};

std::string dev_tls_file(const DevPlan& plan, const std::string& name) {
  return absl::StrCat(plan.directory, "/tls/", name, ".pem");
}

std::string dev_client_file(const DevPlan& plan, const char* name) {
  return absl::StrCat(plan.directory, "/clients/", name);
}

// Empty if no earlier run wrote one.
std::string earlier_password(const DevPlan& plan) {
  const auto file = Properties::read_file(dev_client_file(plan, "barnabas.properties"));
  const Properties::Entry* entry = file.ok() ? file->find("sasl.password") : nullptr;
  return entry == nullptr ? "" : entry->value;
}

absl::Status write_client_files(const DevPlan& plan, const std::string& password) {
  using client::properties_line;
  std::error_code error;
  std::filesystem::create_directories(dev_client_file(plan, ""), error);
  const std::string ca = dev_tls_file(plan, "ca");
  const std::string common =
      absl::StrCat("bootstrap.servers=", plan.bootstrap(),
                   "\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n");
  const std::string login =
      absl::StrCat("sasl.username=", kDevAdmin, "\nsasl.password=", password, "\n");
  const std::string jaas = sasl::format_jaas(
      {sasl::LoginModule::kScram, {{"username", kDevAdmin}, {"password", password}}});
  const std::string trust = properties_line("ssl.truststore.location", ca);
  const std::pair<const char*, std::string> files[] = {
      {"client.properties",
       absl::StrCat(common, "sasl.jaas.config=", jaas, "\nssl.truststore.type=PEM\n", trust)},
      {"kcat.conf", absl::StrCat(common, login, "ssl.ca.location=", ca, "\n")},
      {"barnabas.properties", absl::StrCat("bootstrap.controllers=", plan.controllers_list(), "\n",
                                           common, login, trust)}};
  for (const auto& [name, text] : files) {
    RETURN_IF_ERROR(tls::replace_file(dev_client_file(plan, name), text, 0600));
  }
  return absl::OkStatus();
}

// A node's certificate needs no login and passes every ACL.
client::ConnectionSettings node_connection(const DevPlan& plan) {
  client::ConnectionSettings settings;
  settings.controllers = client::split_addresses(plan.controllers_list());
  settings.protocol = SecurityProtocol::kSsl;
  settings.tls.keystore.location = dev_tls_file(plan, "broker-1");
  settings.tls.truststore.location = dev_tls_file(plan, "ca");
  return settings;
}

absl::Status wait_for_admin(const client::ConnectionSettings& settings, const Endpoint& broker) {
  const client::Deadline deadline = std::chrono::steady_clock::now() + kAdmitLimit;
  ASSIGN_OR_RETURN(const auto connection, client::Connection::open(settings, broker, deadline));
  kafka::DescribeUserScramCredentialsRequest request;
  request.users.emplace().emplace_back().name = kDevAdmin;
  while (std::chrono::steady_clock::now() < deadline) {
    ASSIGN_OR_RETURN(
        const auto answer,
        connection->call<kafka::DescribeUserScramCredentialsResponse>(request, deadline));
    if (!answer.body.results.empty() && error_of(answer.body.results[0]) == ErrorCode::kNone)
      return absl::OkStatus();
    client::real_patience().wait(Milliseconds(2));
  }
  return absl::DeadlineExceededError(to_string(broker) + " has not learned of the user");
}

}  // namespace

absl::Status create_dev_certificates(const DevPlan& plan) {
  tls::CertificatePlan certificates{.directory = plan.directory + "/tls"};
  for (int id = 1; id <= plan.nodes; ++id) {
    certificates.nodes.push_back({{tls::Role::kBroker, id}});
    certificates.nodes.push_back({{tls::Role::kController, id}});
  }
  return tls::create_certificates(certificates).status();
}

void add_dev_security(const DevPlan& plan, const std::string& node, Properties& properties) {
  const bool metrics = properties.find("metrics.address") != nullptr;
  properties.set("controller.listener.names", "CONTROLLER");
  properties.set("listener.security.protocol.map", "CONTROLLER:SASL_SSL");
  if (metrics) properties.set("metrics.security.protocol", "SSL");
  properties.set("ssl.keystore.location", dev_tls_file(plan, node));
  properties.set("ssl.truststore.location", dev_tls_file(plan, "ca"));
  properties.set("sasl.enabled.mechanisms", "SCRAM-SHA-512,SCRAM-SHA-256,PLAIN");
  properties.set("authorizer.class.name",
                 "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  properties.set("super.users", absl::StrCat("User:", kDevAdmin));
  if (plan.strict) properties.set("security.strict", "true");
}

Result<void> admit_dev_admin(const DevPlan& plan) {
  const std::string tried = absl::StrCat("add the user ", kDevAdmin);
  const std::string earlier = earlier_password(plan);
  const std::string password = earlier.empty() ? sasl::random_text() : earlier;
  proto::AdminRequest request;
  proto::UserChange& change = *request.mutable_alter_users()->add_users();
  change = client::password_change(kDevAdmin, password, {ScramHash::kSha256, ScramHash::kSha512},
                                   sasl::kMinIterations);
  // Keeps a password that was changed with `barnabas user passwd`.
  if (!earlier.empty()) change.set_precondition(proto::UserChange::MUST_BE_NEW);
  const client::ConnectionSettings settings = node_connection(plan);
  TRY_ASSIGN(auto answer,
             client::connect_controllers(settings, kAdmitLimit).call(std::move(request), tried));
  for (const proto::AlteredUser& user : answer.alter_users().users()) {
    const ErrorCode code = error_of(user);
    if (code == ErrorCode::kNone || code == ErrorCode::kDuplicateResource) continue;
    return client::problem_of(code, user.error().message(), tried, "");
  }
  absl::Status status = write_client_files(plan, password);
  for (int i = 0; status.ok() && i < plan.nodes; ++i) {
    status = wait_for_admin(settings, {"127.0.0.1", static_cast<uint16_t>(plan.kafka_port + i)});
  }
  if (status.ok()) return {};
  return Problem{ExitCode::kFailed, tried, std::string(status.message()),
                 "the disk is full, or a setting given with -X changes the listener",
                 absl::StrCat("read the log under ", plan.directory, "/logs")};
}

std::vector<std::pair<std::string, std::string>> dev_client_variables(const DevPlan& plan) {
  return {{"BARNABAS_CONFIG", dev_client_file(plan, "barnabas.properties")},
          {"KCAT_CONFIG", dev_client_file(plan, "kcat.conf")},
          {"COMMAND_CONFIG", dev_client_file(plan, "client.properties")}};
}

}  // namespace barnabas::cli
