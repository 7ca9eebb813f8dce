#include "tests/simulation/cluster/cluster.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "metadata/values/sickness.h"
#include "tests/simulation/cluster/security.h"

namespace barnabas::simulation {
namespace {

constexpr size_t kHistory = 200;
constexpr char kListener[] = "PLAINTEXT";
constexpr char kCopy = '+';  // behind a machine's name

int number(const std::string& name) { return std::stoi(name.substr(1)); }

}  // namespace

TierOptions::Configs TierOptions::added_to(Configs own) const {
  if (!enabled || own.contains("cleanup.policy")) return own;
  own.insert(topic_configs.begin(), topic_configs.end());
  own["remote.storage.enable"] = "true";
  return own;
}

Cluster::Cluster(uint64_t seed, const ClusterOptions& options)
    : Cluster(std::make_shared<World>(seed, options.network), options, 1) {}

Cluster::Cluster(Cluster& beside, const ClusterOptions& options)
    : Cluster(beside.world_, options, kSecondFirstId) {}

Cluster::Cluster(std::shared_ptr<World> world, const ClusterOptions& options, int first_id)
    : options_(options),
      world_(std::move(world)),
      simulation_(world_->simulation),
      network_(world_->network),
      first_id_(first_id),
      random_(
          seeded_random(simulation_.seed())->fork(first_id == 1 ? "cluster" : "second cluster")),
      crashes_(random_->fork("crashes")),
      objects_(simulation_, random_->fork("objects"), options_.tier.faults,
               options_.broker.tier.late_put_limit) {
  if (!options_.compares_logs)
    uncompared_.emplace("controller: elects a restarted replica without a comparison");
  const int controllers = options_.controllers + options_.spare_controllers;
  for (int i = 0; i < controllers; ++i) names_.push_back(controller_name(first_id + i));
  for (int i = 0; i < options_.brokers; ++i) names_.push_back(broker_name(first_id + i));
  for (const std::string& name : names_) {
    Machine& machine = machines_[name];
    set_disk_count(name, is_broker(name) ? options_.directories : 1);
    if (!is_broker(name)) machine.store = std::make_unique<storage::MemoryStore>();
    network_.assign(endpoint(name), name);
    if (is_broker(name)) network_.assign(broker_endpoint(endpoint(name)), name);
  }
}

Cluster::~Cluster() {
  for (const auto& [name, machine] : machines_) {
    if (machine.alive()) end_process(name, Simulation::Death::kProcess);
  }
}

std::unique_ptr<storage::MemoryDisk> Cluster::new_disk() const {
  auto disk = std::make_unique<storage::MemoryDisk>();
  disk->set_latency(options_.sync_latency);
  return disk;
}

Endpoint Cluster::endpoint(const std::string& name) const {
  if (name.back() == kCopy) return {absl::StrCat("10.0.2.", number(name)), 9092};
  return is_broker(name) ? Endpoint{absl::StrCat("10.0.1.", number(name)), 9092}
                         : Endpoint{absl::StrCat("10.0.0.", number(name)), 9090};
}

std::vector<std::string> Cluster::controller_names() const {
  return {names_.begin(), names_.end() - options_.brokers};
}

std::vector<std::string> Cluster::broker_names() const {
  return {names_.end() - options_.brokers, names_.end()};
}

std::vector<Endpoint> Cluster::bootstrap() const {
  std::vector<Endpoint> out;
  for (const std::string& name : broker_names()) out.push_back(endpoint(name));
  return out;
}

broker::BrokerConfig Cluster::broker_config(const std::string& name) const {
  broker::BrokerConfig config = options_.broker;
  config.node = BrokerId(number(name));
  for (size_t i = 0; i < disk_count(name); ++i) config.directories.push_back(directory_path(i));
  config.listeners = {{kListener, SecurityProtocol::kPlaintext, endpoint(name)}};
  config.inter_broker_listener = kListener;
  if (options_.secure) {
    make_secure(config);
    config.topic_defaults.insert(options_.broker_defaults.begin(), options_.broker_defaults.end());
  }
  if (options_.tier.enabled) {
    config.retention_check =
        std::min<Duration>(config.retention_check, options_.tier.retention_check);
  }
  if (!serves_schemas(name)) config.registry.listener.reset();
  config.controllers.clear();
  // Those that vote only later, too: who changes the voters keeps the brokers' files in step, or a
  // broker that starts later finds nobody that it knows.
  for (const std::string& controller : controller_names()) {
    config.controllers.push_back(endpoint(controller));
  }
  return config;
}

ClockError Cluster::clock_error(const std::string& name, int start) {
  ClockError error;
  const auto random = random_->fork(absl::StrCat(name, "#", start, " clock"));
  const auto within = [&](int64_t most) {
    return most == 0
               ? 0
               : static_cast<int64_t>(random->below(static_cast<uint64_t>(2 * most + 1))) - most;
  };
  error.drift_ppm = static_cast<int32_t>(within(options_.clock_drift_ppm));
  error.offset = Duration(within(options_.clock_offset.count()));
  return error;
}

void Cluster::start(const std::string& name) {
  Machine& machine = this->machine(name);
  CHECK(!machine.alive()) << name << " runs";
  const int start = ++machine.starts;
  machine.paused = false;
  note(absl::StrCat("start ", name));
  SimExecutor& loop = simulation_.start_node(name, clock_error(name, start));
  auto random = random_->fork(absl::StrCat(name, "#", start));
  auto over = [this, name, start](absl::Status why) {
    // Not from inside the process, which is in the middle of something.
    simulation_.after(Duration(0), [this, name, start, why] { exited(name, start, why); });
  };
  absl::Status failed;
  if (is_broker(name)) {
    auto process = BrokerProcess::start(broker_config(name), network_, loop, mount_disks(name),
                                        options_.tier.enabled ? &objects_ : nullptr,
                                        std::move(random), std::move(over));
    if (process.ok()) {
      machine.broker = *std::move(process);
    } else {
      failed = process.status();
    }
  } else {
    failed = start_controller(name, loop, random->fork("controller"), over);
    if (absl::IsDataLoss(failed) && machine.store->damaged()) {
      note(absl::StrCat(name, " sets its metadata store aside"));
      machine.store = std::make_unique<storage::MemoryStore>();
      failed = start_controller(name, loop, random->fork("controller again"), over);
    }
  }
  if (failed.ok()) return;
  note(absl::StrCat(name, " did not start: ", failed.ToString()));
  exits_.push_back({name, failed});
  end_process(name, Simulation::Death::kProcess);
}

absl::Status Cluster::start_controller(const std::string& name, SimExecutor& loop,
                                       std::unique_ptr<Random> random, Exited over) {
  Machine& machine = this->machine(name);
  ControllerProcess::Settings settings;
  settings.id = ControllerId(number(name));
  settings.quorum.emplace(settings.id, endpoint(name));
  for (int i = first_id_; i < first_id_ + options_.controllers; ++i) {
    settings.quorum.emplace(ControllerId(i), endpoint(controller_name(i)));
  }
  settings.brokers = options_.liveness;
  settings.limits = options_.limits;
  settings.secure = options_.secure;
  if (!options_.secure) settings.broker_defaults = options_.broker_defaults;
  if (!options_.demotes) {
    settings.broker_defaults.emplace(metadata::DemotionSettings::enabled_row.name, "false");
  }
  settings.authorizer = options_.secure ? secure_authorizer() : options_.broker.authorizer;
  settings.snapshot_after_bytes = options_.snapshot_after_bytes;
  machine.store->settle();
  auto process = ControllerProcess::start(std::move(settings), network_, loop, disk(name),
                                          *machine.store, std::move(random), std::move(over));
  if (!process.ok()) return process.status();
  machine.controller = *std::move(process);
  return absl::OkStatus();
}

void Cluster::start_all() {
  for (const std::string& name : names_) {
    if (!running(name)) start(name);
  }
}

void Cluster::end_process(const std::string& name, Simulation::Death death) {
  Machine& machine = this->machine(name);
  // The executor first, so that nothing that is destroyed here is heard of by anybody.
  simulation_.kill(name, death);
  machine.broker.reset();
  machine.controller.reset();
  machine.paused = false;
  if (death == Simulation::Death::kPower) {
    for (const auto& one : machine.disks) one->crash(*crashes_);
    if (machine.store != nullptr) machine.store->crash(*crashes_);
  } else {
    for (const auto& one : machine.disks) one->kill();
  }
}

void Cluster::exited(const std::string& name, int start, absl::Status why) {
  if (!running(name) || starts(name) != start) return;
  note(absl::StrCat(name, " exited: ", why.ToString()));
  if (!why.ok()) exits_.push_back({name, why});
  end_process(name, Simulation::Death::kProcess);
}

void Cluster::kill(const std::string& name) {
  if (!running(name)) return;
  note(absl::StrCat("kill ", name));
  end_process(name, Simulation::Death::kProcess);
}

void Cluster::cut_power(const std::string& name) {
  if (!running(name)) return;
  note(absl::StrCat("power cut ", name));
  end_process(name, Simulation::Death::kPower);
}

void Cluster::stop(const std::string& name) {
  if (!running(name)) return;
  note(absl::StrCat("stop ", name));
  SimExecutor& loop = *simulation_.node(name);
  if (is_broker(name)) {
    loop.post([broker = broker(name)] { broker->stop(); });
  } else {
    loop.post([controller = controller(name)] { controller->stop(); });
  }
}

void Cluster::pause(const std::string& name) {
  if (!running(name)) return;
  note(absl::StrCat("pause ", name));
  machine(name).paused = true;
  simulation_.pause(name);
}

void Cluster::resume(const std::string& name) {
  if (!running(name) || !paused(name)) return;
  note(absl::StrCat("resume ", name));
  machine(name).paused = false;
  simulation_.resume(name);
}

void Cluster::wipe(const std::string& name) {
  CHECK(!running(name)) << name << " runs";
  note(absl::StrCat("wipe ", name));
  for (auto& one : machine(name).disks) one = new_disk();
  machine(name).unmounted.clear();
  if (const size_t disks = machine(name).disks.size(); disks > 1) {
    for (size_t i = 0; i < disks; ++i) replace_disk(name, i);
  }
  if (!is_broker(name)) machine(name).store = std::make_unique<storage::MemoryStore>();
}

std::string Cluster::copy_machine(const std::string& name) {
  const std::string copy = name + kCopy;
  Machine& machine = machines_[copy];
  CHECK(!machine.alive()) << copy << " runs";
  note(absl::StrCat("copy ", name));
  machine.disks.clear();
  for (const auto& one : this->machine(name).disks) {
    machine.disks.emplace_back(new_disk())->restore(one->image());
  }
  network_.assign(endpoint(copy), copy);
  network_.assign(broker_endpoint(endpoint(copy)), copy);
  return copy;
}

std::vector<std::string> Cluster::log_files(const std::string& name) {
  std::vector<std::string> out;
  storage::MemoryDisk& disk = this->disk(name);
  const std::string root = is_broker(name) ? "/broker" : "/controller";
  for (const std::string& log : disk.list(root).value_or(std::vector<std::string>())) {
    const std::string directory = absl::StrCat(root, "/", log);
    const auto files = disk.list(directory);
    if (!files.ok()) continue;
    for (const std::string& file : *files) {
      if (absl::EndsWith(file, ".log")) out.push_back(absl::StrCat(directory, "/", file));
    }
  }
  return out;
}

const acl::Authorizer* Cluster::authorizer(const std::string& name) const {
  const Machine& node = machine(name);
  if (node.broker != nullptr) return node.broker->authorizer();
  return node.controller == nullptr ? nullptr : node.controller->authorizer();
}

broker::Broker* Cluster::broker(const std::string& name) {
  Machine& machine = this->machine(name);
  return machine.broker == nullptr ? nullptr : &machine.broker->broker();
}

std::string Cluster::active_controller_name() {
  for (const std::string& name : controller_names()) {
    ControllerProcess* const process = controller(name);
    if (process != nullptr && process->controller().is_active()) return name;
  }
  return "";
}

ControllerProcess* Cluster::active_controller() {
  const std::string name = active_controller_name();
  return name.empty() ? nullptr : controller(name);
}

void Cluster::note(std::string what) {
  const double seconds =
      static_cast<double>(simulation_.now().time_since_epoch().count() - 1'000'000'000) / 1e6;
  history_.push_back(absl::StrFormat("%10.6f %s", seconds, what));
  VLOG(1) << history_.back();
  if (history_.size() > kHistory) history_.pop_front();
}

}  // namespace barnabas::simulation
