// Reads the logins with which a node without a node certificate connects to other nodes.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "common/config/config_reader.h"
#include "common/tls/config.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

inline constexpr const char* kBrokerMechanismKey = Login::kAtBrokers.c_name();
inline constexpr const char* kControllerMechanismKey = Login::kAtControllers.c_name();

// PLAIN or SCRAM.
absl::StatusOr<Mechanism> read_login_mechanism(const ConfigReader& reader, const char* key);
// The user and password in the listener's sasl.jaas.config.
absl::StatusOr<Login> read_login(const ConfigReader& reader, const char* mechanism_key,
                                 const std::string& listener);

// The login at controllers. A SASL_PLAINTEXT listener needs one. A SASL_SSL listener needs one if
// the file names a mechanism.
std::optional<Login> read_controller_login(ConfigReader& reader,
                                           const tls::ControllerListener& listener,
                                           bool is_controller);

}  // namespace barnabas::sasl
