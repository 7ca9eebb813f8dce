#include "controller/server/process.h"

#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <filesystem>
#include <string>
#include <utility>

#include "common/limits/memory_report.h"
#include "common/limits/refusal_report.h"
#include "common/process/process.h"
#include "common/status.h"
#include "controller/rpc/admin_service.h"
#include "controller/server/bootstrap.h"
#include "controller/server/caller_login.h"
#include "controller/server/grpc_tools.h"
#include "controller/server/hand_over.h"
#include "metadata/feature_levels.h"
#include "metadata/newer_records.h"
#include "proto/admin.pb.h"
#include "raft/store/newer_files.h"
#include "security/audit/audit_file.h"
#include "security/sasl/login_config.h"
#include "security/sasl/node_login.h"
#include "storage/disk/error_policy.h"
#include "storage/format/newer_formats.h"

namespace barnabas::controller {
namespace {

Options controller_options(const ControllerConfig& config, storage::DataDirectory& directory) {
  Options options;
  options.self = config.node;
  options.endpoints = config.voters;
  options.machine = config.machine;
  options.is_loopback = is_loopback_address(config.listen.host);
  options.brokers.liveness.session_timeout = config.session_timeout;
  options.brokers.health.max_proof = config.max_health_proof;
  options.limits.may_delete_topics = config.delete_topics;
  options.balance_leaders = config.balance_leaders;
  options.balance_delay = config.balance_delay;
  options.broker_defaults = config.broker_defaults;
  options.broker_default_lines = config.broker_default_lines;
  options.level_finalized = [&directory](int32_t level) {
    const absl::Status status = directory.record_metadata_version(level);
    LOG_IF(WARNING, !status.ok()) << "metadata.version " << level
                                  << " is recorded at the next start: " << status;
  };
  return options;
}

raft::Options raft_options(const ControllerConfig& config, storage::DataDirectory& directory,
                           const Bootstrap& bootstrap) {
  raft::Options options;
  options.self = config.node;
  for (const auto& [id, endpoint] : config.voters) options.peers.push_back({id, Uuid(), endpoint});
  options.directory = config.directory;
  options.directory_id = directory.identity().directory_id;
  options.cluster_id = directory.identity().cluster_id;
  options.required_cluster_id = bootstrap.cluster_id;
  options.joined = [&directory](const std::string& id) { return directory.join_cluster(id); };
  options.heartbeat = config.quorum_heartbeat;
  options.election_timeout_min = config.election_timeout_min;
  options.election_timeout_max = config.election_timeout_max;
  options.snapshot_after_bytes = config.snapshot_after_bytes;
  options.min_level = metadata::kOldestMetadataVersion;
  options.max_level = metadata::kNewestMetadataVersion;
  return options;
}

absl::Status refuse_newer_files(storage::Disk& disk, const std::string& directory) {
  RETURN_IF_ERROR(storage::check_formats(disk, directory, metadata::kNewestMetadataVersion));
  return raft::check_files(disk, directory, [](std::string_view payload) {
    proto::Decision decision;
    if (!decision.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
      return absl::FailedPreconditionError("the metadata has an entry of an unknown format");
    }
    return metadata::check_supported(decision.records());
  });
}

GrpcOptions with_memory(GrpcOptions options, std::shared_ptr<const MemoryBudget> memory) {
  options.memory = std::move(memory);
  return options;
}

// The Raft log, the snapshots and the store hold the users' SCRAM keys. Other local users may still
// read the process's logs and the files beside them.
void remove_world_permissions(const std::string& directory, Conditions& conditions) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name != "log" && name != "snapshots" && !name.starts_with("store") &&
        !name.starts_with("before-recovery")) {
      continue;
    }
    std::error_code refused;
    fs::permissions(at->path(), fs::perms::others_all, fs::perm_options::remove, refused);
    if (!refused) continue;
    const std::string detail = at->path().string() + ": " + refused.message();
    LOG(WARNING) << "other local users may read " << detail;
    conditions.set(Condition::kCredentialsReadable, name, detail);
  }
}

}  // namespace

ControllerProcess::ControllerProcess(ControllerConfig config, Events events)
    : config_(std::move(config)),
      events_(std::move(events)),
      memory_(make_controller_budget(config_.memory, process_memory_limit())),
      audit_(open_audit_log(config_.audit, config_.directory,
                            "controller-" + std::to_string(config_.node.value()))),
      authorizer_(acl::Authorizer::make(config_.authorizer, *audit_)),
      tls_(config_, *audit_, authorizer_.get()),
      thread_("controller"),
      random_(system_random()),
      transport_({}, with_memory(tls_.grpc_options(), memory_)) {
  raise_file_limit();
  absl::Status port = tls_.status();
  // A missing key store is a wrong setting, unlike a host name that is not found yet.
  if (absl::IsNotFound(port)) port = absl::InvalidArgumentError(port.message());
  if (port.ok()) port = refuse_newer_files(disk_, config_.directory);
  if (port.ok()) port = start_logins();
  if (port.ok()) port = open_port();
  thread_.loop().post([this, port] {
    if (!port.ok()) return events_.ended(port);
    begin();
  });
}

ControllerProcess::~ControllerProcess() {
  logins_.stop();
  port_.reset();
  thread_.stop();
  listening_.reset();
  if (store_ == nullptr) return;
  if (const absl::Status status = store_->flush(); !status.ok()) LOG(ERROR) << status;
}

std::string ControllerProcess::recovery() {
  return observation_ == nullptr ? "" : absl::StrJoin(observation_->startup().reasons(), "; ");
}

absl::Status ControllerProcess::start_logins() {
  if (config_.login.has_value() && !nodes_log_in()) {
    const std::string warning = std::string(sasl::kControllerMechanismKey) +
                                ": has no effect: this controller has a node certificate";
    LOG(WARNING) << warning;
    conditions_->set_setting_warnings({warning});
  }
  if (!nodes_log_in()) {
    const bool has_tls = config_.tls.has_value() || config_.metrics_tls.has_value();
    return has_tls ? logins_.start(config_.sasl, *audit_) : absl::OkStatus();
  }
  sasl::ServerSettings settings = config_.sasl;
  settings.header.plain_users.emplace(config_.login->user, config_.login->password);
  RETURN_IF_ERROR(logins_.start(settings, *audit_));
  if (!config_.authorizer.strict && !config_.tls.has_value()) {
    const std::string warning =
        "SASL is NOT ENFORCED for admin calls at this controller until security.strict=true";
    LOG(WARNING) << warning;
    conditions_->set_setting_warnings({warning});
  }
  login_transport_ = std::make_unique<sasl::NodeLoginTransport>(
      transport_, sasl::NodeLoginOptions{
                      *config_.login, conditions_, logins_.authenticator(), config_.node_users,
                      [this](const std::string& detail) { controller_->login_failed(detail); }});
  return absl::OkStatus();
}

absl::Status ControllerProcess::open_port() {
  observation_ =
      std::make_shared<ControllerObservation>(config_.node, config_.directory, thread_.loop());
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
  conditions_->set_setting_warnings(config_.warnings);
  conditions_->set_open_listeners(config_.remarks);
  conditions_->set(Condition::kTemporaryDirectory, "", config_.temporary_data);
  LOG_IF(WARNING, !config_.temporary_data.empty()) << config_.temporary_data;
  if (config_.tls.has_value() && config_.accepts_plaintext) {
    conditions_->set(Condition::kPlaintextListener, "", "controller.listener.mixed.protocols=true");
  }
  if (!config_.metrics_address.has_value()) return absl::OkStatus();
  ASSIGN_OR_RETURN(port_,
                   http::OperationsPort::start(*config_.metrics_address, observation_, parts));
  port_->publish_address(config_.directory);
  return absl::OkStatus();
}

// Retries the start while the disk is full, so a restarted controller recovers without an operator,
// as a running one does. The other controllers run the quorum meanwhile.
void ControllerProcess::begin() {
  constexpr auto kRetryInterval = std::chrono::seconds(1);
  if (stopping_) return;
  const absl::Status status = start();
  if (status.ok()) return;
  if (directory_ == nullptr || !storage::lacks_room(status)) return events_.ended(status);
  LOG_IF(ERROR, !std::exchange(lacks_space_, true))
      << status.message() << ": this controller waits until that is done";
  thread_.loop().after(kRetryInterval, [this] { begin(); });
}

absl::Status ControllerProcess::start() {
  if (directory_ == nullptr) {
    ASSIGN_OR_RETURN(directory_, storage::DataDirectory::open(disk_, config_.directory,
                                                              config_.node.value(), *random_));
  }
  ASSIGN_OR_RETURN(const Bootstrap bootstrap, read_bootstrap(disk_, config_.directory));
  RETURN_IF_ERROR(load_store(bootstrap.users));
  controller_->on_fatal([this](const absl::Status& status) { events_.fatal(status); });
  ASSIGN_OR_RETURN(
      node_, raft::Node::start(raft_options(config_, *directory_, bootstrap), disk_, transport(),
                               thread_.loop(), *random_, controller_->machine()));
  remove_world_permissions(config_.directory, *conditions_);
  node_->on_fatal([this](const absl::Status& status) { events_.fatal(status); });
  controller_->attach(*node_);
  serve_admin();
  serve_grpc_tools(transport_.grpc(), thread_.loop(), *observation_);

  ASSIGN_OR_RETURN(
      listening_,
      transport().listen(config_.listen, {Channel::kRaft, Channel::kRaftBulk, Channel::kController},
                         {&thread_.loop()}, [this](Channel channel, LinkPtr link) {
                           if (channel == Channel::kController) {
                             controller_->accept(std::move(link));
                           } else {
                             node_->accept(channel, std::move(link));
                           }
                         }));
  LOG(INFO) << "controller " << config_.node << " listens on " << listening_->endpoint();
  observation_->show(*controller_, *node_);
  events_.listening(listening_->endpoint());
  return absl::OkStatus();
}

// A damaged store is set aside and rebuilt. That is safe: the Raft log and snapshots have its data.
absl::Status ControllerProcess::load_store(const ScramUsers& initial_users) {
  const std::string path = config_.directory + "/store";
  controller_.reset();
  store_.reset();
  for (bool rebuilt = false;; rebuilt = true) {
    absl::StatusOr<std::unique_ptr<storage::MetadataStore>> store =
        storage::open_rocksdb_store(path);
    absl::Status status = store.status();
    if (status.ok()) {
      store_ = *std::move(store);
      Options options = controller_options(config_, *directory_);
      options.initial_users = initial_users;
      options.authorizer = authorizer_.get();
      options.authenticator = logins_.authenticator();
      options.audit = audit_.get();
      options.conditions = conditions_;
      controller_ = std::make_unique<Controller>(std::move(options), thread_.loop(), transport_,
                                                 *random_, *store_);
      status = controller_->load();
    }
    if (rebuilt || !absl::IsDataLoss(status)) return status;
    LOG(ERROR) << "the metadata store is damaged: " << status
               << ". Usual cause: a failing device. It is rebuilt from the quorum's log and "
               << "snapshots; the damaged one is kept as " << path << ".damaged";
    controller_.reset();
    store_.reset();
    RETURN_IF_ERROR(storage::set_aside_store(path));
  }
}

void ControllerProcess::serve_admin() {
  AdminCall call = [this](const Caller& caller, proto::AdminRequest request,
                          Admin::Answered answered) {
    const std::string own = node_->status().cluster_id;
    const std::string meant = std::exchange(*request.mutable_cluster_id(), "");
    auto reply = [own, answered = std::move(answered)](proto::AdminAnswer answer) mutable {
      answer.set_cluster_id(own);
      answered(std::move(answer));
    };
    if (meant.empty() || own.empty() || meant == own) {
      return controller_->call(std::move(request), std::move(reply), caller);
    }
    proto::AdminAnswer refusal;
    set_error(refusal.mutable_error(), ErrorCode::kInconsistentClusterId,
              "This controller belongs to another cluster.");
    reply(std::move(refusal));
  };
  const PlaintextLogins plaintext = !nodes_log_in()             ? PlaintextLogins::kIgnored
                                    : config_.authorizer.strict ? PlaintextLogins::kRequired
                                                                : PlaintextLogins::kAccepted;
  const auto login = std::make_shared<CallerLogin>(
      logins_.authenticator(), thread_.loop(), [this] { return controller_->is_active(); },
      plaintext);
  serve_admin_service(transport_.grpc(), thread_.loop(), login->before(std::move(call)),
                      std::bind_front(&CallerLogin::admit, login),
                      [this] { return controller_->committed_image().partition_count(); });
}

void ControllerProcess::stop() {
  thread_.loop().post([this] {
    if (std::exchange(stopping_, true)) return;
    if (node_ == nullptr) return events_.ended(absl::OkStatus());
    hand_over(*node_, thread_.loop(), [this] { events_.ended(absl::OkStatus()); });
  });
}

}  // namespace barnabas::controller
