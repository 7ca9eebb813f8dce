// The connection and the checks that the `share` subcommands have in common.

#pragma once

#include <optional>
#include <string>

#include "cli/framework/command.h"
#include "client/share/share_admin.h"

namespace barnabas::cli {

// --timeout limits each request.
struct ShareContext {
  explicit ShareContext(const Context& context);

  // A problem if the group does not exist or is not a share group.
  Result<client::ShareGroupView> describe(const std::string& group, const std::string& tried);
  Result<client::ShareOffsets> offsets(const std::string& group);

  client::WireCluster cluster;
  client::ShareAdmin admin{cluster};
};

// Points the advice of a group error to the `share` subcommands.
Problem share_problem(Problem problem, const std::string& group);

}  // namespace barnabas::cli
