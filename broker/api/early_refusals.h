// Batches of idempotent producers that one connection refused before their replica was open.
//
// A replica remembers the batches that it refuses (partition/refused_sequences.h). After a restart,
// or while a topic is being created, there is no replica to remember them:
//
//   sequence 100 ---> no replica yet: NOT_LEADER_OR_FOLLOWER
//   sequence 130 ---> the replica is open and leads: a sequence gap, fatal for the producer
//
// The connection keeps such refusals and passes them to the replica before its next batch.
// Pipelined batches share a connection, so this needs no lock. Use it on the connection's loop.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/replica/refused_sequences.h"
#include "common/clock.h"

namespace barnabas::api {

class EarlyRefusals {
 public:
  // Further refusals are not kept until these are taken or have expired.
  static constexpr size_t kMaxBatches = 10'000;
  // Kafka's limit. No replica will ever exist for a longer name.

  void add(std::string_view topic, int32_t partition, const partition::RefusedBatch& batch);
  // Removes the partition's refusals, and returns those that have not expired in their order.
  std::vector<partition::RefusedBatch> take(std::string_view topic, int32_t partition, Instant now);

  bool empty() const { return batches_.empty(); }

 private:
  void drop_if_expired(Instant now);

  std::multimap<std::pair<std::string, int32_t>, partition::RefusedBatch> batches_;
  Instant newest_{};
};

}  // namespace barnabas::api
