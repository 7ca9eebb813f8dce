// Settings of one listener: listener.name.NAME.KEY overrides KEY, with NAME in lower case.

#pragma once

#include <string>
#include <string_view>

#include "common/config/config_reader.h"

namespace barnabas {

// "listener.name.internal."
std::string listener_prefix(std::string_view listener);
// The prefixed key if the file has it, and otherwise `key`.
std::string listener_key(const ConfigReader& reader, std::string_view listener,
                         std::string_view key);
// "listener.name.internal.ssl.client.auth" -> "ssl.client.auth". Other keys are returned unchanged.
std::string_view without_listener_prefix(std::string_view key);

}  // namespace barnabas
