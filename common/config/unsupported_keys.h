// Kafka's keys that ask for something Barnabas does not do. A file may contain them, and each gets
// a warning of its own.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

// The warning for this key; empty if it is not such a key.
std::string_view unsupported_reason(std::string_view key);
// The keys that are listed by their full name, to suggest one for a misspelt key.
std::vector<std::string> unsupported_key_names();

}  // namespace barnabas
