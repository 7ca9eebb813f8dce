#include "security/sasl/login_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/config/listener_keys.h"
#include "common/status.h"
#include "security/sasl/jaas.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/server_config.h"

namespace barnabas::sasl {
namespace {

absl::StatusOr<Login> usable_controller_login(const ConfigReader& reader,
                                              const tls::ControllerListener& listener,
                                              bool is_controller) {
  if (listener.mixed) {
    return absl::InvalidArgumentError("controller.listener.mixed.protocols=true rules out logins");
  }
  ASSIGN_OR_RETURN(Login login, read_login(reader, kControllerMechanismKey, listener.name));
  if (!is_controller) return login;
  ConfigReader trial(reader.properties());
  ServerSettings server = read_server_settings(trial, {listener.name}, /*reads_header=*/false);
  RETURN_IF_ERROR(first_errors(trial.findings()));
  if (std::ranges::count(server.listeners[listener.name].mechanisms, login.mechanism) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("its sasl.enabled.mechanisms lacks ", name_of(login.mechanism)));
  }
  return login;
}

}  // namespace

absl::StatusOr<Mechanism> read_login_mechanism(const ConfigReader& reader, const char* key) {
  const auto mechanism = parse_mechanism(absl::AsciiStrToUpper(reader.text(key, "")));
  if (mechanism.ok() && *mechanism != Mechanism::kOAuthBearer && *mechanism != Mechanism::kGssapi)
    return *mechanism;
  return absl::InvalidArgumentError(
      absl::StrCat(key, " must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"));
}

absl::StatusOr<Login> read_login(const ConfigReader& reader, const char* mechanism_key,
                                 const std::string& listener) {
  ASSIGN_OR_RETURN(const Mechanism mechanism, read_login_mechanism(reader, mechanism_key));
  const std::string own = jaas_key(listener, mechanism);
  const std::string key =
      reader.has(own) ? own : listener_key(reader, listener, "sasl.jaas.config");
  const JaasEntry entry = parse_jaas(reader.text(key, "")).value_or(JaasEntry{});
  Login login{mechanism, entry.option("username"), entry.option("password")};
  if (entry.module != module_of(mechanism) || login.user.empty() || login.password.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(own, " needs a username and a password"));
  }
  return login;
}

std::optional<Login> read_controller_login(ConfigReader& reader,
                                           const tls::ControllerListener& listener,
                                           bool is_controller) {
  const bool has_mechanism = reader.has(kControllerMechanismKey);
  if (!uses_sasl(listener.protocol)) {
    if (has_mechanism) {
      reader.warn(kControllerMechanismKey,
                  "has no effect: the controller listener does not use SASL");
    }
    return std::nullopt;
  }
  if (listener.uses_tls && !has_mechanism) return std::nullopt;  // nodes have certificates
  const absl::StatusOr<Login> login = usable_controller_login(reader, listener, is_controller);
  if (login.ok()) return *login;
  reader.fail(has_mechanism ? kControllerMechanismKey : kProtocolMapKey,
              absl::StrCat("nodes cannot log in on ", listener.name, ": ", login.status().message(),
                           ". Correct that, or ",
                           listener.uses_tls ? "remove this line to use node certificates"
                                             : "map the listener to PLAINTEXT"));
  return std::nullopt;
}

}  // namespace barnabas::sasl
