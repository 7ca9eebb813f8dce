// The batches of one Produce request that may have to wait: for a transaction coordinator, for the
// schemas that their records name, or for a worker, which appends those that would take a network
// thread too long.
//
//   add() each: take a guard --> start(): verify those that need it --> append, in request order
//
// The requests of a connection are verified at the same time, but appended in the order of their
// arrival: each waits for the one before it. Everything else happens on the connection's loop.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "broker/api/transaction_verifier.h"
#include "kafka/messages/produce.h"

namespace barnabas::registry {
class BatchCheck;
}

namespace barnabas::api {

class HeldBatches : public std::enable_shared_from_this<HeldBatches> {
 public:
  using Done = std::function<void(partition::ProduceResult)>;

  // False for nearly every request outside transactions: it can be appended at once.
  static bool needed(const Request& request, const kafka::ProduceRequest& message) {
    return message.transactional_id.has_value() || !request.connection->waiting_produce.expired();
  }

  // The work that a request may do on its network thread: a base amount, plus an amount for each
  // byte of the request, up to a maximum.
  static constexpr size_t kInlineWorkBytes = size_t{2} << 20;
  static constexpr size_t kInlineWorkPerByte = 16;
  static constexpr size_t kMaxInlineWorkBytes = size_t{32} << 20;
  // The bytes that a request may decompress on the worker, far more than a producer buffers. Once
  // they are used up, its remaining batches get a retriable error.
  static constexpr size_t kMaxRequestWorkBytes = size_t{1} << 30;
  static constexpr size_t kRequestWorkPerByte = 64;

  static partition::WorkAllowance inline_allowance(const Services& services,
                                                   const Request& request);

  // `allowance`: the unused part of inline_allowance().
  HeldBatches(Services& services, const Request& request, const kafka::ProduceRequest& message,
              Instant deadline, partition::WorkAllowance allowance);

  // `done` is called once, possibly before add() returns. `schemas` may be null.
  void add(std::string_view topic, std::shared_ptr<partition::Partition> replica, Buffer records,
           std::shared_ptr<registry::BatchCheck> schemas, Done done);
  void start();

 private:
  struct Batch {
    std::shared_ptr<partition::Partition> replica;
    Buffer records;
    std::shared_ptr<registry::BatchCheck> schemas;
    Done done;
    std::optional<partition::TransactionGuard> guard{};  // nullopt: not transactional
    bool in_query = false;
    kafka::ErrorCode verification = kafka::ErrorCode::kNone;
  };

  void verify();
  // True if the query now has partitions that need a second verification.
  bool renew_stale_guards();
  void verified(const TransactionVerifier::Result& result);
  // Appends this request if it is ready, and then the ready requests queued behind it.
  void advance();
  // False: a batch waits for the worker or for schemas, and advance() follows.
  bool append_all();
  // False: the batch was not appended: it exceeds the allowance, or its check is undecided.
  bool append_here(Batch& batch);
  void append_on_worker();
  void wait_for_schemas();
  // Charges a request that waits behind others, because it may outlive its connection.
  void charge_memory();
  void refuse(Batch& batch, partition::ProduceResult answer);
  void appended(Batch& batch, std::optional<partition::ProduceResult> answer) const;

  Services& services_;
  const std::shared_ptr<const ConnectionFacts> connection_;
  const int16_t version_;
  const int16_t acks_;
  const Instant deadline_;
  TransactionVerifier::Query query_;
  std::vector<Batch> batches_;
  size_t next_batch_ = 0;
  partition::WorkAllowance allowance_;
  partition::WorkAllowance worker_allowance_;
  size_t waiting_bytes_ = 0;
  MemoryCharge charge_;
  std::string schemas_failure_;  // once it is set, no further batch waits for schemas
  bool verifying_ = false;
  bool renewed_ = false;
  bool behind_another_ = false;
  std::shared_ptr<HeldBatches> next_;
};

}  // namespace barnabas::api
