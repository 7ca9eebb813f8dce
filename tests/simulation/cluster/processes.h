// The two kinds of process of a simulated cluster, composed as the daemons' main files compose
// them, but on one executor per process and on simulated seams. No logic of their own.
//
// To end one as SIGKILL does: kill its executor in the Simulation first, then destroy it.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "broker/server/broker.h"
#include "common/sim/sim_transport.h"
#include "controller/server/controller.h"
#include "raft/node/node.h"
#include "security/acl/authorizer.h"
#include "security/sasl/authenticator.h"
#include "storage/directory/data_directory.h"
#include "storage/disk/disk.h"
#include "storage/kv/metadata_store.h"
#include "tests/simulation/cluster/admin_service.h"
#include "tests/simulation/cluster/hanging_thread.h"
#include "tests/simulation/cluster/store_thread.h"

namespace barnabas::simulation {

// A process says once that it is over; from inside its own event, so destroy it later.
using Exited = absl::AnyInvocable<void(absl::Status)>;

class ControllerProcess {
 public:
  struct Settings {
    ControllerId id;
    std::map<ControllerId, Endpoint> quorum;
    controller::Brokers::Options brokers;
    controller::Limits limits;
    std::map<std::string, std::string> broker_defaults;
    uint64_t snapshot_after_bytes = uint64_t{20} << 20;
    AuthorizerConfig authorizer;
    bool secure = false;
  };
  static absl::StatusOr<std::unique_ptr<ControllerProcess>> start(
      Settings settings, SimNetwork& network, SimExecutor& loop, storage::Disk& disk,
      storage::MetadataStore& store, std::unique_ptr<Random> random, Exited exited);
  ~ControllerProcess();

  // SIGTERM, on the process's own loop: a leader hands over, and then the process says that it is
  // over.
  void stop();

  controller::Controller& controller() { return *controller_; }
  const raft::Node& node() const { return *node_; }
  const Conditions& conditions() const { return *conditions_; }
  const acl::Authorizer* authorizer() const { return authorizer_.get(); }
  const Uuid& directory_id() const { return directory_->identity().directory_id; }

 private:
  ControllerProcess(SimNetwork& network, SimExecutor& loop, std::unique_ptr<Random> random,
                    Exited exited);

  SimExecutor& loop_;
  SimTransport transport_;
  std::unique_ptr<Random> random_;
  Exited exited_;
  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<acl::Authorizer> authorizer_;
  std::unique_ptr<sasl::Authenticator> authenticator_;
  std::unique_ptr<Transport> login_transport_;
  std::shared_ptr<Conditions> conditions_;
  std::unique_ptr<controller::Controller> controller_;
  std::unique_ptr<raft::Node> node_;
  std::unique_ptr<AdminService> admin_;
  std::unique_ptr<Listening> listening_;
  std::unique_ptr<Listening> listening_for_operators_;
  bool stopping_ = false;
};

class BrokerProcess {
 public:
  // `disks`: one for each log directory. `objects` is null without tiered storage.
  static absl::StatusOr<std::unique_ptr<BrokerProcess>> start(
      broker::BrokerConfig config, SimNetwork& network, SimExecutor& loop,
      const std::vector<storage::MemoryDisk*>& disks, SharedObjects* objects,
      std::unique_ptr<Random> random, Exited exited);

  broker::Broker& broker() { return *broker_; }
  const Conditions& conditions() const { return *conditions_; }
  void set_hung(size_t disk, bool hung) {
    files_.at(disk).set_hung(hung);
    upkeep_.at(disk).set_hung(hung);
  }
  const acl::Authorizer* authorizer() const { return authorizer_.get(); }

 private:
  BrokerProcess(SimNetwork& network, SimExecutor& loop, const storage::MemoryDisk& disk,
                std::unique_ptr<Random> random, Exited exited);

  SimTransport transport_;
  std::unique_ptr<Random> random_;
  Exited exited_;
  std::shared_ptr<Conditions> conditions_;
  std::deque<HangingThread> files_;  // by disk
  std::deque<HangingThread> upkeep_;
  storage::DiskThread reader_;
  std::unique_ptr<acl::Authorizer> authorizer_;
  std::unique_ptr<sasl::Authenticator> authenticator_;
  std::unique_ptr<storage::ObjectStore> objects_;
  std::unique_ptr<broker::Broker> broker_;
  std::deque<StoreThread> store_threads_;
};

}  // namespace barnabas::simulation
