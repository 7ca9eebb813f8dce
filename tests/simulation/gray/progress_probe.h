// Clients that keep every broker busy in each role, and time their operations: acks=all writes to
// each partition of a topic, offset commits at each group coordinator, and transactions at each
// transaction coordinator. An operation lasts, with all its retries, until it succeeds.

#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/clients/workload.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/gray/wait_log.h"

namespace barnabas::simulation {

// One client with one operation at a time.
class ProbeClient {
 public:
  ProbeClient(std::string name, Client& client) : client_(client), name_(std::move(name)) {}
  virtual ~ProbeClient() = default;

  const std::string& name() const { return name_; }
  const WaitLog& log() const { return log_; }
  // Begins an operation, unless one is in progress.
  void tick(bool may_begin);

 protected:
  // Calls succeeded() in the end.
  virtual void operate() = 0;
  void succeeded() { log_.end(client_.loop().now()); }
  Client& client() { return client_; }

 private:
  Client& client_;
  const std::string name_;
  WaitLog log_;
};

class ProgressProbe {
 public:
  static constexpr char kTopic[] = "probed";
  // The two internal topics should have as many, so that each partition has one client.
  static constexpr int32_t kPartitions = 3;

  // Creates the topic, and then starts the clients.
  ProgressProbe(Cluster& cluster, Findings& findings, Workload& workload);
  ~ProgressProbe();

  const std::vector<std::unique_ptr<ProbeClient>>& clients() const { return clients_; }
  // Operations in progress go on.
  void stop() { is_stopping_ = true; }
  bool is_idle() const;

 private:
  std::unique_ptr<Client> new_client(const std::string& name);
  void add_clients();
  void tick();

  Cluster& cluster_;
  Findings& findings_;
  Workload& workload_;
  SimExecutor& loop_;
  const std::unique_ptr<Client> admin_client_;
  TopicAdmin admin_;
  std::vector<std::unique_ptr<ProbeClient>> clients_;
  bool is_stopping_ = false;
};

}  // namespace barnabas::simulation
