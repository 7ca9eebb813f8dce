#include "cli/server/run_server.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <signal.h>
#include <unistd.h>

#include <memory>
#include <mutex>
#include <utility>

#include "broker/config/host_facts.h"
#include "broker/server/process.h"
#include "cli/server/directories.h"
#include "cli/server/first_run.h"
#include "cli/server/quorum.h"
#include "common/net/event_loop.h"
#include "common/process/logging.h"
#include "common/process/process.h"
#include "common/process/service_manager.h"
#include "common/process/temporary_data.h"
#include "common/status.h"
#include "common/version.h"
#include "controller/server/process.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli::server {
namespace {

constexpr Duration kAskForVotersEvery = std::chrono::milliseconds(500);

absl::Status write_directories(const ServerPlan& plan) {
  ASSIGN_OR_RETURN(const std::vector<NodeDirectory> directories, inspect_directories(plan.layout));
  storage::PosixDisk disk(nullptr);
  for (const NodeDirectory& directory : directories) {
    if (directory.is_left_to_broker) continue;
    if (!directory.is_controllers) {
      if (directory.is_formatted() || plan.layout.cluster_id.empty()) continue;
      RETURN_IF_ERROR(
          format_directory(directory, plan.layout.id, {.cluster_id = plan.layout.cluster_id}));
    } else if (!directory.is_formatted()) {
      RETURN_IF_ERROR(format_directory(directory, plan.layout.id, plan.bootstrap));
    } else {
      ASSIGN_OR_RETURN(const auto stored, controller::read_bootstrap(disk, directory.path));
      if (stored == plan.bootstrap) continue;
      RETURN_IF_ERROR(controller::write_bootstrap(disk, directory.path, plan.bootstrap));
    }
  }
  return absl::OkStatus();
}

// After the disk with its metadata has left log.dirs, a sole voter must not found a new cluster.
client::Result<void> check_metadata_is_present(const ServerPlan& plan,
                                               const std::vector<NodeDirectory>& directories) {
  if (!plan.layout.is_controller || directories[0].is_formatted() ||
      plan.bootstrap.voters.size() != 1 ||
      !plan.bootstrap.voters.contains(ControllerId{plan.layout.id})) {
    return {};
  }
  for (const std::string& path : plan.layout.broker_directories) {
    // A broker writes this file once it has run with several directories.
    if (access((path + "/log-directories").c_str(), F_OK) != 0) continue;
    return client::Problem{
        client::ExitCode::kPrecondition, "find the controller's metadata",
        absl::StrCat(path, " holds a broker's data, but ", directories[0].path, " has no metadata"),
        "its disk was replaced or removed from log.dirs; nothing was changed",
        "move __cluster_metadata there from the old disk, or restore a backup with barnabas quorum "
        "recover --from"};
  }
  return {};
}

// The controller's error code is that of every invalid registration.
bool is_retired_refusal(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) &&
         absl::StrContains(status.message(), " was decommissioned.");
}

// A closing terminal may send SIGHUP twice, which must not count as a second request to stop.
void stop_on_hangup(int /*signal*/) {
  signal(SIGHUP, SIG_IGN);
  kill(getpid(), SIGTERM);
}

void prepare_signals() {
  block_stop_signals();
  // nohup ignores SIGHUP, and it stays ignored.
  if (signal(SIGHUP, stop_on_hangup) == SIG_IGN) signal(SIGHUP, SIG_IGN);
  // A container's PID 1 inherits orphans, such as those of health checks. The kernel now reaps
  // them.
  signal(SIGCHLD, SIG_IGN);
}

class ServerRun {
 public:
  ServerRun(ServerPlan plan, const ServerHooks& hooks) : plan_(std::move(plan)), hooks_(hooks) {}

  void run() {
    inspect_machine();
    open_log();
    const StopSignals signals(loop_, [this] { stop(); });
    loop_.post([this] { start(); });
    loop_.run();
    watchdog_.reset();
    broker_.reset();
    controller_.reset();
    LOG(INFO) << "stopped";
  }

 private:
  void inspect_machine() {
    const auto inspect = [this](auto& config, const std::vector<std::string>& directories) {
      const absl::StatusOr<std::string> temporary = check_temporary_data(directories);
      if (!temporary.ok()) fail_before_log("use the data directory", temporary.status());
      config.temporary_data = *temporary;
      config.machine = machine_name();
    };
    if (plan_.controller.has_value()) inspect(*plan_.controller, {plan_.controller->directory});
    if (plan_.broker.has_value()) inspect(*plan_.broker, plan_.broker->directories);
  }

  void open_log() const {
    FLAGS_alsologtostderr = hooks_.log_to_stderr;
    const absl::Status status =
        start_logging({.program = "barnabas",
                       .directory = log_directory(plan_.layout),
                       .disk_may_hang = plan_.layout.broker_directories.size() > 1});
    if (!status.ok()) fail_before_log("open the log", status);
    LOG(INFO) << "node " << plan_.layout.id << " starts as " << plan_.layout.roles() << ", pid "
              << getpid() << ", log in " << log_directory(plan_.layout);
    for (const ConfigFinding& finding : plan_.findings) LOG(WARNING) << finding.text;
  }

  void start() {
    if (stopping_) return;
    if (plan_.controller.has_value() && plan_.bootstrap.voters.empty() && !find_voters()) {
      loop_.after(kAskForVotersEvery, [this] { start(); });
      return;
    }
    if (const absl::Status status = write_directories(plan_); !status.ok()) {
      fail("prepare the data directory", status);
    }
    if (plan_.controller.has_value()) {
      start_controller();
    } else {
      start_broker();
    }
  }

  bool find_voters() {
    const auto voters = ask_for_voters(plan_.layout, *plan_.controller);
    if (!voters.ok()) {
      LOG_EVERY_N(WARNING, 20)
          << "waiting for a quorum to join: " << voters.status().message()
          << ". To found a new cluster instead, set controller.quorum.voters, or run "
          << "kafka-storage.sh format with --standalone or --initial-controllers";
      return false;
    }
    plan_.bootstrap.joins = true;
    plan_.bootstrap.voters = plan_.controller->voters = *voters;
    return true;
  }

  void start_controller() {
    controller::ControllerProcess::Events events;
    events.listening = [this](const Endpoint&) {
      loop_.post([this] { plan_.broker.has_value() ? start_broker() : announce_ready(); });
    };
    events.fatal = [this](const absl::Status& status) { fail("run the controller", status); };
    events.ended = [this](const absl::Status& status) {
      if (!status.ok()) fail("start the controller", status);
      loop_.post([this] { loop_.stop(); });
    };
    controller_ =
        std::make_unique<controller::ControllerProcess>(*plan_.controller, std::move(events));
  }

  void start_broker() {
    if (stopping_) return;
    broker::BrokerProcess::Events events;
    events.serving = [this](const std::vector<Endpoint>&) {
      loop_.post([this] { announce_ready(); });
    };
    events.ended = [this](const absl::Status& status) {
      if (!status.ok() && !(plan_.waits_after_decommission && is_retired_refusal(status))) {
        fail("run the broker", status);
      }
      loop_.post([this] { broker_ended(); });
    };
    broker_ = std::make_unique<broker::BrokerProcess>(*plan_.broker, std::move(events));
  }

  // Unless it was asked to stop, only a decommission ends a broker without an error.
  void broker_ended() {
    broker_has_ended_ = true;
    if (stopping_ || !plan_.waits_after_decommission) return stop_controller();
    LOG(WARNING)
        << "broker " << plan_.layout.id << " is decommissioned, and waits until it is "
        << "stopped. To add it to the cluster again, start it with an empty data directory";
  }

  void announce_ready() {
    if (stopping_ || watchdog_ != nullptr) return;
    // In the order of destruction, so that a round never passes to a loop that is gone.
    std::vector<Executor*> loops = {&loop_};
    if (broker_ != nullptr) {
      for (Executor* loop : broker_->loops()) loops.push_back(loop);
    }
    if (controller_ != nullptr) loops.push_back(&controller_->loop());
    watchdog_ = std::make_unique<Watchdog>(std::move(loops));
    if (const std::string advice = published_port_advice(plan_.layout);
        !advice.empty() && !broker::read_host_facts().container_gateway.empty()) {
      LOG(WARNING) << advice;
    }
    // Testcontainers and health checks wait for these phrases of Kafka's log.
    LOG_IF(INFO, broker_ != nullptr) << "Transitioning from RECOVERY to RUNNING";
    LOG_IF(INFO, broker_ != nullptr) << "[KafkaServer id=" << plan_.layout.id << "] started";
    LOG(INFO) << "Kafka Server started: Barnabas " << kVersion << ", node " << plan_.layout.id
              << (broker_ != nullptr ? ", " + format_listeners(plan_.layout.broker_listeners) : "");
    if (controller_ != nullptr) {
      LOG(INFO) << "to use the barnabas command: export BARNABAS_CONTROLLERS="
                << plan_.controller->voters.at(plan_.controller->node);
    }
    tell_service_manager("READY=1");
    hooks_.ready();
  }

  void stop() {
    stopping_ = true;
    extension_.cancel();
    tell_service_manager("STOPPING=1");
    if (broker_ != nullptr && !broker_has_ended_) return broker_->stop();
    stop_controller();
  }

  void stop_controller() {
    if (controller_ != nullptr) return controller_->stop();
    loop_.stop();
  }

  std::string recovery() const {
    if (broker_ != nullptr) return broker_->recovery();
    if (controller_ == nullptr) return "";
    const std::string loading = controller_->recovery();
    return loading.empty() && plan_.broker.has_value() ? "starting the broker" : loading;
  }

  [[noreturn]] void fail_before_log(const char* tried, const absl::Status& status) const {
    _exit(hooks_.failed({client::ExitCode::kFailed, tried, std::string(status.message()),
                         "the data directory is not usable, so there is no log",
                         "correct the directory or log.dirs, and start the node again"}));
  }

  // After a failure a disk thread may hang in the kernel, so nothing is joined.
  [[noreturn]] void fail(const char* tried, const absl::Status& status) const {
    static std::mutex first_failure;
    first_failure.lock();
    if (google::IsGoogleLoggingInitialized())
      LOG(ERROR) << "cannot " << tried << ": " << status.message();
    _exit(hooks_.failed({client::ExitCode::kFailed, tried, std::string(status.message()),
                         "a port or the directory is in use, a disk is missing or failing, or a "
                         "file is wrong or damaged",
                         absl::StrCat("read the log in ", log_directory(plan_.layout))}));
  }

  ServerPlan plan_;
  const ServerHooks& hooks_;
  EventLoop loop_;
  std::unique_ptr<controller::ControllerProcess> controller_;
  std::unique_ptr<broker::BrokerProcess> broker_;
  std::unique_ptr<Watchdog> watchdog_;
  StartExtension extension_{loop_, [this] { return recovery(); }};
  bool stopping_ = false;
  bool broker_has_ended_ = false;
};

}  // namespace

client::Result<void> check_plan(const ServerPlan& plan) {
  if (const absl::Status status = first_errors(plan.findings); !status.ok()) {
    return client::Problem{
        client::ExitCode::kUsage, "read the settings", std::string(status.message()),
        "a setting is wrong or missing",
        remedy_for_settings(std::string(status.message()),
                            !broker::read_host_facts().container_gateway.empty())};
  }
  const auto directories = inspect_directories(plan.layout);
  const absl::Status status = directories.ok()
                                  ? check_same_cluster(*directories, plan.layout.cluster_id)
                                  : directories.status();
  if (status.ok()) return check_metadata_is_present(plan, *directories);
  return client::Problem{client::ExitCode::kPrecondition, "use the data directory",
                         std::string(status.message()),
                         "the directory belongs to another node or cluster, or its disk is "
                         "missing; nothing was changed",
                         "correct the settings, or name an empty directory in log.dirs"};
}

client::Result<void> check_start(const ServerPlan& plan) {
  // First, because a file that cannot be read is also among the plan's errors.
  if (plan.has_layout) {
    TRY(check_directory_permissions(plan.layout));
  }
  return check_plan(plan);
}

std::string log_directory(const NodeLayout& layout) {
  if (!layout.is_broker) return layout.controller_directory + "/logs";
  // Skips disks that are missing or read-only.
  for (const std::string& directory : layout.broker_directories) {
    if (access((directory + "/meta.properties").c_str(), W_OK) == 0) return directory + "/logs";
  }
  return layout.broker_directories.front() + "/logs";
}

void run_server(ServerPlan plan, const ServerHooks& hooks) {
  if (!plan.kerberos_config.empty()) {
    setenv("KRB5_CONFIG", plan.kerberos_config.c_str(), /*overwrite=*/0);
  }
  prepare_signals();
  ServerRun(std::move(plan), hooks).run();
}

}  // namespace barnabas::cli::server
