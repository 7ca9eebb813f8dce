// Kafka's three ACL APIs, for kafka-acls. An error is worded as the Java tool words it.

#pragma once

#include <set>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"
#include "security/acl/acl.h"

namespace barnabas::cli::kafka_tools {

Result<std::set<acl::Acl>> describe_acls(WireCluster& cluster, const acl::Filter& filter);
Result<void> create_acls(WireCluster& cluster, const std::set<acl::Acl>& acls);
Result<void> delete_acls(WireCluster& cluster, const std::vector<acl::Filter>& filters);

}  // namespace barnabas::cli::kafka_tools
