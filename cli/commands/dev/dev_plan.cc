#include "cli/commands/dev/dev_plan.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "cli/commands/dev/dev_security.h"
#include "cli/output/output.h"
#include "common/config/properties.h"
#include "common/net/port_holder.h"
#include "common/status.h"

namespace barnabas::cli {
namespace {

namespace fs = std::filesystem;

constexpr int kNodesMax = 9;
constexpr char kAbout[] = "dev.properties";
constexpr char kStoreFolder[] = "tiered-store";
constexpr char kTieredRetentionCheckMs[] = "1000";
constexpr int kControllersInBlock = 10;  // brokers have the ports before

Problem problem(ExitCode exit, std::string came_back, std::string cause, std::string next) {
  return {exit, "start a cluster here", std::move(came_back), std::move(cause), std::move(next)};
}

// `offset`: of the first port within a reserved block.
Result<uint16_t> choose_port(const char* flag, std::optional<int> asked, uint16_t usual,
                             const DevOptions& options, const DevPlan& plan, PortBlock& block,
                             int offset) {
  if (!asked.has_value() && options.command.has_value()) {
    if (block.first == 0) block = reserve_ports(plan.reserved.first);
    if (block.first != 0) return static_cast<uint16_t>(block.first + offset);
    return problem(ExitCode::kFailed, "no consecutive ports from 20000 up are free",
                   "other programs use them", absl::StrCat(flag, " PORT"));
  }
  const auto first = static_cast<uint16_t>(asked.value_or(usual));
  const uint16_t busy = first_busy_port(first, plan.nodes);
  if (busy == 0) return first;
  const uint16_t next = free_ports_from(static_cast<uint16_t>(busy + 1), plan.nodes);
  if (options.any_port && next != 0) return next;
  const std::string holder = holder_of_port(busy);
  return problem(ExitCode::kFailed,
                 absl::StrCat("port ", busy, " is held by ",
                              holder.empty() ? "a process that this user cannot see" : holder),
                 "another cluster, or another program, uses it",
                 absl::StrCat("barnabas dev ", flag, " ", next, "   (free now), or --any-port"));
}

Result<Fd> lock_directory(const std::string& directory) {
  std::error_code error;
  fs::create_directories(directory, error);
  const std::string path = directory + "/dev.lock";
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) {
    const int why = errno;
    return problem(ExitCode::kFailed, absl::StrCat(path, ": ", std::strerror(why)),
                   why == ENOTDIR  ? "the path is a file, not a directory"
                   : why == ENOSPC ? "the disk is full"
                                   : "this user may not write there",
                   "barnabas dev --dir DIRECTORY");
  }
  Fd lock(fd);
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
    char pid[32] = {};
    if (pread(fd, pid, sizeof pid - 1, 0) <= 0) std::strncpy(pid, "?", sizeof pid);
    return problem(ExitCode::kFailed,
                   absl::StrCat(directory, " is in use by process ", pid, " (barnabas dev)"),
                   "two clusters cannot share their data",
                   "use the running cluster (barnabas status), or barnabas dev --dir DIRECTORY");
  }
  const std::string pid = std::to_string(getpid());
  if (ftruncate(fd, 0) != 0 || pwrite(fd, pid.data(), pid.size(), 0) < 0) {
    return problem(ExitCode::kFailed, absl::StrCat(path, ": ", std::strerror(errno)),
                   "the disk is full", "barnabas dev --dir DIRECTORY");
  }
  return lock;
}

// `mode` is "secure", "strict" or "tiered".
bool had_mode(const std::string& directory, const char* mode) {
  const auto about = Properties::read_file(absl::StrCat(directory, "/", kAbout));
  return about.ok() && about->find(mode) != nullptr;
}

bool is_ours(const std::string& name, bool secure, bool tiered) {
  const size_t dash = name.find('-');
  const std::string kind = name.substr(0, dash);
  const bool numbered = dash != std::string::npos && dash + 1 < name.size() &&
                        name.find_first_not_of("0123456789", dash + 1) == std::string::npos;
  return name == "logs" || name == kAbout || (secure && (name == "tls" || name == "clients")) ||
         (tiered && name == kStoreFolder) ||
         (numbered && (kind == "controller" || kind == "broker"));
}

// Deletes only the files of an earlier run.
std::error_code empty(const std::string& directory) {
  std::error_code error;
  std::vector<fs::path> found;
  const bool secure = had_mode(directory, "secure");
  const bool tiered = had_mode(directory, "tiered");
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    if (is_ours(entry->path().filename().string(), secure, tiered)) found.push_back(entry->path());
  }
  // By the last one it is known that the others are ours.
  std::stable_partition(found.begin(), found.end(),
                        [](const fs::path& path) { return path.filename() != kAbout; });
  for (const fs::path& path : found) {
    if (!error) fs::remove_all(path, error);
  }
  return error;
}

// How many nodes the data in `directory` is of; 0: there is none.
Result<int> nodes_of_data(const std::string& directory) {
  const std::string path = absl::StrCat(directory, "/", kAbout);
  if (!fs::exists(path)) {
    if (!fs::exists(directory + "/broker-1")) return 0;
    return problem(
        ExitCode::kPrecondition, absl::StrCat(directory, " holds a broker's data, but no ", kAbout),
        "it was not made by barnabas dev, or the file was deleted", "barnabas dev --dir DIRECTORY");
  }
  int nodes = 0;
  const auto about = Properties::read_file(path);
  const Properties::Entry* entry = about.ok() ? about->find("nodes") : nullptr;
  if (entry == nullptr || !absl::SimpleAtoi(entry->value, &nodes) || nodes < 1 ||
      nodes > kNodesMax) {
    return problem(
        ExitCode::kPrecondition,
        about.ok() ? absl::StrCat(path, " does not say how many nodes there are")
                   : std::string(about.status().message()),
        "the file is damaged",
        absl::StrCat("write nodes=N into it (N: how many broker-* there are), or --fresh"));
  }
  return nodes;
}

std::string store_directory(const DevPlan& plan) {
  return (fs::path(plan.directory) / kStoreFolder).string();
}

// Generates the nodes' settings.
absl::Status make_configs(const DevOptions& options, DevPlan& plan) {
  std::vector<std::string> voters;
  for (int i = 0; i < plan.nodes; ++i) {
    voters.push_back(absl::StrCat(i + 1, "@127.0.0.1:", plan.controller_port + i));
  }
  const std::string copies = std::to_string(std::min(plan.nodes, 3));
  // Each node serves metrics on a free port, recorded in metrics.address in its directory. A
  // cluster for --exec needs no metrics.
  const bool metrics = !options.command.has_value();
  for (int i = 0; i < plan.nodes; ++i) {
    const std::string number = std::to_string(i + 1);
    Properties controller;
    controller.set("node.id", number);
    controller.set("controller.quorum.voters", absl::StrJoin(voters, ","));
    controller.set("log.dirs", absl::StrCat(plan.directory, "/controller-", number));
    if (metrics) controller.set("metrics.address", "127.0.0.1:0");
    controller.set("default.replication.factor", copies);
    // As in Kafka, do not wait for the disk: development data needs no durability.
    controller.set("acks.durability", "replicated");
    if (plan.secure) add_dev_security(plan, "controller-" + number, controller);
    ASSIGN_OR_RETURN(auto controller_config, controller::parse_config(controller));
    plan.controllers.push_back(std::move(controller_config));

    Properties broker;
    broker.set("node.id", number);
    broker.set("controller.quorum.voters", absl::StrJoin(voters, ","));
    broker.set("log.dirs", absl::StrCat(plan.directory, "/broker-", number));
    broker.set("listeners", absl::StrCat(plan.secure ? "SASL_SSL" : "PLAINTEXT",
                                         "://127.0.0.1:", plan.kafka_port + i));
    if (metrics) broker.set("metrics.address", "127.0.0.1:0");
    broker.set("offsets.topic.replication.factor", copies);
    broker.set("transaction.state.log.replication.factor", copies);
    broker.set("group.initial.rebalance.delay.ms", "0");
    if (plan.secure) add_dev_security(plan, "broker-" + number, broker);
    if (plan.tiered) {
      broker.set("remote.log.storage.system.enable", "true");
      broker.set("remote.storage.url", absl::StrCat("file://", store_directory(plan)));
      broker.set("log.retention.check.interval.ms", kTieredRetentionCheckMs);
    }
    if (plan.registry_port != 0) {
      broker.set("schema.registry.listener", absl::StrCat("127.0.0.1:", plan.registry_port + i));
      broker.set("schema.registry.topic.replication.factor", copies);
    }
    for (const auto& [key, value] : options.settings) broker.set(key, value);
    ASSIGN_OR_RETURN(auto broker_config, broker::parse_config(broker, /*cores=*/1));
    plan.store_url = broker_config.tier.url;
    plan.brokers.push_back(std::move(broker_config));
  }
  return absl::OkStatus();
}

std::string endpoints(uint16_t first, int count) {
  std::vector<std::string> out;
  for (int i = 0; i < count; ++i) out.push_back(absl::StrCat("127.0.0.1:", first + i));
  return absl::StrJoin(out, ",");
}

Result<void> choose_directory(const DevOptions& options, DevPlan& plan) {
  plan.temporary = options.command.has_value() && options.directory.empty();
  if (plan.temporary) {
    const char* parent = getenv("TMPDIR");
    std::string name = absl::StrCat(parent == nullptr || *parent == '\0' ? "/tmp" : parent,
                                    "/barnabas-dev-XXXXXX");
    if (mkdtemp(name.data()) == nullptr) {
      return problem(ExitCode::kFailed, absl::StrCat(name, ": ", std::strerror(errno)),
                     "TMPDIR is not writable", "TMPDIR=/tmp barnabas dev --exec ...");
    }
    plan.directory = name;
  } else {
    const std::string name = options.directory.empty() ? "barnabas-data" : options.directory;
    plan.directory = fs::absolute(name).lexically_normal().string();
  }
  TRY_ASSIGN(plan.lock, lock_directory(plan.directory));
  return {};
}

Result<void> look_at_data(const DevOptions& options, DevPlan& plan) {
  // Without this file, the directory is not ours, and its "logs" folder must not be deleted.
  if (options.fresh && fs::exists(absl::StrCat(plan.directory, "/", kAbout))) {
    if (const std::error_code error = empty(plan.directory); error) {
      return problem(
          ExitCode::kFailed, absl::StrCat("cannot empty ", plan.directory, ": ", error.message()),
          "its files belong to another user", "delete it by hand, or barnabas dev --dir DIRECTORY");
    }
  }
  TRY_ASSIGN(auto there, nodes_of_data(plan.directory));
  plan.had_data = there > 0;
  const bool was_secure = had_mode(plan.directory, "secure");
  plan.secure = options.secure || was_secure;
  plan.strict = was_secure ? had_mode(plan.directory, "strict") : options.secure;
  plan.tiered = options.tiered || had_mode(plan.directory, "tiered");
  plan.nodes = options.nodes.value_or(plan.had_data ? there : 1);
  if (plan.nodes < 1 || plan.nodes > kNodesMax) {
    return problem(ExitCode::kUsage, absl::StrCat("--nodes ", plan.nodes),
                   absl::StrCat("1 to ", kNodesMax, " nodes can run in one process"),
                   "barnabas dev --nodes 3");
  }
  if (plan.had_data && plan.nodes != there) {
    return problem(ExitCode::kPrecondition,
                   absl::StrCat("--nodes ", plan.nodes, ", but the data in ", plan.directory,
                                " is of ", counted(there, "node", "nodes")),
                   "it was made with that number",
                   "without --nodes to use it, --fresh to start over, or --dir DIRECTORY");
  }
  return {};
}

Result<void> choose_ports(const DevOptions& options, DevPlan& plan) {
  TRY_ASSIGN(plan.kafka_port, choose_port("--kafka-port", options.kafka_port, kDevKafkaPort,
                                          options, plan, plan.reserved, /*offset=*/0));
  TRY_ASSIGN(plan.controller_port,
             choose_port("--controller-port", options.controller_port, kDevControllerPort, options,
                         plan, plan.reserved, kControllersInBlock));
  if (!options.registry && !options.registry_port.has_value()) return {};
  TRY_ASSIGN(plan.registry_port,
             choose_port("--registry-port", options.registry_port, kDevRegistryPort, options, plan,
                         plan.reserved_for_registry, /*offset=*/0));
  return {};
}

Result<void> fill(const DevOptions& options, DevPlan& plan) {
  for (const auto step : {choose_directory, look_at_data, choose_ports}) {
    TRY(step(options, plan));
  }
  if (const absl::Status status = plan.secure ? create_dev_certificates(plan) : absl::OkStatus();
      !status.ok()) {
    return problem(ExitCode::kFailed, std::string(status.message()),
                   "the disk is full, or the certificates are damaged",
                   "barnabas dev --secure --fresh");
  }
  if (const absl::Status status = make_configs(options, plan); !status.ok()) {
    return problem(ExitCode::kUsage, std::string(status.message()),
                   "a setting given with -X is wrong", "barnabas config explain KEY");
  }
  std::error_code error;
  if (plan.tiered) fs::create_directory(store_directory(plan), error);
  if (error) {
    return problem(ExitCode::kFailed, absl::StrCat(store_directory(plan), ": ", error.message()),
                   "a file has this name, or the disk is full", "barnabas dev --dir DIRECTORY");
  }
  std::ofstream about(absl::StrCat(plan.directory, "/", kAbout));
  about << "# Made by `barnabas dev`.\nnodes=" << plan.nodes << '\n'
        << (plan.secure ? "secure=true\n" : "") << (plan.strict ? "strict=true\n" : "")
        << (plan.tiered ? "tiered=true\n" : "");
  if (!about.flush()) {
    return problem(ExitCode::kFailed, absl::StrCat("cannot write ", plan.directory, "/", kAbout),
                   "the disk is full", "df ., or barnabas dev --dir DIRECTORY");
  }
  return {};
}

}  // namespace

std::string DevPlan::bootstrap() const { return endpoints(kafka_port, nodes); }
std::string DevPlan::controllers_list() const { return endpoints(controller_port, nodes); }

std::string DevPlan::registry_url() const {
  if (registry_port == 0) return "";
  const broker::RegistrySettings& registry = brokers.front().registry;  // -X may have changed it
  if (!registry.listener.has_value()) return "";
  return absl::StrCat(uses_tls(registry.protocol) ? "https://" : "http://",
                      to_string(*registry.listener));
}

Result<DevPlan> plan_dev(const DevOptions& options) {
  DevPlan plan;
  if (const auto filled = fill(options, plan); !filled) {
    std::error_code error;
    if (plan.temporary && !plan.directory.empty()) fs::remove_all(plan.directory, error);
    return filled.error();
  }
  return plan;
}

}  // namespace barnabas::cli
