#include "broker/server/process.h"

#include <absl/strings/str_join.h>
#include <glog/logging.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "broker/server/block_arena.h"
#include "broker/server/mirror_access.h"
#include "broker/server/tcp_limits.h"
#include "common/limits/memory_report.h"
#include "common/limits/refusal_report.h"
#include "common/limits/worker_pool.h"
#include "common/net/busy_loops.h"
#include "common/process/process.h"
#include "common/status.h"
#include "metadata/feature_levels.h"
#include "security/audit/audit_file.h"
#include "storage/format/newer_formats.h"

namespace barnabas::broker {
namespace {

// The reserve for other brokers, and the schema registry's port, each get this part of the reserved
// descriptors.
constexpr size_t kReservedFilesFraction = 8;
constexpr size_t kMaxReservedConnections = 1024;
// Lower than the network threads, but uploads must keep up with producers on a busy machine.
constexpr int kStoreThreadNiceness = 5;

TcpOptions tcp_options(const BrokerConfig& config, const MemoryBudget& memory,
                       const MachineSizes& sizes, Conditions& conditions) {
  TcpOptions tcp;
  tcp.max_frame_bytes = config.request_max_bytes;
  tcp.max_unfinished_bytes =
      config.queued_request_bytes > 0 ? static_cast<size_t>(config.queued_request_bytes) : SIZE_MAX;
  if (!config.file.contains("queued.max.request.bytes")) {
    tcp.max_unfinished_bytes =
        std::min(tcp.max_unfinished_bytes, memory.unfinished_request_bytes());
  }
  tcp.max_connections = std::min(config.max_connections, sizes.client_files);
  tcp.reserved_connections =
      std::min(sizes.reserved_files / kReservedFilesFraction, kMaxReservedConnections);
  tcp.max_connections_per_ip = config.max_connections_per_ip;
  tcp.max_unauthenticated = sizes.active_logins;
  tcp.max_handshakes = sizes.active_handshakes;
  tcp.handshake_threads = static_cast<size_t>(config.network_threads);
  tcp.idle_timeout = std::max(config.connections_idle, Duration::zero());
  tcp.send_buffer_bytes = config.send_buffer_bytes;
  tcp.receive_buffer_bytes = config.receive_buffer_bytes;
  apply_client_limits(config.client_limits, tcp, conditions);
  return tcp;
}

// On Linux, id 0 means the calling thread.
void lower_thread_priority() { ::setpriority(PRIO_PROCESS, 0, 10); }

}  // namespace

BrokerProcess::DiskThreads::DiskThreads(const std::string& suffix)
    : syncs("disk" + suffix),
      background("background" + suffix),
      files("files" + suffix),
      upkeep("upkeep" + suffix),
      name_suffix(suffix) {
  background.loop().post(lower_thread_priority);
}

Executor& BrokerProcess::DiskThreads::cleaner_loop(size_t number) {
  while (cleaners.size() < number) {
    const std::string name = "background" + name_suffix + "." + std::to_string(cleaners.size() + 1);
    cleaners.emplace_back(name).loop().post(lower_thread_priority);
  }
  return cleaners[number - 1].loop();
}

directories::DiskSeams BrokerProcess::DiskThreads::seams() {
  storage::Disk& used = guard != nullptr ? static_cast<storage::Disk&>(*guard) : disk;
  return {used,
          syncs.loop(),
          &background.loop(),
          &files.loop(),
          &upkeep.loop(),
          [this](const absl::Status& why) { return guard != nullptr ? guard->give_up(why) : why; },
          std::bind_front(&DiskThreads::cleaner_loop, this)};
}

BrokerProcess::BrokerProcess(BrokerConfig config, Events events)
    : events_(std::move(events)),
      sizes_(machine_sizes(config, process_memory_limit(), raise_file_limit())),
      memory_(make_broker_budget(config.memory, process_memory_limit())),
      audit_(open_audit_log(config.audit, config.directories.at(0),
                            "broker-" + std::to_string(config.node.value()))),
      authorizer_(acl::Authorizer::make(config.authorizer, *audit_)),
      tls_(config, *audit_),
      random_(system_random()),
      transport_(tls_.add_to(tcp_options(config, *memory_, sizes_, *conditions_)),
                 tls_.grpc_options()),
      metadata_("metadata") {
  config.tail_cache_bytes = sizes_.tail_cache_bytes;
  config.open_segment_files = sizes_.open_segment_files;
  config.sasl.max_checks = std::max(config.sasl.max_checks, sizes_.active_logins);
  const std::vector<std::string> paths = config.directories;
  const bool guarded = config.isolates_hangs();
  for (size_t i = 0; i < paths.size(); ++i) {
    DiskThreads& one = disks_.emplace_back(i == 0 ? "" : "-" + std::to_string(i));
    if (guarded) one.guard = std::make_unique<GuardedDisk>(one.disk, config.flush_lag_max);
  }
  for (size_t i = 0; i < sizes_.reader_threads; ++i) {
    readers_.push_back(std::make_unique<LoopThread>("read-" + std::to_string(i)));
  }
  const size_t workers = WorkerPool::allowed_workers(config.worker_threads, memory_->bytes());
  LOG_IF(INFO, workers < config.worker_threads)
      << "starting " << workers << " of the " << config.worker_threads
      << " threads of num.io.threads: each needs " << (WorkerPool::kBudgetPerWorker >> 20)
      << " MiB of client.memory.max.bytes, and the limit is " << WorkerPool::kMaxWorkers;
  for (size_t i = 0; i < workers; ++i) workers_.emplace_back("worker-" + std::to_string(i));
  for (int i = 0; i < config.network_threads; ++i) {
    io_.push_back(
        std::make_unique<LoopThread>("io-" + std::to_string(i), [this, guarded](EventLoop& loop) {
          if (guarded) return;  // submitting a write to a frozen file system can block
          std::unique_ptr<storage::WriteRing> ring = storage::WriteRing::make(loop);
          if (ring == nullptr) return;
          for (DiskThreads& one : disks_) one.disk.use(loop, *ring);
          rings_.push_back(std::move(ring));
        }));
  }
  if (tls_.overrides_logins()) {
    config.broker_login.reset();
    config.logins_may_be_brokers = false;
    config.warnings.emplace_back(
        "sasl.mechanism.*.protocol: has no effect: this broker has a node certificate");
    LOG(WARNING) << config.warnings.back();
  }
  if (!tls_.logs_in_at_controllers()) config.controller_login.reset();
  absl::Status status = tls_.status();
  // A missing key store is a wrong setting, unlike a host name that is not found yet.
  if (absl::IsNotFound(status)) status = absl::InvalidArgumentError(status.message());
  for (size_t i = 0; i < paths.size() && status.ok(); ++i) {
    status = storage::check_formats(disks_[i].disk, paths[i], metadata::kNewestMetadataVersion);
  }
  if (status.ok() &&
      (!config.sasl.listeners.empty() || config.metrics_tls.has_value() ||
       config.registry.reads_logins() || !config.sasl.delegation.secret_key.empty())) {
    status = logins_.start(config.sasl, *audit_, config.network_threads);
  }
  if (status.ok() && config.tier.enabled()) status = open_store(config.tier);
  if (status.ok()) status = open_port(config);
  if (status.ok() && config.registry.listener) status = open_registry_port(config.registry);
  if (!status.ok()) {
    metadata_.loop().post([this, status] { events_.ended(status); });
    return;
  }
  config.host = read_host_facts();
  std::string host = reachable_host(config.controllers);
  metadata_.loop().post([this, config = std::move(config), host = std::move(host)]() mutable {
    start_once_migrated(std::move(config), std::move(host));
  });
}

BrokerProcess::~BrokerProcess() {
  logins_.stop();
  port_.reset();
  registry_port_.reset();
  for (auto& thread : io_) thread->stop();
  for (LoopThread& thread : workers_) thread.stop();
  for (auto& thread : readers_) thread->stop();
  if (store_ != nullptr) store_->cancel();
  for (auto& thread : store_threads_) thread->stop();
  metadata_.stop();
  for (LoopThread* thread :
       {registry_thread_.get(), mirror_thread_.get(), mirror_files_thread_.get()}) {
    if (thread != nullptr) thread->stop();
  }
  if (broker_ != nullptr) broker_->log_dirs().stop_compaction();
  for (DiskThreads& one : disks_) {
    for (LoopThread& cleaner : one.cleaners) cleaner.stop();
    for (LoopThread* thread : {&one.files, &one.upkeep, &one.syncs, &one.background})
      thread->stop();
  }
  level_query_.reset();
  broker_.reset();
}

std::vector<Executor*> BrokerProcess::loops() {
  std::vector<Executor*> out = {&metadata_.loop()};
  for (auto& thread : io_) out.push_back(&thread->loop());
  return out;
}

std::string BrokerProcess::recovery() {
  return observation_ == nullptr ? "" : absl::StrJoin(observation_->startup().reasons(), "; ");
}

absl::Status BrokerProcess::open_store(const TierSettings& settings) {
  absl::StatusOr<std::unique_ptr<tier::OpenedStore>> store =
      tier::OpenedStore::open(settings, system_clock(), *random_);
  if (!store.ok()) return annotate(store.status(), "the remote.storage.* settings");
  store_ = *std::move(store);
  for (const std::string& warning : store_->warnings()) LOG(WARNING) << warning;
  conditions_->set_setting_warnings(store_->warnings());
  tier_.objects = &store_->objects();
  const auto add_threads = [this](const std::string& name, int count, std::vector<Executor*>& to) {
    for (int i = 0; i < count; ++i) {
      store_threads_.push_back(std::make_unique<LoopThread>(name + std::to_string(i)));
      to.push_back(&store_threads_.back()->loop());
      to.back()->post([] {
        ::setpriority(PRIO_PROCESS, 0, kStoreThreadNiceness);
        use_block_arena();
      });
    }
  };
  add_threads("tier-copy-", settings.copier_threads, tier_.copy_loops);
  add_threads("tier-read-", settings.reader_threads, tier_.read_loops);
  return absl::OkStatus();
}

// Runs before the broker starts, so that the port can report the progress of a slow startup.
absl::Status BrokerProcess::open_port(const BrokerConfig& config) {
  std::vector<http::Observed::Loop> loops = {{"metadata", &metadata_.loop()}};
  for (size_t i = 0; i < io_.size(); ++i) {
    loops.push_back({"io-" + std::to_string(i), &io_[i]->loop()});
  }
  observation_ =
      std::make_shared<BrokerObservation>(config.node, std::move(loops), &transport_.tcp());
  const http::OperationsOptions parts{.authorizer = authorizer_.get(),
                                      .audit = audit_.get(),
                                      .authenticator = logins_.authenticator(),
                                      .tls = tls_.metrics(),
                                      .certificates = &tls_.contexts(),
                                      .conditions = conditions_.get(),
                                      .memory = memory_.get()};
  http::watch_security(parts, *conditions_);
  watch_memory(memory_, system_clock(), *conditions_);
  watch_refusals(*conditions_);
  conditions_->set_setting_warnings(config.warnings);
  conditions_->set_open_listeners(config.remarks);
  conditions_->set(Condition::kTemporaryDirectory, "", config.temporary_data);
  LOG_IF(WARNING, !config.temporary_data.empty()) << config.temporary_data;
  conditions_->watch([this](Conditions::Raise raise) { tls_.raise_conditions(raise); });
  if (const uint64_t files = raise_file_limit(); files < kAdvisedFiles) {
    conditions_->set(Condition::kFewOpenFiles, "", "the limit is " + std::to_string(files));
  }
  if (!config.metrics_address.has_value()) return absl::OkStatus();
  ASSIGN_OR_RETURN(port_,
                   http::OperationsPort::start(*config.metrics_address, observation_, parts));
  port_->publish_address(config.directories.at(0));
  return absl::OkStatus();
}

absl::Status BrokerProcess::open_registry_port(RegistrySettings& settings) {
  auto port = std::make_unique<RegistryPort>(settings, logins_.authenticator(),
                                             sizes_.reserved_files / kReservedFilesFraction);
  RETURN_IF_ERROR(port->reserve(tls_.registry()));
  settings.listener->port = port->endpoint().port;
  registry_port_ = std::move(port);
  return absl::OkStatus();
}

void BrokerProcess::start_once_migrated(BrokerConfig config, std::string host) {
  std::optional<OldDirectory> old;
  for (size_t i = 0; i < disks_.size() && !old.has_value(); ++i) {
    old = find_old_directory(disks_[i].disk, config.directories[i]);
  }
  if (!old.has_value()) return start(std::move(config), host);
  Transport* transport = &transport_;
  if (config.controller_login.has_value()) {
    query_transport_ = std::make_unique<sasl::NodeLoginTransport>(
        transport_, controller_login_options(config, conditions_));
    transport = query_transport_.get();
  }
  level_query_ = std::make_unique<LevelQuery>(
      config.node, *old, config.controllers, *transport, metadata_.loop(), *random_,
      [this, config, host = std::move(host)](const absl::Status& status) mutable {
        level_query_.reset();
        status.ok() ? start(std::move(config), host) : events_.ended(status);
      });
}

void BrokerProcess::start(BrokerConfig config, const std::string& host) {
  std::vector<Executor*> io_loops;
  for (auto& thread : io_) io_loops.push_back(&thread->loop());
  std::vector<Executor*> read_loops;
  read_loops.reserve(readers_.size());
  for (auto& thread : readers_) read_loops.push_back(&thread->loop());
  BrokerEvents events;
  events.serving = [this] { events_.serving(broker_->endpoints()); };
  events.ended = [this](const absl::Status& status) { events_.ended(status); };
  std::vector<directories::DiskSeams> disks;
  for (DiskThreads& one : disks_) disks.push_back(one.seams());
  BrokerSeams seams{transport_, *random_, metadata_.loop(), io_loops, std::move(disks)};
  seams.recovery = &observation_->recovery();
  seams.io_can_write = rings_.size() == io_.size();
  seams.read_loops = read_loops;
  seams.authorizer = authorizer_.get();
  seams.authenticator = logins_.authenticator();
  seams.audit = audit_.get();
  seams.conditions = conditions_;
  for (LoopThread& thread : workers_) seams.worker_loops.push_back(&thread.loop());
  seams.memory = memory_;
  seams.tier = tier_;
  seams.start_registry_loop = [this]() -> Executor& {
    registry_thread_ = std::make_unique<LoopThread>("registry");
    metadata_.loop().post([this] {
      if (registry_port_ == nullptr) return;
      const absl::Status opened = registry_port_->open(broker_->registry());
      if (!opened.ok()) events_.ended(opened);
    });
    return registry_thread_->loop();
  };
  seams.start_mirror_loop = [this]() -> Executor& {
    mirror_files_thread_ = std::make_unique<LoopThread>("mirror-files");
    mirror_thread_ = std::make_unique<LoopThread>("mirror");
    return mirror_thread_->loop();
  };
  seams.open_source = [this](const metadata::MirrorLink& link, auto done) {
    Executor& files = mirror_files_thread_->loop();
    files.post([&files, link, done = std::move(done)]() mutable {
      done(open_mirror_access(link, files));
    });
  };
  seams.network.use_stores = std::bind_front(&BrokerTls::use_stores, &tls_);
  seams.network.limit_connections = [this](const BrokerConfig& changed) {
    // Not on the metadata loop, because it looks up host names. One thread keeps the order.
    workers_.front().loop().post([this, changed] {
      transport_.tcp().set_connection_limits(tcp_options(changed, *memory_, sizes_, *conditions_));
    });
  };
  // Flush rounds begin and end on the network threads.
  seams.was_busy = [loops = std::make_shared<BusyLoops>(io_loops)] { return loops->check(); };
  auto started = Broker::start(std::move(config), std::move(seams), std::move(events), host);
  if (!started.ok()) return events_.ended(started.status());
  broker_ = *std::move(started);
  // Recovery is over. Its syncs can take minutes on a sound disk.
  for (DiskThreads& one : disks_) {
    if (one.guard != nullptr) one.guard->arm();
  }
  observation_->show(*broker_);
}

void BrokerProcess::stop() {
  metadata_.loop().post([this] {
    level_query_.reset();
    if (broker_ == nullptr) return events_.ended(absl::OkStatus());
    if (registry_port_ != nullptr) registry_port_->close();
    broker_->stop();
  });
}

}  // namespace barnabas::broker
