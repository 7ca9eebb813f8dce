// The options that the `acl` subcommands share.

#pragma once

#include "cli/framework/command.h"
#include "client/acls/selection.h"

namespace barnabas::cli {

using client::AclFlags;

// Declares the principal, --op and the resources.
AclFlags& acl_flags(Command& command, bool needs_principal);

}  // namespace barnabas::cli
