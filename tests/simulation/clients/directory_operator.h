// An operator who moves replicas between log directories while faults come: requests and cancels
// moves of any topic, throttles them, and cordons directories. At the end it lifts the throttles
// and cordons, and all moves must then end.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/clients/client.h"
#include "tests/simulation/cluster/admin_calls.h"

namespace barnabas::simulation {

class DirectoryOperator {
 public:
  // `loop` is killed before this object is destroyed. `every`: about; 0: only move() acts.
  DirectoryOperator(Cluster& cluster, SimExecutor& loop, Duration every, Findings& findings)
      : cluster_(cluster), loop_(loop), every_(every), findings_(findings) {}

  void start();
  void slow_down() { every_ *= 20; }
  void finish();
  std::string unfinished() const;
  // Sends AlterReplicaLogDirs once.
  void move(const std::string& broker, const std::string& topic, int32_t partition, size_t to);

 private:
  void act_later();
  void act();
  void move_any(const std::string& broker);
  void call(proto::AdminRequest request);
  // The next request that lifts a throttle or a cordon.
  std::optional<proto::AdminRequest> cleanup() const;

  Cluster& cluster_;
  SimExecutor& loop_;
  Duration every_;
  Findings& findings_;
  std::unique_ptr<Random> random_;
  std::optional<Client> client_;
  std::optional<AdminCalls> calls_;
  TimerId timer_ = 0;
  int requests_ = 0;  // of move(), in flight
  bool finishing_ = false;
};

}  // namespace barnabas::simulation
