// Kafka's config providers, which keep secrets out of a settings file:
//
//   config.providers=file
//   config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
//   ssl.keystore.password=${file:/etc/secrets.properties:keystore}
//
// The file, directory and environment providers are built in.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "common/config/properties.h"

namespace barnabas {

// Replaces the placeholders, and removes the config.providers* keys. A placeholder of a declared
// provider that has no value is an error. Warnings are added to `properties`. No message holds a
// provider's value.
void resolve_providers(Properties& properties, std::vector<ConfigFinding>& errors);

// Reads the file unless `path` is empty, adds the KAFKA_* variables of `environment`, and replaces
// the placeholders. `remarks` gets those of Properties::take_environment().
absl::StatusOr<Properties> load_settings(const std::string& path,
                                         const std::vector<std::string>& environment,
                                         std::vector<std::string>& remarks);
// The same for a client's file, which no variable overrides.
absl::StatusOr<Properties> load_client_settings(const std::string& path);

}  // namespace barnabas
