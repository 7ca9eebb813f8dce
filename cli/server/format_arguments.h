// STORAGE_FORMAT_ARGS: the flags that a container's start script passes to kafka-storage.sh format.

#pragma once

#include <string>

#include "cli/server/settings.h"

namespace barnabas::cli::server {

inline constexpr char kFormatArgumentsVariable[] = "STORAGE_FORMAT_ARGS";

// The flags never replace a setting. Messages do not quote `text`, which may hold a password.
void add_format_arguments(const std::string& text, NodeSettings& settings);

}  // namespace barnabas::cli::server
