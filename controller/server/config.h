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
#include "common/sasl/settings.h"
#include "common/tls_settings.h"
#include "common/transport.h"

namespace barnabas::controller {

struct ControllerConfig {
  ControllerId node;
  std::map<ControllerId, Endpoint> voters;  // controller.quorum.voters; this node among them
  Endpoint listen;                          // where this controller listens
  std::string directory;                    // log.dirs
  // metrics.address: where metrics and health are served over HTTP; nullopt: nowhere.
  std::optional<Endpoint> metrics_address;
  std::optional<TlsSettings> metrics_tls;  // nullopt: plain HTTP
  // Of the listener; nullopt: it accepts plaintext only.
  std::optional<TlsSettings> tls;
  bool accepts_plaintext = true;
  bool dials_tls = false;                         // to the other controllers
  std::optional<sasl::Login> login;               // at them, and of all nodes at this one
  std::set<std::string, std::less<>> node_users;  // other principals that may be nodes
  sasl::ServerSettings sasl;
  AuthorizerConfig authorizer;
  AuditConfig audit;
  MemoryConfig memory;
  Duration session_timeout{std::chrono::seconds(2)};
  Duration quorum_heartbeat{std::chrono::milliseconds(200)};
  Duration election_timeout_min{std::chrono::milliseconds(800)};
  Duration election_timeout_max{std::chrono::milliseconds(1400)};
  uint64_t snapshot_after_bytes = uint64_t{20} << 20;
  bool balance_leaders = true;
  Duration balance_delay{std::chrono::seconds(1)};
  std::map<std::string, std::string> broker_defaults;
  std::map<std::string, std::string> broker_default_lines;  // where each of those is set
  std::vector<std::string> remarks;                         // said once in the log
  std::vector<std::string> warnings;  // those about lines that do not do what they say
  friend bool operator==(const ControllerConfig&, const ControllerConfig&) = default;
};

// Errors name file, line and fix, one a line: all of them.
absl::StatusOr<ControllerConfig> parse_config(const Properties& properties);

// The same, with each finding by itself; usable only if there is no error among them.
ControllerConfig check_config(const Properties& properties, std::vector<ConfigFinding>& findings);

}  // namespace barnabas::controller
