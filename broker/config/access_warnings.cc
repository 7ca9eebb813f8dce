#include "broker/config/access_warnings.h"

#include "common/principal.h"

namespace barnabas::broker {

void warn_if_replication_is_denied(ConfigReader& reader, const BrokerConfig& config) {
  const AuthorizerConfig& authorizer = config.authorizer;
  if (!authorizer.enabled || authorizer.allow_everyone_if_no_acl_found ||
      authorizer.super_users.contains(kAnonymousPrincipal)) {
    return;
  }
  for (const ListenerConfig& listener : config.listeners) {
    if (listener.name != config.inter_broker_listener ||
        listener.protocol != SecurityProtocol::kPlaintext) {
      continue;
    }
    reader.warn("authorizer.class.name",
                "brokers are User:ANONYMOUS on the plaintext listener " + listener.name +
                    ". Replication stops unless that principal is in super.users or an ACL allows "
                    "it ClusterAction on the cluster");
  }
}

}  // namespace barnabas::broker
