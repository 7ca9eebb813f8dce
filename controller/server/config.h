// A controller's settings, from a properties file with Kafka's key names. Nothing is ignored
// silently: unknown keys are refused with the nearest one, bad values with their line.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/config/access_config.h"
#include "common/config/properties.h"
#include "common/ids.h"
#include "common/limits/memory_config.h"
#include "common/tls_settings.h"
#include "common/transport.h"
#include "metadata/settings/controller_settings.h"
#include "security/sasl/settings.h"

namespace barnabas::controller {

// The rows of the base class, and the values that need a parser or come from elsewhere. Add a
// setting to the base class, not here.
struct ControllerConfig : metadata::ControllerSettings {
  ControllerId node;
  std::map<ControllerId, Endpoint> voters;  // controller.quorum.voters; this node among them
  Endpoint listen;                          // where this controller listens
  std::string directory;                    // log.dirs
  // metrics.address: the HTTP endpoint for metrics and health; nullopt: disabled.
  std::optional<Endpoint> metrics_address;
  std::optional<TlsSettings> metrics_tls;  // nullopt: plain HTTP
  // The listener's TLS settings; nullopt: it accepts plaintext only.
  std::optional<TlsSettings> tls;
  bool accepts_plaintext = true;
  bool dials_tls = false;                         // to the other controllers
  std::optional<sasl::Login> login;               // used at other controllers; accepted from nodes
  std::set<std::string, std::less<>> node_users;  // other principals that may be nodes
  sasl::ServerSettings sasl;
  AuthorizerConfig authorizer;
  AuditConfig audit;
  MemoryConfig memory;
  bool delete_topics = true;  // delete.topic.enable
  std::map<std::string, std::string> broker_defaults;
  std::map<std::string, std::string> broker_default_lines;  // where each default is set
  // From machine_name() and check_temporary_data(). `barnabas dev` leaves them empty.
  std::string machine;
  std::string temporary_data;
  std::vector<std::string> remarks;   // logged once at startup
  std::vector<std::string> warnings;  // the remarks about lines that lack their stated effect
  friend bool operator==(const ControllerConfig&, const ControllerConfig&) = default;
};

// The status lists all errors, one per line, each with its file, line number and fix.
absl::StatusOr<ControllerConfig> parse_config(const Properties& properties);

// Like parse_config(), but appends to `findings`. The result is valid only if none is an error.
ControllerConfig check_config(const Properties& properties, std::vector<ConfigFinding>& findings);

}  // namespace barnabas::controller
