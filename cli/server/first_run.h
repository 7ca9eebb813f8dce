// Advice for the usual mistakes of a node's first run, above all in a container.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/server/layout.h"
#include "client/connection/problem.h"

namespace barnabas::cli::server {

// A problem if this process lacks the permission to write a directory that the node needs. One of
// several log directories is not needed: the broker takes it offline.
client::Result<void> check_directory_permissions(const NodeLayout& layout);

// For a node in a container: how to reach it through a published port. Empty unless all of the
// broker's listeners are on loopback.
std::string published_port_advice(const NodeLayout& layout);

// What to do about the `errors` in a node's settings.
std::string remedy_for_settings(std::string_view errors, bool is_in_container);

}  // namespace barnabas::cli::server
