// Kafka's keys that ask for something Barnabas does not do. A file may contain them, and each gets
// a warning of its own.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

// What the operator does not get from this key; empty if it is not such a key.
std::string_view unsupported_reason(std::string_view key);
// Those that are listed by their whole name, for the nearest match of a misspelt key.
std::vector<std::string> unsupported_key_names();

}  // namespace barnabas
