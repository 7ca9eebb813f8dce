// A broker's transaction coordinator with everything that it needs from outside: producer ids, the
// metadata image, and links to other brokers for markers and verification.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/api/services.h"
#include "broker/api/transaction_verifier.h"
#include "broker/peer/dialer.h"
#include "broker/transaction/coordinator.h"
#include "common/uuid.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::transaction {

class Service final : public api::TransactionVerifier {
 public:
  // Registers itself in `services`, which must outlive it. `listener`: the inter-broker listener.
  Service(const metadata::TransactionSettings& settings, api::Services& services,
          const peer::Dialer& dialer, const std::string& listener,
          const std::vector<Executor*>& loops, Random& random);

  Coordinator& coordinator() { return *coordinator_; }
  size_t max_partitions() const { return max_partitions_; }
  // On the metadata loop. All shards resign, and the links close.
  void stop();

  void verify(Query query, Executor& loop, Done done) override;

 private:
  struct LoopParts;
  using AllLoops = std::vector<std::shared_ptr<LoopParts>>;

  static LoopParts& parts_here(const AllLoops& loops);

  api::Services& services_;
  const size_t max_partitions_;
  AllLoops loops_;
  std::shared_ptr<Coordinator> coordinator_;
};

// ---- For handlers, on any I/O loop. `done` runs on `loop`, possibly synchronously. ----

// Sends the command to the id's shard, with a new producer id if it needs one.
void ask(api::Services& services, Command command, Executor& loop,
         absl::AnyInvocable<void(Result)> done);

struct PartitionRef {
  std::string_view topic;
  int32_t index = 0;
  Uuid topic_id{};  // as the partition's leader knows it; none: whichever topic has the name
};
// Adds or verifies all partitions or none; `command.partitions` is empty. The result has an error
// for each of `partitions`, which are not used after the return.
void add_partitions(api::Services& services, AddCommand command,
                    const std::vector<PartitionRef>& partitions, Executor& loop,
                    api::TransactionVerifier::Done done);

// Requests from before PRODUCER_FENCED existed get INVALID_PRODUCER_EPOCH.
inline kafka::ErrorCode for_client(kafka::ErrorCode error, bool knows_producer_fenced) {
  const bool unknown = error == kafka::ErrorCode::kProducerFenced && !knows_producer_fenced;
  return unknown ? kafka::ErrorCode::kInvalidProducerEpoch : error;
}

}  // namespace barnabas::transaction
