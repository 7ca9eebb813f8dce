// One process that runs transactions, one after the other. A writer writes new records. The copier
// turns committed input into output, and commits its input offset in the same transaction.
//
// It commits most transactions and aborts some. After an error it initializes again, which aborts.
// In the original protocol it also does that after a request without a response, because that
// request could otherwise act on the next transaction.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/checks/log/transaction_ledger.h"
#include "tests/simulation/transactions/transactional_client.h"

namespace barnabas::simulation {

// What the programs of one run share.
struct TransactionStage {
  static constexpr const char* kLogTopic = TransactionalClient::kInputTopic;
  static constexpr char kCopyTopic[] = "txn-copy";
  static constexpr char kTableTopic[] = "txn-table";  // compacted
  static constexpr int32_t kLogPartitions = 2;

  explicit TransactionStage(Findings& of) : findings(of), ledger(of) {}

  Findings& findings;
  TransactionLedger ledger;
  std::vector<Offset> input;  // the committed records that were read of the copier's partition
  Duration pause{};           // between transactions, at most
  bool finishing = false;
};

class TransactionalProgram {
 public:
  TransactionalProgram(std::unique_ptr<TransactionalClient> client, bool copier,
                       TransactionStage& stage, Random& random);

  // Another process has its id by now. This one goes on until it would have to initialize again.
  void supersede() { superseded_ = true; }
  // After `finishing`: a writer has committed one more transaction, and the copier all its input.
  bool finished() const;
  // As the copier last fetched it.
  Offset position() const { return position_; }
  const TransactionalClient& client() const { return *client_; }

 private:
  void init();
  void pause_and_begin();
  void begin_writing();
  void begin_copying(Offset position);
  void add_write(std::string topic, int32_t partition, std::string key = "");
  void send_writes();
  void end();
  void ended(bool commit);
  void send_stray_write();
  // Goes on with `next`, or initializes again after an error.
  TransactionalClient::Done then(std::function<void()> next);

  const std::unique_ptr<TransactionalClient> client_;
  const bool copier_;
  TransactionStage& stage_;
  Random& random_;
  bool superseded_ = false;
  bool idle_ = false;

  size_t transaction_ = 0;
  std::vector<TransactionalWrite> writes_;
  size_t unacknowledged_ = 0;
  Offset position_{0};
  Offset next_position_{0};
};

}  // namespace barnabas::simulation
