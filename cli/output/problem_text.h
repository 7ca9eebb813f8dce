// Formats a Problem for stderr, as text.

#pragma once

#include <string>

#include "client/connection/problem.h"

namespace barnabas::cli {

using client::code_text;
using client::error_of;
using client::ErrorCode;
using client::exit_of;
using client::ExitCode;
using client::kStatusDegraded;
using client::kStatusDown;
using client::kStatusHealthy;
using client::kStatusUsage;
using client::Problem;
using client::problem_of;
using client::Result;

std::string to_text(const Problem& problem);

}  // namespace barnabas::cli
