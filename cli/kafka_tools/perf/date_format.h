// Formats times by the patterns of Java's SimpleDateFormat, in the local time zone.

#pragma once

#include <string>
#include <string_view>

#include "cli/kafka_tools/framework/problems.h"
#include "common/clock.h"

namespace barnabas::cli::kafka_tools {

// Supports quoted text and the letters y M d D E u a H k K h m s S z Z X. Whether it fails depends
// only on `pattern`.
Result<std::string> format_date(std::string_view pattern, WallTime time);

}  // namespace barnabas::cli::kafka_tools
