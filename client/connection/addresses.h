// Address lists as users type them or copy them from a listeners setting.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas::client {

// Splits "HOST:PORT, NAME://HOST:PORT/, ..." into HOST:PORT entries. A listener name is ignored, as
// in Kafka's clients. Does not validate the entries.
std::vector<std::string> split_addresses(std::string_view list);
// The same entries, separated by commas.
std::string normalize_addresses(std::string_view list);

}  // namespace barnabas::client
