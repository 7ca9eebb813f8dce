// An operator who moves partitions while faults come: requests and cancels moves, changes
// replication factors, balances, sets Kafka's throttles, and replaces brokers. One request at a
// time. At the end it lifts every throttle, and all moves must then complete.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

struct MoveOptions {
  Duration every{0};  // 0: no moves
  // A decommissioned broker returns with an empty disk, under the same id.
  bool decommissions = false;
};

// Sets one key, or deletes it if there is no value.
proto::AdminRequest setting_request(metadata::ResourceType type, const std::string& name,
                                    const char* key, const std::optional<std::string>& value);

class MoveOperator {
 public:
  MoveOperator(Cluster& cluster, MoveOptions options, Findings& findings)
      : cluster_(cluster), options_(options), findings_(findings) {}

  void start();
  void slow_down() { options_.every *= 20; }
  void finish();
  // After finish(): empty once no move is left, and no broker holds a replica that has moved away.
  std::string unfinished() const;

 private:
  const metadata::Image* image() const;
  void act_later();
  void act();
  void call(proto::AdminRequest request);
  void replace_retired_broker(const metadata::Image& image);
  proto::AdminRequest random_request(const metadata::Image& image);
  proto::AdminRequest random_move(const metadata::Image& image, bool cancel);
  // The next request that removes something that could hold up the end.
  static std::optional<proto::AdminRequest> cleanup(const metadata::Image& image);

  Cluster& cluster_;
  MoveOptions options_;
  Findings& findings_;
  std::unique_ptr<Random> random_;
  std::optional<AdminCalls> calls_;  // from start() on
  bool finishing_ = false;
  uint64_t turn_ = 0;  // only the turn that was planned last is taken
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
