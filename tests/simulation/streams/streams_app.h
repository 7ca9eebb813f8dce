// The streams group of a run's workload. Its members, two to a process and one of them static, are
// replaced again and again. The source topic is created late, and the coordinator must create the
// internal topics.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/checks/groups/exclusive_owners.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class TaskRunner;

class StreamsApp {
 public:
  // The timeouts and the standby count that the members expect.
  static void add_defaults(broker::BrokerConfig& brokers);

  // No members: the run has no streams group.
  StreamsApp(Cluster& cluster, int members, Findings& findings);
  ~StreamsApp();

  void start();
  // Kills the members until finish(). Their sessions are too short for a long, calm phase.
  void stop();
  // Replaces one member, so that the healed cluster must carry out a rebalance.
  void finish();
  // Empty once the internal topics exist, and each task has its owner and its standby.
  std::string unfinished();

 private:
  std::unique_ptr<Client> new_client();
  int16_t replicas();
  void replace(size_t index);
  void keep_replacing();

  Cluster& cluster_;
  Findings& findings_;
  const std::unique_ptr<Random> random_;
  ExclusiveOwners owners_;
  SimExecutor* loop_ = nullptr;  // from start() on
  int clients_ = 0;
  bool is_restless_ = true;
  std::unique_ptr<Client> client_;
  std::unique_ptr<TopicAdmin> admin_;
  std::vector<std::unique_ptr<TaskRunner>> members_;
};

}  // namespace barnabas::simulation
