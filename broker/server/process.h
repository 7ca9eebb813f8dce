// A complete broker: the loops, sockets and disk, and the Broker built on them. The daemon has one
// instance, and `barnabas dev` several.
//
//   constructor -> (its threads: start, register) -> serving -> stop() -> ended -> destructor
//
// Instances can share a process because nothing here is global. Each has its own threads, file
// descriptors and locked data directory.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "broker/guard/guarded_disk.h"
#include "broker/migration/level_query.h"
#include "broker/server/broker.h"
#include "broker/server/broker_tls.h"
#include "broker/server/machine_sizes.h"
#include "broker/server/observation.h"
#include "broker/server/registry_port.h"
#include "broker/tier/open/opened_store.h"
#include "common/grpc/real_transport.h"
#include "common/metrics/conditions.h"
#include "common/net/event_loop.h"
#include "common/random.h"
#include "monitoring/operations_port.h"
#include "security/acl/authorizer.h"
#include "security/sasl/authenticator_threads.h"
#include "security/sasl/node_login.h"
#include "storage/disk/posix_disk.h"
#include "storage/disk/write_ring.h"

namespace barnabas::broker {

class BrokerProcess {
 public:
  // The callbacks run on the broker's metadata thread and must not block.
  struct Events {
    absl::AnyInvocable<void(const std::vector<Endpoint>&)> serving =
        [](const std::vector<Endpoint>&) {};  // gets the listeners' bound addresses
    // Called once. OK: a clean stop is complete. Otherwise: why this process must exit now.
    absl::AnyInvocable<void(const absl::Status&)> ended = [](const absl::Status&) {};
  };

  // Starts the broker asynchronously.
  BrokerProcess(BrokerConfig config, Events events);
  // After a clean stop. (After a failure a thread may hang in the kernel for ever: leave the
  // process with _exit instead.)
  ~BrokerProcess();
  BrokerProcess(const BrokerProcess&) = delete;
  BrokerProcess& operator=(const BrokerProcess&) = delete;

  // Thread-safe: a clean stop, which moves leaderships away first.
  void stop();

  // Other code in the process may access the broker only from this loop.
  EventLoop& metadata_loop() { return metadata_.loop(); }
  // On the metadata loop; nullptr until it has started.
  Broker* broker() { return broker_.get(); }
  // The endpoint for metrics and health (metrics.address); nullopt: disabled.
  std::optional<Endpoint> operations() const {
    return port_ == nullptr ? std::nullopt : std::optional<Endpoint>(port_->endpoint());
  }
  // Of schema.registry.listener; nullopt: disabled.
  std::optional<Endpoint> registry() const {
    return registry_port_ == nullptr ? std::nullopt : std::optional(registry_port_->endpoint());
  }
  // Thread-safe: the progress of the log recovery; empty once it is over.
  std::string recovery();
  // The loops that must stay responsive, for the watchdog. The metadata loop is first.
  std::vector<Executor*> loops();

 private:
  // The disk of one log directory, and the threads that wait for it.
  struct DiskThreads {
    explicit DiskThreads(const std::string& suffix);
    directories::DiskSeams seams();
    Executor& cleaner_loop(size_t number);

    LoopThread syncs;
    storage::PosixDisk disk{&syncs.loop()};
    std::unique_ptr<GuardedDisk> guard;  // null with one directory
    LoopThread background, files, upkeep;
    const std::string name_suffix;
    std::deque<LoopThread> cleaners;  // beside `background`; the metadata loop starts them
  };

  void start_once_migrated(BrokerConfig config, std::string host);
  void start(BrokerConfig config, const std::string& host);
  absl::Status open_port(const BrokerConfig& config);
  absl::Status open_registry_port(RegistrySettings& settings);
  absl::Status open_store(const TierSettings& settings);

  Events events_;
  const std::shared_ptr<Conditions> conditions_ = std::make_shared<Conditions>();
  const MachineSizes sizes_;
  const std::shared_ptr<const MemoryBudget> memory_;
  const std::unique_ptr<AuditLog> audit_;
  const std::unique_ptr<acl::Authorizer> authorizer_;  // null without authorizer.class.name
  sasl::AuthenticatorThreads logins_;
  const BrokerTls tls_;
  const std::unique_ptr<Random> random_;
  RealTransport transport_;
  std::deque<DiskThreads> disks_;
  std::vector<std::unique_ptr<LoopThread>> io_;
  std::vector<std::unique_ptr<storage::WriteRing>> rings_;  // one per io_ thread, if supported
  std::unique_ptr<tier::OpenedStore> store_;                // null without tiered storage
  tier::TierSeams tier_;
  // Both on the metadata loop, before broker_ starts on older data.
  std::unique_ptr<sasl::NodeLoginTransport> query_transport_;
  std::unique_ptr<LevelQuery> level_query_;
  std::unique_ptr<Broker> broker_;  // on the metadata loop, until all loops have stopped
  std::deque<LoopThread> workers_;
  std::vector<std::unique_ptr<LoopThread>> readers_;
  std::vector<std::unique_ptr<LoopThread>> store_threads_;
  std::unique_ptr<LoopThread> registry_thread_;  // the metadata loop starts it on first use
  // Likewise. The second one reads the mirrors' files and fetches their tokens.
  std::unique_ptr<LoopThread> mirror_thread_, mirror_files_thread_;
  LoopThread metadata_;
  std::shared_ptr<BrokerObservation> observation_;
  std::unique_ptr<http::OperationsPort> port_;
  std::unique_ptr<RegistryPort> registry_port_;
};

}  // namespace barnabas::broker
