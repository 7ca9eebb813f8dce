// The services that all handlers of a broker share. All are thread-safe, so a connection on any
// loop may use them.

#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/api/current_settings.h"
#include "broker/api/log_levels.h"
#include "broker/api/networks.h"
#include "broker/api/request_metrics.h"
#include "broker/api/unreached_clients.h"
#include "broker/config/advertised_map.h"
#include "broker/config/host_facts.h"
#include "broker/config/registry_settings.h"
#include "broker/partition/log_dir_access.h"
#include "broker/partition/partitions.h"
#include "broker/replication/lost_leaders.h"
#include "broker/session/controller_session.h"
#include "common/audit_log.h"
#include "common/clock.h"
#include "common/config/access_config.h"
#include "common/ids.h"
#include "metadata/image.h"

namespace barnabas {
class MemoryBudget;
class WorkerPool;
}  // namespace barnabas

namespace barnabas::acl {
class Authorizer;
}

namespace barnabas::clients {
class ClientTable;
class Telemetry;
}  // namespace barnabas::clients

namespace barnabas::group {
class Coordinator;
}

namespace barnabas::quota {
class Quotas;
}

namespace barnabas::registry {
class Service;
}

namespace barnabas::sasl {
class Authenticator;
}

namespace barnabas::share {
class Service;
class StateAdmin;
}  // namespace barnabas::share

namespace barnabas::transaction {
class Service;
}

namespace barnabas::api {

class AutoCreation;
class FetchSessions;
class ProducerIds;
class ReaderPool;
class SourceRelay;
class TransactionVerifier;

struct Options {
  BrokerId self;
  std::string cluster_id;
  CurrentSettings settings;
  bool advertise_reached = true;  // advertised.listeners=auto
  AuthorizerConfig access;
  bool brokers_use_plaintext = true;  // the inter-broker listener's protocol is PLAINTEXT
  struct BrokerLogins {
    bool enabled = false;
    std::string listener;   // the inter-broker listener
    std::string principal;  // this broker's own login; empty if it has none
  } broker_logins;
  std::vector<broker::AdvertisedRule> advertised_map;
  broker::HostFacts host;
  std::vector<std::string> single_address_listeners;  // not bound to a wildcard address
  broker::RegistrySettings registry;
  std::shared_ptr<GuessLog> guesses = std::make_shared<GuessLog>();
  std::shared_ptr<UnreachedClients> unreached = std::make_shared<UnreachedClients>();
  bool rack_aware_fetch = false;  // replica.selector.class=...RackAwareReplicaSelector
  // For DescribeConfigs. `file`: the settings in this broker's file. `chosen`: the values computed
  // at startup for keys that have no constant default.
  metadata::ConfigMap file;
  metadata::ConfigMap chosen;
  metadata::ConfigMap topic_defaults;  // from the file, under their broker-level keys
  // The longest wait of a parked fetch, whatever the client requests.
  Duration fetch_wait_max{std::chrono::minutes(5)};
  // The same limit for a parked produce or a forwarded request.
  Duration request_timeout_max{std::chrono::minutes(10)};
};

using partition::DiskState;

struct Services {
  const Options& options;
  broker::ControllerSession& session;
  partition::Partitions& partitions;
  const Clock& clock;
  FetchSessions& fetch_sessions;
  ProducerIds& producer_ids;
  AutoCreation& auto_creation;
  const DiskState& disk;  // of all log directories together
  partition::LogDirAccess& log_dirs;
  RequestMetrics& metrics;
  replication::LostLeaders& lost_leaders;
  group::Coordinator& groups;
  registry::Service& registry;
  quota::Quotas& quotas;
  clients::ClientTable& client_table;
  clients::Telemetry& telemetry;

  // The transaction and share services are built on this struct, and then enter themselves. These
  // are nullptr only in tests that do without them.
  TransactionVerifier* verifier = nullptr;
  transaction::Service* transactions = nullptr;
  share::Service* shares = nullptr;
  share::StateAdmin* share_states = nullptr;
  SourceRelay* source_relay = nullptr;  // likewise, of the mirrors

  ReaderPool* readers = nullptr;  // nullptr: handlers wait for uncached reads themselves
  sasl::Authenticator* authenticator = nullptr;          // nullptr: no listener requires SASL
  acl::Authorizer* authorizer = nullptr;                 // nullptr: every request is allowed
  AuditLog* audit = &no_audit_log();                     // never null
  std::shared_ptr<const MemoryBudget> memory = nullptr;  // nullptr: nothing is charged
  WorkerPool* workers = nullptr;  // for long work; nullptr: network threads do it themselves
  std::shared_ptr<LogLevels> log_levels = std::make_shared<LogLevels>();
  // Whether this broker could use these metadata::runtime_values(). It may read key stores.
  std::function<absl::Status(const metadata::ConfigMap&)> check_runtime_values =
      [](const metadata::ConfigMap&) { return absl::OkStatus(); };
};

// The loops on which handlers run: `network_loops`, and the workers'.
std::vector<Executor*> handler_loops(const Services& services,
                                     std::vector<Executor*> network_loops);

}  // namespace barnabas::api
