// Settings of one listener: listener.name.NAME.KEY overrides KEY, with NAME in lower case.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/config/config_reader.h"

namespace barnabas {

// "listener.name.internal."
std::string listener_prefix(std::string_view listener);
// The prefixed key if the file has it, and otherwise `key`.
std::string listener_key(const ConfigReader& reader, std::string_view listener,
                         std::string_view key);
// "listener.name.internal.ssl.client.auth" -> "ssl.client.auth". Other keys are returned unchanged.
std::string_view without_listener_prefix(std::string_view key);

inline constexpr char kProtocolMapKey[] = "listener.security.protocol.map";

struct ProtocolMapping {
  std::string text;  // LISTENER:PROTOCOL
  std::string listener;
  std::string protocol;
  bool well_formed = false;
};

// Splits a value of kProtocolMapKey. Names and protocols keep their case.
std::vector<ProtocolMapping> parse_protocol_map(std::string_view map);
// The protocol of the last entry for `listener`, whose case is ignored. Without an entry, the
// listener's name is its protocol.
std::string listener_protocol(std::string_view map, const std::string& listener);

}  // namespace barnabas
