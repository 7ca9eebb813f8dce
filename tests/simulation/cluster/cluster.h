// A whole cluster in one thread: N controllers and M brokers, each a process on a machine of its
// own with disks of its own, on one Simulation and one network.
//
// Only composition and the ends of processes: which fault comes when is decided elsewhere
// (fault_driver.h), what is right or wrong too (checks/).
//
//   machine: name "c1".."cN", "b1".."bM"; disk and metadata store, which outlive processes
//   process: start() .. kill() | cut_power() | stop() | it exits by itself, with a reason

#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/sim/probes.h"
#include "common/sim/sim_network.h"
#include "common/sim/simulation.h"
#include "storage/testing/memory_disk.h"
#include "storage/testing/memory_store.h"
#include "tests/simulation/cluster/object_store.h"
#include "tests/simulation/cluster/processes.h"

namespace barnabas::simulation {

// Tiered storage. The sizes of objects, blocks and the cache are in BrokerConfig::tier.
struct TierOptions {
  using Configs = std::map<std::string, std::string>;

  bool enabled = false;  // without it, the rest has no effect
  Configs topic_configs = {
      {"segment.bytes", "3000"}, {"local.retention.bytes", "0"}, {"file.delete.delay.ms", "500"}};
  Duration retention_check = std::chrono::milliseconds(500);  // at most
  StoreFaults faults;
  Duration between_outages{0};  // about; 0: none
  Duration outage_max = std::chrono::seconds(3);
  uint32_t full_percent = 0;  // of the outages, in which the store is only full
  // Of the uploads. After its commit, an object is deleted or damaged, or the marker or the
  // manifest is deleted.
  uint32_t lost_objects_percent = 0;
  uint32_t lost_markers_percent = 0;
  uint32_t lost_manifests_percent = 0;
  Duration switch_every{0};  // about, of one topic's tiering; 0: there is no such topic

  // The settings of a topic that is tiered if it can be. Its own settings take precedence.
  Configs added_to(Configs own) const;
};

struct ClusterOptions {
  int controllers = 3;
  // More of them, which know the others but are not known to them: they do not vote until they are
  // added.
  int spare_controllers = 0;
  int brokers = 3;
  size_t directories = 1;  // of each broker
  NetworkOptions network;
  Duration sync_latency = std::chrono::microseconds(200);
  // Of all brokers; node, addresses and directory are filled in. Controllers get its authorizer
  // too.
  broker::BrokerConfig broker;
  // Short proofs, so that demoted brokers return while the faults go on.
  controller::Brokers::Options liveness{
      .liveness = {}, .health = {std::chrono::seconds(2), std::chrono::seconds(8)}};
  controller::Limits limits;
  std::map<std::string, std::string> broker_defaults = {{"default.replication.factor", "3"},
                                                        {"min.insync.replicas", "2"}};
  uint64_t snapshot_after_bytes = uint64_t{20} << 20;
  // How wrong the machines' clocks may be (F20, F21); each start draws anew.
  int32_t clock_drift_ppm = 0;
  Duration clock_offset{0};
  bool secure = false;        // security.h
  bool relay = false;         // some admin requests go through brokers (admin_calls.h)
  bool demotes = true;        // false: sick brokers are only reported
  bool compares_logs = true;  // after a crash (S30), which hides some bugs that lose a tail
  TierOptions tier;
  // With `broker.registry.listener`. Otherwise broker 3 only leads _schemas, and validates.
  bool schemas_on_all_brokers = false;
};

class Cluster {
 public:
  Cluster(uint64_t seed, const ClusterOptions& options);
  // A second cluster, on the clock and the network of `beside`. Its nodes count from
  // kSecondFirstId.
  Cluster(Cluster& beside, const ClusterOptions& options);
  static constexpr int kSecondFirstId = 101;
  ~Cluster();

  Simulation& simulation() { return simulation_; }
  SimNetwork& network() { return network_; }
  SharedObjects& objects() { return objects_; }
  // A stream that depends on the seed and `name` alone.
  std::unique_ptr<Random> fork(std::string_view name) { return random_->fork(name); }
  const ClusterOptions& options() const { return options_; }

  static std::string controller_name(int id) { return "c" + std::to_string(id); }
  static std::string broker_name(int id) { return "b" + std::to_string(id); }
  static BrokerId broker_id(const std::string& name) { return BrokerId(std::stoi(name.substr(1))); }
  const std::vector<std::string>& names() const { return names_; }
  std::vector<std::string> controller_names() const;
  std::vector<std::string> broker_names() const;
  static bool is_broker(const std::string& name) { return name[0] == 'b'; }
  bool serves_schemas(const std::string& broker) const {
    return options_.broker.registry.listener && (options_.schemas_on_all_brokers || broker != "b3");
  }
  std::vector<Endpoint> bootstrap() const;
  Endpoint admin_endpoint(const std::string& controller) const {
    return simulation::admin_endpoint(endpoint(controller));
  }

  void start(const std::string& name);
  void start_all();
  void kill(const std::string& name);       // SIGKILL
  void cut_power(const std::string& name);  // what was not synced may be lost
  void stop(const std::string& name);       // SIGTERM; it takes its time
  void pause(const std::string& name);
  void resume(const std::string& name);
  // New, empty disks. The machine must be down.
  void wipe(const std::string& name);
  // A copy of a broker's machine, disk and files, at an address of its own (F25). It is no part of
  // names(). Gives its name.
  std::string copy_machine(const std::string& name);
  // The segments in a broker's first directory, or of a controller's log.
  std::vector<std::string> log_files(const std::string& name);

  // ---- Log directories, by their index in log.dirs. Each has its own disk. ----
  static std::string directory_path(size_t index);
  size_t disk_count(const std::string& name) const { return machine(name).disks.size(); }
  // For these two, the machine must be down.
  void set_disk_count(const std::string& name, size_t count);
  void replace_disk(const std::string& name, size_t index);
  // These three last until mend_disk().
  void fail_disk(const std::string& name, size_t index, bool reads_too);
  void hang_disk(const std::string& name, size_t index);
  void unmount_disk(const std::string& name, size_t index);  // from the next start
  void mend_disk(const std::string& name, size_t index);
  // Whether a running broker has one of several directories offline, or is about to.
  bool lacks_a_directory(const std::string& name);
  // The replica's committed directory, as far as its broker knows. nullopt: it is not online.
  std::optional<size_t> directory_of(const std::string& name, const metadata::TopicPartition& id);
  // The batches in the files of that directory.
  absl::StatusOr<std::string> read_log(const std::string& name, const partition::Partition& replica,
                                       Offset end, Offset from);
  // Of a running broker.
  const Conditions& conditions(const std::string& name) const {
    return machine(name).broker->conditions();
  }

  bool has(const std::string& name) const { return machines_.count(name) != 0; }
  bool running(const std::string& name) const { return machine(name).alive(); }
  bool paused(const std::string& name) { return machine(name).paused; }
  storage::MemoryDisk& disk(const std::string& name, size_t index = 0) {
    return *machine(name).disks.at(index);
  }
  storage::MemoryStore& store(const std::string& name) { return *machine(name).store; }
  // Null when it is down.
  broker::Broker* broker(const std::string& name);
  ControllerProcess* controller(const std::string& name) { return machine(name).controller.get(); }
  const acl::Authorizer* authorizer(const std::string& name) const;
  // The first active controller; null: none.
  ControllerProcess* active_controller();
  std::string active_controller_name();
  // How many processes of this name there have been: tells incarnations apart.
  int starts(const std::string& name) const { return machine(name).starts; }

  // Processes that ended by themselves other than after stop().
  struct Exit {
    std::string name;
    absl::Status why;
  };
  const std::vector<Exit>& exits() const { return exits_; }

  // What happened, newest last, for the report of a failure.
  void note(std::string what);
  const std::deque<std::string>& history() const { return history_; }

 private:
  struct Machine {
    std::vector<std::unique_ptr<storage::MemoryDisk>> disks;
    std::set<size_t> unmounted;
    std::unique_ptr<storage::MemoryDisk> mount_points;  // the broker finds this disk instead
    std::unique_ptr<storage::MemoryStore> store;
    std::unique_ptr<ControllerProcess> controller;
    std::unique_ptr<BrokerProcess> broker;
    bool paused = false;
    int starts = 0;
    bool alive() const { return controller != nullptr || broker != nullptr; }
  };

  struct World {
    World(uint64_t seed, const NetworkOptions& options)
        : simulation(seed), network(simulation, options) {}
    Simulation simulation;
    SimNetwork network;
  };

  Cluster(std::shared_ptr<World> world, const ClusterOptions& options, int first_id);
  const Machine& machine(const std::string& name) const { return machines_.at(name); }
  Machine& machine(const std::string& name) { return machines_.at(name); }
  Endpoint endpoint(const std::string& name) const;
  std::unique_ptr<storage::MemoryDisk> new_disk() const;
  std::vector<storage::MemoryDisk*> mount_disks(const std::string& name);
  broker::BrokerConfig broker_config(const std::string& name) const;
  ClockError clock_error(const std::string& name, int start);
  absl::Status start_controller(const std::string& name, SimExecutor& loop,
                                std::unique_ptr<Random> random, Exited over);
  void end_process(const std::string& name, Simulation::Death death);
  void exited(const std::string& name, int start, absl::Status why);

  const ClusterOptions options_;
  std::optional<Unmasked> uncompared_;
  const std::shared_ptr<World> world_;
  Simulation& simulation_;
  SimNetwork& network_;
  const int first_id_;
  std::unique_ptr<Random> random_;
  std::unique_ptr<Random> crashes_;
  SharedObjects objects_;
  std::vector<std::string> names_;
  std::map<std::string, Machine> machines_;
  std::vector<Exit> exits_;
  std::deque<std::string> history_;
};

}  // namespace barnabas::simulation
