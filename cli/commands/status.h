// barnabas status.

#pragma once

#include "cli/framework/command.h"

namespace barnabas::cli {

// Exits with 0 healthy, 1 degraded, 2 down.
int status(AdminClient& client, const Output& output);

}  // namespace barnabas::cli
