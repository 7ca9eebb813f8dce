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
#include "broker/config/client_limits.h"
#include "broker/config/host_facts.h"
#include "broker/config/registry_settings.h"
#include "broker/config/share_settings.h"
#include "broker/config/tier_settings.h"
#include "broker/config/transaction_settings.h"
#include "common/clock.h"
#include "common/config/access_config.h"
#include "common/config/properties.h"
#include "common/ids.h"
#include "common/limits/memory_config.h"
#include "common/security_protocol.h"
#include "common/tls_settings.h"
#include "common/transport.h"
#include "metadata/image.h"
#include "security/sasl/settings.h"

namespace barnabas::broker {

struct ListenerConfig {
  std::string name;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  Endpoint bind;         // an empty host means all IPv4 and IPv6 addresses
  TlsSettings tls = {};  // if the protocol uses TLS
  friend bool operator==(const ListenerConfig&, const ListenerConfig&) = default;
};

struct BrokerConfig {
  BrokerId node;
  // log.dirs. The first directory also holds the process's logs.
  static constexpr size_t kMaxLogDirectories = 64;
  std::string directory;
  std::vector<std::string> more_directories;
  std::string cordoned_directories;  // cordoned.log.dirs, as in the file
  std::vector<std::string> directories() const {
    std::vector<std::string> all = more_directories;
    all.insert(all.begin(), directory);
    return all;
  }
  bool isolates_hangs() const { return isolate_hangs && !more_directories.empty(); }
  std::string rack;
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
  int network_threads = 1;

  bool auto_create_topics = true;
  bool delete_topics = true;
  size_t request_max_bytes = 104'857'600;
  int64_t queued_request_bytes = int64_t{1} << 30;  // 0 or less: no limit, as in Kafka
  size_t max_connections = INT32_MAX;               // also capped below the open-file limit
  size_t max_connections_per_ip = INT32_MAX;
  size_t max_unauthenticated_connections = 1024;
  ClientLimits client_limits;
  Duration connections_idle{std::chrono::minutes(10)};
  // The burst that a client quota allows: (quota.window.num - 1) * quota.window.size.seconds.
  Duration quota_burst{std::chrono::seconds(10)};
  int send_buffer_bytes = -1;  // -1: the kernel adapts it
  int receive_buffer_bytes = -1;
  size_t fetch_max_bytes = 57'671'680;
  size_t fetch_session_slots = 1'000;
  size_t telemetry_max_bytes = 1'048'576;
  bool rack_aware_fetch = false;  // replica.selector.class

  Duration replica_lag_max{std::chrono::seconds(30)};
  Duration replica_fetch_wait{std::chrono::milliseconds(500)};
  size_t replica_fetch_bytes = 1'048'576;
  size_t replica_fetch_response_bytes = 10'485'760;
  Duration flush_lag_max{std::chrono::seconds(10)};
  bool isolate_hangs = true;
  size_t unflushed_bytes_max = size_t{256} << 20;
  size_t journal_bytes = size_t{16} << 20;  // size of each of its two files; 0: no journal
  // No setting changes these. The simulator lowers them to reach the code paths of large brokers.
  std::optional<size_t> inline_request_bytes;
  std::optional<size_t> quiet_rechecks;
  std::optional<uint64_t> rescan_bytes;
  Duration producer_expiry{std::chrono::hours(24)};
  Duration retention_check{std::chrono::minutes(5)};
  Duration stray_keep{std::chrono::hours(24)};
  size_t scrub_bytes_per_second = size_t{4} << 20;  // 0: no background checks
  Duration scrub_interval{std::chrono::seconds(30)};
  bool compaction = true;  // log.cleaner.enable
  Duration compaction_pause{std::chrono::seconds(15)};
  int64_t compaction_bytes_per_second = INT64_MAX;
  size_t compaction_keys_bytes = size_t{128} << 20;

  // Produce is refused below this much free space; -1: 256 MiB, or a twentieth of a small disk.
  int64_t free_bytes_min = -1;
  bool allow_insecure_listener = false;
  // metrics.address: the HTTP endpoint for metrics and health; nullopt: disabled.
  std::optional<Endpoint> metrics_address;
  std::optional<TlsSettings> metrics_tls;  // nullopt: plain HTTP
  Duration controlled_shutdown_limit{std::chrono::seconds(5)};

  // Consumer groups and __consumer_offsets.
  int32_t offsets_partitions = 50;
  int32_t offsets_replication = 3;
  int64_t offsets_segment_bytes = 104'857'600;
  Duration offsets_retention{std::chrono::hours(7 * 24)};
  Duration offsets_retention_check{std::chrono::minutes(10)};
  Duration offsets_commit_timeout{std::chrono::seconds(5)};
  int32_t offset_metadata_max_bytes = 4096;
  Duration group_initial_rebalance_delay{std::chrono::seconds(3)};
  Duration group_min_session_timeout{std::chrono::seconds(6)};
  Duration group_max_session_timeout{std::chrono::minutes(30)};
  int32_t group_max_size = INT32_MAX;

  TransactionSettings transactions;
  ShareSettings shares;
  TierSettings tier;
  RegistrySettings registry;

  // By their broker-level keys. Values that were set at runtime override them.
  metadata::ConfigMap topic_defaults;
  metadata::ConfigMap topic_default_lines;  // where each default is set

  // Every entry of the file, for DescribeConfigs.
  metadata::ConfigMap file;

  // For advertised.listeners=auto. The daemon fills it in; it does not come from the file.
  HostFacts host;
  bool skip_bad_records = false;  // coordinator.skip.bad.records

  // Logged once at startup: keys without effect, and the risks of insecure listeners.
  std::vector<std::string> remarks;
  std::vector<std::string> warnings;  // the remarks about lines that lack their stated effect
  friend bool operator==(const BrokerConfig&, const BrokerConfig&) = default;
};

// `cores` determines the default of num.network.threads. The status lists all errors, one per line,
// each with its file, line number and fix.
absl::StatusOr<BrokerConfig> parse_config(const Properties& properties, int cores);

// Like parse_config(), but appends to `findings`. The result is valid only if none is an error.
BrokerConfig check_config(const Properties& properties, int cores,
                          std::vector<ConfigFinding>& findings);

}  // namespace barnabas::broker
