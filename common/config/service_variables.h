// Kubernetes gives every container variables for each service of its namespace. For a service named
// kafka or kafka-ssl they look like settings: KAFKA_PORT, KAFKA_SSL_SERVICE_HOST.

#pragma once

#include <string>
#include <vector>

namespace barnabas {

// `environment` holds NAME=VALUE.
std::vector<std::string> without_service_variables(std::vector<std::string> environment);

}  // namespace barnabas
