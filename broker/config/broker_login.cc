#include "broker/config/broker_login.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "common/status.h"
#include "security/sasl/login_config.h"
#include "security/sasl/mechanism.h"

namespace barnabas::broker {
namespace {

using sasl::kBrokerMechanismKey;

absl::StatusOr<sasl::Login> login_on(const ConfigReader& reader, const std::string& listener,
                                     const sasl::ListenerSettings& settings) {
  ASSIGN_OR_RETURN(const auto mechanism, sasl::read_login_mechanism(reader, kBrokerMechanismKey));
  if (std::ranges::count(settings.mechanisms, mechanism) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("its sasl.enabled.mechanisms lacks ", sasl::name_of(mechanism)));
  }
  return sasl::read_login(reader, kBrokerMechanismKey, listener);
}

}  // namespace

void read_broker_login(ConfigReader& reader, BrokerConfig& out) {
  const auto listener =
      std::ranges::find(out.listeners, out.inter_broker_listener, &ListenerConfig::name);
  if (listener == out.listeners.end()) return;
  std::string unused;  // why brokers do not log in
  if (out.controller_tls.has_value() && !out.controller_login.has_value()) {
    unused = "these nodes have certificates, and use no login";
  } else if (!uses_sasl(listener->protocol)) {
    // The step before a rolling restart moves the brokers to a SASL listener.
    out.logins_may_be_brokers =
        !out.sasl.listeners.empty() && sasl::read_login_mechanism(reader, kBrokerMechanismKey).ok();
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
