// Reads a cluster's ACLs and the brokers' authorizer settings, for `acl` and `doctor`.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/kafka_admin/cluster_port.h"
#include "common/config/access_config.h"
#include "security/acl/acl_set.h"

namespace barnabas::client {

struct StoredAcls {
  std::vector<acl::Acl> acls;   // sorted
  AuthorizerConfig controller;  // the active one's settings

  acl::AclSet as_set() const;
};

Result<StoredAcls> read_acls(AdminClient& client, const acl::Filter& filter);

struct BrokerAccess {
  AuthorizerConfig authorizer;
  bool anonymous_peers = false;  // the other brokers are User:ANONYMOUS here

  // Whether `acls`, which must include those of the cluster, refuse every replica fetch.
  bool denies_replication(const acl::AclSet& acls) const;
};

// From a broker's DescribeConfigs response.
BrokerAccess broker_access(const std::map<std::string, std::string>& settings);

// Of the running brokers that respond. A problem if some run and none responds.
Result<std::map<int32_t, BrokerAccess>> read_broker_access(AdminClient& client,
                                                           ClusterPort& brokers);

}  // namespace barnabas::client
