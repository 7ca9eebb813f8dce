#include "client/acls/cluster_acls.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <optional>

#include "common/config/listener_keys.h"
#include "security/acl/acl_fields.h"
#include "security/acl/authorizer.h"

namespace barnabas::client {

acl::AclSet StoredAcls::as_set() const {
  acl::AclSet out;
  for (const acl::Acl& one : acls) out.insert(one);
  return out;
}

Result<StoredAcls> read_acls(AdminClient& client, const acl::Filter& filter) {
  StoredAcls out;
  proto::AdminRequest request;
  write_fields(filter, *request.mutable_describe_acls()->mutable_filter());
  while (true) {
    TRY_ASSIGN(const auto response, client.call(request, "list ACLs"));
    const proto::DescribeAclsAnswer& page = response.describe_acls();
    for (const proto::Acl& one : page.acls()) out.acls.push_back(acl::acl_of(one));
    out.controller = {page.authorizer_enabled(),
                      {page.super_users().begin(), page.super_users().end()},
                      page.allow_everyone_if_no_acl_found()};
    if (!page.more() || page.acls().empty()) return out;
    *request.mutable_describe_acls()->mutable_after() = *page.acls().rbegin();
  }
}

bool BrokerAccess::denies_replication(const acl::AclSet& acls) const {
  if (!authorizer.enabled || !anonymous_peers) return false;
  // The brokers' addresses are not known here, so a host that any ACL names counts as theirs.
  std::vector<std::string_view> hosts = {acl::kWildcard};
  for (const acl::Acl* one : acls.select({.resource = acl::Resource::kCluster})) {
    hosts.push_back(one->host);
  }
  return std::none_of(hosts.begin(), hosts.end(), [&](std::string_view host) {
    return acl::decide(authorizer, &acls,
                       {kAnonymousPrincipal, host, acl::Operation::kClusterAction,
                        acl::Resource::kCluster, acl::kClusterName})
        .allowed;
  });
}

BrokerAccess broker_access(const std::map<std::string, std::string>& settings) {
  const auto value = [&](const char* key) {
    const auto found = settings.find(key);
    return found == settings.end() ? std::string() : found->second;
  };
  const std::string protocol =
      listener_protocol(value(kProtocolMapKey), value("inter.broker.listener.name"));
  return {{!value("authorizer.class.name").empty(), split_super_users(value("super.users")),
           absl::EqualsIgnoreCase(value("allow.everyone.if.no.acl.found"), "true"),
           absl::EqualsIgnoreCase(value(kStrictSecurityKey), "true")},
          absl::EqualsIgnoreCase(protocol, "PLAINTEXT")};
}

Result<std::map<int32_t, BrokerAccess>> read_broker_access(AdminClient& client,
                                                           ClusterPort& brokers) {
  TRY_ASSIGN(const auto cluster, client.describe_cluster("list the brokers"));
  std::map<int32_t, BrokerAccess> out;
  Result<void> result;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.state() != "running") continue;
    const auto values = brokers.node_config(broker.id());
    if (!values) {
      result = values.error();
      continue;
    }
    std::map<std::string, std::string> settings;
    for (const ConfigValue& one : values.value()) settings[one.key] = one.value.value_or("");
    out[broker.id()] = broker_access(settings);
  }
  if (out.empty() && !result) return result.error();
  return out;
}

}  // namespace barnabas::client
