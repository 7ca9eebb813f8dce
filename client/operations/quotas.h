// Lists and changes client quotas.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/operations/arguments.h"

namespace barnabas::client {

Problem quota_misuse(std::string what);

Result<void> check_quota_entity(const proto::EntityQuotas& change);
// Adds each KEY=NUMBER to `change`.
Result<void> add_quota_limits(const KeyValues& limits, proto::EntityQuotas& change);
// Without `keys`, removes every quota of the entity, which `change` must name.
void add_quota_removals(const std::vector<std::string>& keys, proto::EntityQuotas& change);

Result<void> change_quotas(AdminClient& client, const proto::EntityQuotas& change);
Result<proto::DescribeQuotasAnswer> describe_quotas(AdminClient& client);

}  // namespace barnabas::client
