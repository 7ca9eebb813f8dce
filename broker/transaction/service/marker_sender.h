// Carries out a MarkerWrite: one attempt for each partition, at its current leader. Partitions that
// this broker leads get the marker without the network. Lives on one loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>

#include "broker/api/services.h"
#include "broker/transaction/commands.h"
#include "broker/transaction/service/peer_context.h"

namespace barnabas::transaction {

class MarkerCall;

class MarkerSender {
 public:
  using Done = absl::AnyInvocable<void(MarkerReport)>;

  MarkerSender(api::Services& services, PeerContext peers, Executor& loop,
               std::unique_ptr<Random> random);

  // `done` runs once, possibly before this returns. After stop() it may never run.
  void send(const MarkerWrite& write, Done done);
  void stop();

 private:
  api::Services& services_;
  Executor& loop_;
  const std::shared_ptr<PeerChannel<MarkerCall>> channel_;
};

}  // namespace barnabas::transaction
