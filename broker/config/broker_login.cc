#include "broker/config/broker_login.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "common/config/listener_keys.h"
#include "common/sasl/jaas.h"
#include "common/sasl/mechanism.h"
#include "common/status.h"

namespace barnabas::broker {
namespace {

absl::StatusOr<sasl::Mechanism> broker_mechanism(const ConfigReader& reader) {
  const auto mechanism =
      sasl::parse_mechanism(absl::AsciiStrToUpper(reader.text(kBrokerMechanismKey, "")));
  if (mechanism.ok() && *mechanism != sasl::Mechanism::kOAuthBearer) return *mechanism;
  return absl::InvalidArgumentError(
      absl::StrCat(kBrokerMechanismKey, " must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"));
}

absl::StatusOr<BrokerLogin> login_on(const ConfigReader& reader, const std::string& listener,
                                     const sasl::ListenerSettings& settings) {
  ASSIGN_OR_RETURN(const sasl::Mechanism mechanism, broker_mechanism(reader));
  if (std::ranges::count(settings.mechanisms, mechanism) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("its sasl.enabled.mechanisms lacks ", sasl::name_of(mechanism)));
  }
  const std::string own =
      absl::StrCat(listener_prefix(listener), absl::AsciiStrToLower(sasl::name_of(mechanism)),
                   ".sasl.jaas.config");
  const std::string key =
      reader.has(own) ? own : listener_key(reader, listener, "sasl.jaas.config");
  const sasl::JaasEntry entry = sasl::parse_jaas(reader.text(key, "")).value_or(sasl::JaasEntry{});
  BrokerLogin login{mechanism, entry.option("username"), entry.option("password")};
  if (entry.module != sasl::module_of(mechanism) || login.user.empty() || login.password.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(own, " needs a username and a password"));
  }
  return login;
}

}  // namespace

void read_broker_login(ConfigReader& reader, BrokerConfig& out) {
  const auto listener =
      std::ranges::find(out.listeners, out.inter_broker_listener, &ListenerConfig::name);
  if (listener == out.listeners.end()) return;
  std::string unused;  // why brokers do not log in
  if (out.controller_tls.has_value()) {
    unused = "these nodes have certificates, and use no login";
  } else if (!uses_sasl(listener->protocol)) {
    // The step before a rolling restart moves the brokers to a SASL listener.
    out.logins_may_be_brokers = !out.sasl.listeners.empty() && broker_mechanism(reader).ok();
    if (!out.logins_may_be_brokers) unused = "the inter-broker listener does not use SASL";
  } else if (auto login = login_on(reader, listener->name, out.sasl.listeners[listener->name]);
             login.ok()) {
    out.broker_login = *std::move(login);
    out.logins_may_be_brokers = true;
  } else {
    unused = std::string(login.status().message());
  }
  if (unused.empty()) return;
  if (listener->protocol == SecurityProtocol::kSaslPlaintext) {
    reader.warn("listeners", absl::StrCat("brokers cannot connect to each other on ",
                                          listener->name, ": ", unused));
  } else if (reader.has(kBrokerMechanismKey)) {
    reader.warn(kBrokerMechanismKey, "has no effect: " + unused);
  }
}

}  // namespace barnabas::broker
