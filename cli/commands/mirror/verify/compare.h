// Compares a mirror's two clusters. These are pure functions: no request, no clock.

#pragma once

#include "cli/commands/mirror/verify/facts.h"
#include "cli/commands/mirror/verify/report.h"

namespace barnabas::cli::verify {

Report compare(const Facts& facts);

// Its parts, a file each. They need a source that has responded.
void compare_selection(const Facts& facts, Report& report);
void compare_logs(const Facts& facts, Report& report);
void compare_settings(const Facts& facts, Report& report);
void compare_groups(const Facts& facts, Report& report);
void compare_schemas(const Facts& facts, Report& report);
void compare_acls(const Facts& facts, Report& report);

}  // namespace barnabas::cli::verify
