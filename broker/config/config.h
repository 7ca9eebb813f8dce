// A broker's settings, from a properties file with Kafka's key names.
//
// Nothing is ignored silently: an unknown key is refused with the nearest one that exists, a value
// that makes no sense with its line, two lines that contradict each other with both. Keys that mean
// something only to a JVM or to ZooKeeper are named once; every other key without effect gets a
// warning of its own.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/advertised_map.h"
#include "broker/config/host_facts.h"
#include "broker/config/registry_settings.h"
#include "broker/config/tier_settings.h"
#include "common/clock.h"
#include "common/config/access_config.h"
#include "common/config/properties.h"
#include "common/ids.h"
#include "common/limits/memory_config.h"
#include "common/security_protocol.h"
#include "common/tls_settings.h"
#include "common/transport.h"
#include "metadata/image.h"
#include "metadata/settings/broker_settings.h"
#include "security/sasl/settings.h"

namespace barnabas::broker {

struct ListenerConfig {
  std::string name;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  Endpoint bind;         // an empty host means all IPv4 and IPv6 addresses
  TlsSettings tls = {};  // if the protocol uses TLS
  friend bool operator==(const ListenerConfig&, const ListenerConfig&) = default;
};

// The rows of the base class, and the values that need a parser or come from elsewhere. Add a
// setting to the base class, not here.
struct BrokerConfig : metadata::BrokerSettings {
  BrokerId node;
  // log.dirs. The first directory also holds the process's logs.
  static constexpr size_t kMaxLogDirectories = 64;
  std::vector<std::string> directories;
  bool isolates_hangs() const { return isolate_hangs && directories.size() > 1; }
  std::vector<ListenerConfig> listeners;
  std::string inter_broker_listener;
  std::optional<sasl::Login> broker_login;  // at other brokers
  std::optional<sasl::Login> controller_login;
  std::string controller_listener;  // its name
  bool logins_may_be_brokers = false;
  sasl::ServerSettings sasl;
  AuthorizerConfig authorizer;
  AuditConfig audit;
  MemoryConfig memory;
  // From advertised.listeners; empty: auto. Has the same names as `listeners`.
  std::vector<metadata::ListenerAddress> advertised;
  std::vector<AdvertisedRule> advertised_map;
  std::vector<Endpoint> controllers;
  std::optional<TlsSettings> controller_tls;  // nullopt: sessions are plaintext
  bool rack_aware_fetch = false;              // replica.selector.class
  // The burst that a client quota allows.
  Duration quota_burst = (quota_windows - 1) * quota_window;
  // No setting changes these. The simulator lowers them to reach the code paths of large brokers.
  std::optional<size_t> inline_request_bytes;
  std::optional<size_t> quiet_rechecks;
  std::optional<uint64_t> rescan_bytes;
  // metrics.address: the HTTP endpoint for metrics and health; nullopt: disabled.
  std::optional<Endpoint> metrics_address;
  std::optional<TlsSettings> metrics_tls;  // nullopt: plain HTTP
  Duration controlled_shutdown_limit{std::chrono::seconds(5)};

  metadata::ClientLimits client_limits;
  metadata::TransactionSettings transactions;
  metadata::ShareSettings shares;
  TierSettings tier;
  RegistrySettings registry;

  // By their broker-level keys. Values that were set at runtime override them.
  metadata::ConfigMap topic_defaults;
  metadata::ConfigMap topic_default_lines;  // where each default is set

  // Every entry of the file, for DescribeConfigs.
  metadata::ConfigMap file;

  // For advertised.listeners=auto. The daemon fills it in; it does not come from the file.
  HostFacts host;
  // Likewise, from the size of the machine. For all log directories together.
  std::optional<size_t> tail_cache_bytes;
  std::optional<size_t> open_segment_files;
  // From machine_name() and check_temporary_data(). `barnabas dev` leaves them empty.
  std::string machine;
  std::string temporary_data;

  // Logged once at startup: keys without effect, and the risks of insecure listeners.
  std::vector<std::string> remarks;
  std::vector<std::string> warnings;  // the remarks about lines that lack their stated effect
  friend bool operator==(const BrokerConfig&, const BrokerConfig&) = default;
};

// `cores` determines the default numbers of threads. The status lists all errors, one per line,
// each with its file, line number and fix.
absl::StatusOr<BrokerConfig> parse_config(const Properties& properties, int cores);

// Like parse_config(), but appends to `findings`. The result is valid only if none is an error.
BrokerConfig check_config(const Properties& properties, int cores,
                          std::vector<ConfigFinding>& findings);

}  // namespace barnabas::broker
