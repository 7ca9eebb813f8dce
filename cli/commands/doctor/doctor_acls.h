// Finds ACLs and authorizer settings that do not protect what they seem to, or stop replication.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/acls/cluster_acls.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

// nullopt if the broker does not tell: the other checks report that.
std::optional<client::BrokerAccess> ask_broker_access(client::Connection& broker, int32_t node,
                                                      client::Deadline deadline);

struct AclFindings {
  std::vector<Advice> warnings;
  std::optional<Advice> failure;
};

// `stored` is null if the controllers did not tell.
AclFindings advise_acls(const std::map<int32_t, client::BrokerAccess>& brokers,
                        const client::StoredAcls* stored);

}  // namespace barnabas::cli
