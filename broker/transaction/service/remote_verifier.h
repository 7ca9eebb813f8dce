// Sends a partition leader's verification to the transaction coordinator on another broker, as
// AddPartitionsToTxn version 5. Lives on one loop.

#pragma once

#include <memory>

#include "broker/api/transaction_verifier.h"
#include "broker/transaction/service/peer_context.h"
#include "common/random.h"

namespace barnabas::transaction {

class VerifyCall;

class RemoteVerifier {
 public:
  RemoteVerifier(PeerContext peers, Executor& loop, std::unique_ptr<Random> random);

  // Ignores the query's deadline. `done` runs once, possibly before this returns. After stop() it
  // may never run.
  void verify(BrokerId coordinator, api::TransactionVerifier::Query query,
              api::TransactionVerifier::Done done);
  void stop();

 private:
  // Responses keep their order on a link. With separate links, an addition that waits for markers
  // and a sync delays neither those markers nor a verification, which waits for nothing.
  const std::shared_ptr<PeerChannel<VerifyCall>> verifications_;
  const std::shared_ptr<PeerChannel<VerifyCall>> additions_;
};

}  // namespace barnabas::transaction
