// A transactional producer on the topic that allows unclean elections (clients/risky_records.h).
// Such an election can lose a marker, so nothing is promised of the outcomes. The replicas must
// still agree on them (I63), and the producer must be able to commit once the faults have ended.

#pragma once

#include <memory>
#include <string>

#include "tests/simulation/clients/risky_records.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/transactions/transactional_client.h"

namespace barnabas::simulation {

class RiskyWriter {
 public:
  RiskyWriter(Cluster& cluster, const RiskyOptions& options);
  ~RiskyWriter();

  void start();
  void slow_down(Duration pause) { pause_ = 10 * pause; }
  void finish();
  // Empty once a transaction has committed after finish().
  std::string unfinished() const;

 private:
  void start_producer();
  void init();
  void write(uint64_t left);
  void end();
  // Runs `next` after a pause if the step succeeds, and otherwise starts over.
  TransactionalClient::Done then(std::function<void()> next);

  Cluster& cluster_;
  const RiskyOptions options_;
  const std::unique_ptr<Random> random_;
  SimExecutor* loop_ = nullptr;  // null: the run has no such producer
  std::unique_ptr<TransactionalClient> client_;
  Duration pause_ = std::chrono::milliseconds(300);
  uint64_t written_ = 0;
  bool finishing_ = false;
  bool finished_ = false;
};

}  // namespace barnabas::simulation
