// Reads the security settings of a client's properties, by their Java or librdkafka names.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <utility>
#include <vector>

#include "client/connection/connection_settings.h"

namespace barnabas::client {

// As sasl::take_client_security().
absl::Status take_security_settings(std::vector<std::pair<std::string, std::string>>& properties,
                                    ConnectionSettings& settings);

// One line of a properties file, with its newline.
std::string properties_line(const std::string& key, const std::string& value);

}  // namespace barnabas::client
