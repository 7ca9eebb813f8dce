// A broker, built on the interfaces in BrokerSeams. The daemon supplies real loops and disks; the
// simulator supplies one executor for everything.
//
//   start(): lock and read the directories, recover the replicas
//     -> register (a new incarnation, which fences the old one; S9)
//     -> the epoch is durable (S10) -> follow the image until it has reached the registration
//     -> listeners -> unfenced: serving
//   stop(): leaderships are moved away (bounded) -> connections -> logs -> clean marker, last
//
// The last disk failing or hanging (S20), a final refusal by the controller or a similar fatal
// error calls events.ended with the reason, and the process must exit. The controller sees the
// session close and moves the broker's leaderships. Everything below runs on the metadata loop.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/api/auto_creation.h"
#include "broker/api/fetch_session.h"
#include "broker/api/producer_ids.h"
#include "broker/api/reader_pool.h"
#include "broker/api/services.h"
#include "broker/clients/client_table.h"
#include "broker/clients/telemetry.h"
#include "broker/config/config.h"
#include "broker/group/coordinator.h"
#include "broker/metrics/remote_offsets.h"
#include "broker/mirror/replica/copy_takeover.h"
#include "broker/mirror/source/source.h"
#include "broker/network/server.h"
#include "broker/partition/partitions.h"
#include "broker/server/log_reporter.h"
#include "broker/server/runtime_settings.h"
#include "broker/server/volumes.h"
#include "broker/session/session.h"
#include "broker/tier/service.h"
#include "broker/transaction/service/service.h"
#include "common/executor.h"
#include "common/limits/fair_runner.h"
#include "common/limits/memory_budget.h"
#include "common/metrics/conditions.h"
#include "common/random.h"
#include "common/transport.h"
#include "storage/disk/disk.h"

namespace barnabas::mirror {
class Service;
}

namespace barnabas::registry {
class Service;
}

namespace barnabas::share {
class Service;
}

namespace barnabas::broker {

struct BrokerSeams {
  Transport& transport;
  storage::Disk& disk;
  Random& random;
  Executor& metadata_loop;
  std::vector<Executor*> io_loops;
  Executor& disk_loop;                              // flushes
  partition::RecoveryProgress* recovery = nullptr;  // receives the progress of start()
  Executor* background_loop = nullptr;              // compaction, scrubbing; nullptr: none
  bool io_can_write = false;  // each of io_loops has a write ring, so it writes without blocking
  // Threads for blocking disk calls (decision 0019). Without them, the loops above block.
  Executor* files_loop = nullptr;
  Executor* upkeep_loop = nullptr;
  std::vector<Executor*> read_loops{};
  sasl::Authenticator* authenticator = nullptr;  // needed if a listener requires SASL
  acl::Authorizer* authorizer = nullptr;         // needed if the config has one
  AuditLog* audit = &no_audit_log();
  std::shared_ptr<Conditions> conditions = std::make_shared<Conditions>();
  Executor* worker_loop = nullptr;  // for long requests; nullptr: the network threads
  std::shared_ptr<const MemoryBudget> memory = nullptr;  // nullptr: nothing is charged
  // Called once a second: whether work, and not the disk, has held up a loop since the last call.
  std::function<bool()> was_busy = [] { return false; };
  tier::TierSeams tier{};
  // For BrokerConfig::more_directories. The disk and its loops above serve the first directory.
  std::vector<DiskSeams> more_disks{};
  Volumes::GiveUp give_up_disk = [](size_t, const absl::Status& why) { return why; };
  // Called once, if the schema registry is used. Empty: it runs on the metadata loop.
  std::function<Executor&()> start_registry_loop{};
  // Likewise, for the first mirror.
  std::function<Executor&()> start_mirror_loop{};
  // Empty: mirrors reach their sources over `transport`, without a login.
  mirror::OpenAccess open_source{};
  NetworkSeams network{};
};

struct BrokerEvents {
  absl::AnyInvocable<void()> serving = [] {};
  // Called once. OK: a clean stop is complete. Else: why the process must exit now.
  absl::AnyInvocable<void(absl::Status)> ended = [](absl::Status) {};
};

class Broker final : public SessionEvents {
 public:
  // Runs the startup until registration, and blocks on the disk. `reachable_host` is the local
  // address of the route to the cluster. Listeners that are bound to all addresses register it.
  static absl::StatusOr<std::unique_ptr<Broker>> start(BrokerConfig config, BrokerSeams seams,
                                                       BrokerEvents events,
                                                       std::string reachable_host);
  // Only after the loops have stopped or, if all loops are one, on that loop after `ended`.
  ~Broker();

  // A clean stop; `ended` follows.
  void stop();

  const api::RequestMetrics& metrics() const { return metrics_; }
  // The listeners' bound addresses, with the actual port where port 0 was configured.
  const std::vector<Endpoint>& endpoints() const { return endpoints_; }
  partition::Partitions& partitions() { return *partitions_; }
  const quota::Quotas& quotas() const { return *quotas_; }
  Session& session() { return *session_; }
  group::Coordinator& groups() { return *groups_; }
  transaction::Coordinator& transactions() { return transactions_->coordinator(); }
  share::Service& shares() { return *shares_; }
  registry::Service& registry() { return *registry_; }
  const mirror::Service& mirrors() const { return *mirrors_; }
  const tier::Service& tier() const { return *tier_; }
  clients::ClientTable& client_table() { return *client_table_; }
  const clients::Telemetry& telemetry() const { return *telemetry_; }
  RemoteOffsets& remote_offsets() { return *remote_offsets_; }
  const Volumes& volumes() const { return volumes_; }
  bool is_serving() const { return phase_ == Phase::kServing; }
  bool is_stopping() const { return phase_ == Phase::kStopping || phase_ == Phase::kEnded; }
  bool is_fenced() const { return fenced_; }
  BrokerEpoch epoch() const { return epoch_; }
  const std::string& cluster_id() const { return options_.cluster_id; }

 private:
  enum class Phase { kStarting, kCaughtUp, kServing, kStopping, kEnded };

  Broker(BrokerConfig config, BrokerSeams seams, BrokerEvents events, std::string reachable_host);

  absl::Status open_directories();
  absl::Status check_listeners();
  absl::Status open_listeners(bool chosen_by_kernel);
  void offer_defaults(Task then);
  void serve();
  std::vector<metadata::ListenerAddress> registered_listeners() const;
  void make_parts();
  void make_session();
  void make_replicas();
  void make_registry();
  void make_mirrors();
  void epoch_written(const absl::Status& status);
  void update_logins(const metadata::Image& image, const metadata::Delta& delta);

  absl::Status registered(const std::string& cluster_id, BrokerEpoch epoch) override;
  void controllers_changed(const std::vector<Endpoint>& controllers) override;
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool own) override;
  void when_replicas_open(Task then) override;
  void caught_up() override;
  void fenced(bool fenced) override;
  void proposal_answered(const partition::InSyncProposal& proposal,
                         kafka::ErrorCode error) override;
  void may_shut_down() override;
  void refused(absl::Status why) override;

  // Logs warnings about this broker's advertised addresses. Runs when the broker starts to serve,
  // and when the dynamic setting changes (metadata/advertised.h).
  void check_advertised_addresses(const metadata::Image& image);
  void tick();
  void close_connections();
  void close_logs();
  void end(absl::Status why);

  const BrokerConfig config_;
  BrokerSeams seams_;
  BrokerEvents events_;
  const std::string reachable_host_;
  std::unique_ptr<Random> random_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
  Phase phase_ = Phase::kStarting;
  bool image_has_registration_ = false;  // the image includes this registration (S8)
  bool epoch_durable_ = false;
  bool image_is_usable_ = false;  // image_has_registration_ && epoch_durable_
  std::vector<Task> awaiting_epoch_;
  bool fenced_ = true;
  bool defaults_due_ = false;          // the file's topic defaults may need publishing
  std::vector<std::string> shadowed_;  // the logged warnings about overridden topic defaults
  std::string advertised_;             // the dynamic advertised.listeners last checked, or empty

  peer::Dialer dialer_{seams_.transport};
  std::unique_ptr<Transport> login_transport_;  // null unless this broker logs in at controllers
  api::Options options_;
  api::RequestMetrics metrics_;
  replication::LostLeaders lost_leaders_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  LogReporter log_reporter_{config_.node};
  mirror::MirrorFeature mirror_feature_;

  std::unique_ptr<RuntimeSettings> runtime_;
  std::shared_ptr<clients::ClientTable> client_table_;
  std::unique_ptr<clients::Telemetry> telemetry_;
  // Before the parts that use it, so that it outlives them and their jobs.
  Volumes volumes_{config_, seams_.metadata_loop, *seams_.conditions, seams_.give_up_disk};
  std::unique_ptr<Session> session_;
  std::unique_ptr<tier::Service> tier_;
  // Owned by `volumes_`, and destroyed at this place: before the parts above, after those below.
  std::unique_ptr<directories::DirectorySet, std::function<void(void*)>> partitions_{
      nullptr, [this](void*) { volumes_.drop_parts(); }};
  std::unique_ptr<api::FetchSessions> fetch_sessions_;
  std::unique_ptr<api::ProducerIds> producer_ids_;
  std::unique_ptr<api::AutoCreation> auto_creation_;
  std::unique_ptr<group::Coordinator> groups_;
  std::unique_ptr<registry::Service> registry_;
  std::shared_ptr<RemoteOffsets> remote_offsets_;
  std::unique_ptr<api::ReaderPool> readers_;
  std::shared_ptr<FairRunner> worker_;
  std::shared_ptr<quota::Quotas> quotas_;
  std::unique_ptr<api::Services> services_;
  std::unique_ptr<transaction::Service> transactions_;
  std::unique_ptr<share::Service> shares_;
  std::unique_ptr<mirror::Service> mirrors_;
  std::unique_ptr<network::Server> server_;
  std::vector<Endpoint> endpoints_;
  TimerId tick_timer_ = 0;
  Instant ticked_;
  TimerId stop_timer_ = 0;
};

}  // namespace barnabas::broker
