// The transactional part of a run's workload: writers in both protocols, a
// consume-transform-produce program, and read_committed readers of all their topics. The programs
// are killed, replaced while they still run, or abandoned in the middle of a transaction.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/transactions/transactional_program.h"

namespace barnabas::simulation {

struct TransactionOptions {
  int writers = 0;  // 0: the run has no transactions
  uint32_t version_2_percent = 50;
  Duration pause = std::chrono::milliseconds(100);  // between transactions, at most
  Duration life = std::chrono::seconds(2);          // of a process, about
  Duration timeout = std::chrono::seconds(4);
};

class Transactions {
 public:
  // Does the broker go by an older leader epoch of the partition than others?
  using IsBehind = std::function<bool(BrokerId, const std::string& topic, int32_t partition)>;

  Transactions(Cluster& cluster, TransactionOptions options, Findings& findings,
               IsBehind is_behind);
  ~Transactions();

  void start();
  void slow_down(Duration pause);
  void finish();
  // Empty once all programs are done, no replica has an open transaction (I48), and the readers are
  // at the end.
  std::string unfinished();
  // Starts a second set of readers at the beginning.
  void read_again();
  void judge();

  const TransactionLedger& ledger() const { return stage_.ledger; }

 private:
  class PartitionReader;
  struct Slot {
    std::string id;
    std::unique_ptr<TransactionalProgram> program{};
    std::unique_ptr<TransactionalProgram> zombie{};
  };
  struct Pass {
    TransactionLedger::Values seen;
    std::vector<std::unique_ptr<PartitionReader>> readers;
  };

  std::unique_ptr<Client> new_client();
  void begin_work();
  void start_readers(Pass& pass);
  void start_program(size_t slot);
  void replace_programs();
  std::string open_transactions();

  Cluster& cluster_;
  TransactionOptions options_;
  const IsBehind is_behind_;
  SimExecutor* loop_ = nullptr;  // from start() on
  const std::unique_ptr<Random> random_;
  TransactionStage stage_;
  int clients_ = 0;
  std::unique_ptr<Client> admin_client_;
  std::unique_ptr<TopicAdmin> admin_;
  std::vector<Slot> slots_;  // the copier's is the first
  Pass first_pass_;
  Pass second_pass_;
};

}  // namespace barnabas::simulation
