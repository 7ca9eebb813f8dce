// Resets and deletes share groups, and the connection that all work on them uses.

#pragma once

#include <optional>
#include <string>

#include "client/admin_client.h"
#include "client/operations/groups.h"
#include "client/share/share_admin.h"

namespace barnabas::client {

// `timeout` limits each request.
struct ShareContext {
  ShareContext(AdminClient& controllers, const ConnectionSettings& connection,
               Milliseconds timeout);

  // A problem if the group does not exist or is not a share group.
  Result<ShareGroupView> describe(const std::string& group, const std::string& tried);
  Result<ShareOffsets> offsets(const std::string& group);

  WireCluster cluster;
  ShareAdmin admin{cluster};
};

// Points the advice of a group error to the `share` subcommands.
Problem share_problem(Problem problem, const std::string& group);

Result<OffsetChanges> reset_share_group(ShareContext& shares, const GroupSeekOptions& options);

Result<void> delete_share_group(ShareContext& shares, const std::string& group);
// `topics` are those whose offsets were deleted, unless the whole group was.
Json deleted_share_json(const std::string& group, bool whole,
                        const std::vector<std::string>& topics);

}  // namespace barnabas::client
