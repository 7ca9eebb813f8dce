// The web console of `barnabas dev`.

#pragma once

#include <memory>
#include <optional>

#include "cli/commands/dev/dev_plan.h"
#include "console/console.h"

namespace barnabas::cli {

// On loopback. Without a `port`, on the default one, or on any free port if that is taken.
Result<std::unique_ptr<console::Console>> start_dev_console(const DevPlan& plan,
                                                            std::optional<int> port);

}  // namespace barnabas::cli
