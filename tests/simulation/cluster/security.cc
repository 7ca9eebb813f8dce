#include "tests/simulation/cluster/security.h"

#include "security/acl/acl_fields.h"

namespace barnabas::simulation {

AuthorizerConfig secure_authorizer() {
  return {.enabled = true, .super_users = {"User:" + node_login().user, kOperator}, .strict = true};
}

sasl::Login node_login() { return {sasl::Mechanism::kPlain, "node", "secret"}; }

sasl::ServerSettings login_settings(const std::string& listener) {
  const sasl::Login login = node_login();
  sasl::ServerSettings out;
  out.listeners[listener] = {.mechanisms = {login.mechanism},
                             .plain_users = {{login.user, login.password}},
                             .tokens = {},
                             .max_session = {{login.mechanism, std::chrono::seconds(7)}}};
  return out;
}

void make_secure(broker::BrokerConfig& config) {
  config.inter_broker_listener = "BROKERS";
  config.listeners.push_back({config.inter_broker_listener, SecurityProtocol::kSaslPlaintext,
                              broker_endpoint(config.listeners.front().bind)});
  config.sasl = login_settings(config.inter_broker_listener);
  config.broker_login = config.controller_login = node_login();
  config.logins_may_be_brokers = true;
  config.authorizer = secure_authorizer();
}

std::vector<proto::AdminRequest> client_grants(bool moves_replicas) {
  proto::AdminRequest quota;
  proto::EntityQuotas& entity = *quota.mutable_alter_quotas()->add_entities();
  entity.add_entity()->set_type("user");
  for (const char* key : {"producer_byte_rate", "consumer_byte_rate"}) {
    proto::QuotaValue& value = *entity.add_values();
    value.set_key(key);
    value.set_value(10'000'000);
  }
  proto::AdminRequest acls;
  for (const acl::Resource resource :
       {acl::Resource::kTopic, acl::Resource::kGroup, acl::Resource::kTransactionalId}) {
    write_fields(acl::Acl{resource, "*", acl::Pattern::kLiteral, kAnonymousPrincipal, "*",
                          acl::Operation::kAll},
                 *acls.mutable_create_acls()->add_acls());
  }
  for (const acl::Operation operation : {acl::Operation::kAlterConfigs, acl::Operation::kAlter}) {
    if (operation == acl::Operation::kAlter && !moves_replicas) continue;
    write_fields(acl::Acl{acl::Resource::kCluster, std::string(acl::kClusterName),
                          acl::Pattern::kLiteral, kAnonymousPrincipal, "*", operation},
                 *acls.mutable_create_acls()->add_acls());
  }
  return {quota, acls};
}

}  // namespace barnabas::simulation
