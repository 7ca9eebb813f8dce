#include "broker/config/access_warnings.h"

#include "common/principal.h"

namespace barnabas::broker {

void warn_if_replication_is_denied(ConfigReader& reader, const BrokerConfig& config) {
  const AuthorizerConfig& authorizer = config.authorizer;
  const std::string principal =
      config.broker_login.has_value() ? "User:" + config.broker_login->user : kAnonymousPrincipal;
  if (!authorizer.enabled || authorizer.allow_everyone_if_no_acl_found ||
      authorizer.super_users.contains(principal)) {
    return;
  }
  for (const ListenerConfig& listener : config.listeners) {
    const bool is_plaintext = listener.protocol == SecurityProtocol::kPlaintext;
    // Over TLS, a node certificate may take the place of the login.
    const bool logs_in = config.broker_login.has_value() && !uses_tls(listener.protocol);
    if (listener.name != config.inter_broker_listener || !(is_plaintext || logs_in)) continue;
    reader.warn("authorizer.class.name",
                "brokers are " + principal + " on the plaintext listener " + listener.name +
                    ". Replication stops unless that principal is in super.users" +
                    (logs_in ? ", or all brokers share it and have ACLs for ClusterAction and Read"
                             : " or an ACL allows it ClusterAction on the cluster"));
  }
}

}  // namespace barnabas::broker
