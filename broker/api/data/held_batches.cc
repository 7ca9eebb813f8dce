#include "broker/api/data/held_batches.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <utility>

#include "broker/api/request_time.h"
#include "broker/registry/service/service.h"
#include "common/limits/worker_pool.h"
#include "common/probe.h"
#include "kafka/records/batch.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using partition::ProduceResult;

constexpr int16_t kFirstAbortableVersion = 11;
constexpr int16_t kFirstAddingVersion = 12;  // transaction version 2

// Every producer retries NOT_ENOUGH_REPLICAS, and without refreshing its metadata.
ErrorCode retriable_code(ErrorCode error, int16_t version) {
  const bool known = error == ErrorCode::kConcurrentTransactions && version >= kFirstAddingVersion;
  return known ? error : ErrorCode::kNotEnoughReplicas;
}

ProduceResult failed_verification(ErrorCode error, int16_t version) {
  ProduceResult answer;
  answer.error = error;
  if (kafka::is_retriable(error) || error == ErrorCode::kOperationNotAttempted) {
    answer.error = retriable_code(error, version);
    answer.message = absl::StrCat("the transaction coordinator cannot confirm the partition yet: ",
                                  std::string(kafka::error_name(error)));
    return answer;
  }
  if (error == ErrorCode::kProducerFenced) answer.error = ErrorCode::kInvalidProducerEpoch;
  if (error == ErrorCode::kClusterAuthorizationFailed ||
      (error == ErrorCode::kTransactionAbortable && version < kFirstAbortableVersion)) {
    answer.error = ErrorCode::kInvalidTxnState;
  }
  answer.message = absl::StrCat(
      "the partition is not part of an ongoing transaction of this "
      "producer: the coordinator responded ",
      std::string(kafka::error_name(error)));
  return answer;
}

}  // namespace

partition::WorkAllowance HeldBatches::inline_allowance(const Services& services,
                                                       const Request& request) {
  const ConnectionFacts& from = *request.connection;
  partition::WorkAllowance out{.user = user_view(from.principal.name, from.peer.host)};
  if (services.workers == nullptr) return out;
  out.limit =
      std::min(kInlineWorkBytes + kInlineWorkPerByte * request.frame.size(), kMaxInlineWorkBytes);
  return out;
}

HeldBatches::HeldBatches(Services& services, const Request& request,
                         const kafka::ProduceRequest& message, Instant deadline,
                         partition::WorkAllowance allowance)
    : services_(services),
      connection_(request.connection),
      version_(request.version),
      acks_(message.acks),
      deadline_(deadline),
      query_{.transactional_id = std::string(message.transactional_id.value_or("")),
             .producer = kNoProducerId,
             .epoch = ProducerEpoch{-1},
             .add = version_ >= kFirstAddingVersion,
             .deadline = deadline},
      allowance_(allowance),
      worker_allowance_{kMaxRequestWorkBytes + kRequestWorkPerByte * request.frame.size()} {
  // Estimates, with the response that is being built. A larger frame carries its own charge.
  constexpr size_t kEntryBytes = 640;
  constexpr size_t kUnchargedFrameBytes = size_t{16} << 10;
  size_t entries = 2;
  for (const auto& topic : message.topic_data) entries += 1 + topic.partition_data.size();
  waiting_bytes_ = entries * kEntryBytes + std::min(request.frame.size(), kUnchargedFrameBytes);
}

void HeldBatches::charge_memory() {
  if (charge_.bytes() > 0 || connection_->is_broker) return;
  charge_ = MemoryCharge(services_.memory.get(), MemoryUse::kConnections, connection_->user());
  charge_.set(waiting_bytes_);
}

void HeldBatches::add(std::string_view topic, std::shared_ptr<partition::Partition> replica,
                      Buffer records, std::shared_ptr<registry::BatchCheck> schemas, Done done) {
  const absl::StatusOr<kafka::BatchView> view = kafka::BatchView::parse(records.view());
  Batch batch{std::move(replica), std::move(records), std::move(schemas), std::move(done)};
  // The partition rejects malformed batches, and transactional ones that have no guard.
  if (view.ok() && view->transactional() && view->has_producer()) {
    if (query_.producer == kNoProducerId) {
      query_.producer = view->producer_id();
      query_.epoch = view->producer_epoch();
    }
    if (view->producer_id() != query_.producer || view->producer_epoch() != query_.epoch) {
      ProduceResult answer;
      answer.error = ErrorCode::kInvalidProducerIdMapping;
      answer.message = "the transactional batches of one request differ in producer id or epoch";
      return batch.done(std::move(answer));
    }
    batch.guard = batch.replica->guard_transaction(query_.producer, query_.epoch);
    batch.guard->version_2 = query_.add;
    batch.in_query = batch.guard->error == ErrorCode::kNone && batch.guard->needs_verification;
    INJECTED_BUG("transactions: a batch is appended unverified",
                 if (!query_.add) batch.in_query = false);
    if (batch.in_query) {
      const metadata::TopicPartition& id = batch.replica->id();
      query_.partitions.push_back({std::string(topic), id.index.value(), id.topic});
    }
  }
  batches_.push_back(std::move(batch));
}

void HeldBatches::start() {
  if (const auto before =
          std::static_pointer_cast<HeldBatches>(connection_->waiting_produce.lock())) {
    reached("transactions: a produce waited behind a verification");
    before->next_ = shared_from_this();
    behind_another_ = true;
    charge_memory();
  }
  connection_->waiting_produce = weak_from_this();
  if (query_.partitions.empty()) return advance();
  verify();
}

void HeldBatches::verify() {
  verifying_ = true;
  if (services_.verifier == nullptr) {
    return verified({std::vector(query_.partitions.size(), ErrorCode::kCoordinatorNotAvailable)});
  }
  services_.verifier->verify(
      query_, *connection_->loop,
      [self = shared_from_this()](const TransactionVerifier::Result& result) {
        self->verified(result);
      });
}

// In version 2, a transaction's first batch often arrives before the previous transaction's marker,
// which then invalidates its guard. A second verification is much cheaper than a client's backoff.
bool HeldBatches::renew_stale_guards() {
  query_.partitions.clear();
  for (Batch& batch : batches_) {
    batch.in_query = batch.in_query && batch.verification == ErrorCode::kNone &&
                     batch.replica->check_guard(*batch.guard) == ErrorCode::kConcurrentTransactions;
    if (!batch.in_query) continue;
    batch.guard = batch.replica->guard_transaction(query_.producer, query_.epoch);
    batch.guard->version_2 = true;
    const metadata::TopicPartition& id = batch.replica->id();
    query_.partitions.push_back({batch.replica->topic(), id.index.value(), id.topic});
  }
  return !query_.partitions.empty();
}

void HeldBatches::verified(const TransactionVerifier::Result& result) {
  size_t next = 0;
  for (Batch& batch : batches_) {
    if (!batch.in_query) continue;
    CHECK_LT(next, result.errors.size());
    batch.verification = result.errors[next++];
    batch.guard->stamp = result.stamp;
  }
  if (query_.add && !std::exchange(renewed_, true) && renew_stale_guards()) return verify();
  verifying_ = false;
  advance();
}

void HeldBatches::advance() {
  std::shared_ptr<HeldBatches> request = shared_from_this();
  size_t work = 0;
  while (!request->verifying_ && !request->behind_another_ && request->append_all()) {
    if (request->next_ == nullptr) return connection_->waiting_produce.reset();
    work += request->allowance_.used;
    request = std::exchange(request->next_, nullptr);
    request->behind_another_ = false;
    if (work > kInlineWorkBytes && !request->verifying_) {  // yield to the loop
      connection_->loop->after(Duration::zero(), [request] { request->advance(); });
      return;
    }
  }
}

bool HeldBatches::append_all() {
  for (; next_batch_ < batches_.size(); ++next_batch_) {
    Batch& batch = batches_[next_batch_];
    if (batch.verification != ErrorCode::kNone) {
      refuse(batch, failed_verification(batch.verification, version_));
    } else if (worker_allowance_.left() == 0) {
      ProduceResult answer;
      answer.error = ErrorCode::kRequestTimedOut;
      answer.message =
          absl::StrCat("this batch was not appended: the ones before it decompress to ",
                       worker_allowance_.limit, " bytes, the limit for this request");
      refuse(batch, std::move(answer));
    } else if (!append_here(batch)) {
      const bool is_undecided = batch.schemas != nullptr && batch.schemas->is_undecided();
      if (!is_undecided || schemas_failure_.empty()) {
        is_undecided ? wait_for_schemas() : append_on_worker();
        return false;
      }
      ProduceResult answer;
      answer.error = ErrorCode::kNotEnoughReplicas;  // see retriable_code()
      answer.message = schemas_failure_;
      refuse(batch, std::move(answer));
    }
  }
  batches_.clear();
  next_batch_ = 0;
  return true;
}

bool HeldBatches::append_here(Batch& batch) {
  if (allowance_.left() == 0) return false;
  if (batch.schemas != nullptr && (batch.schemas->is_undecided() ||
                                   (batch.schemas->decodes() && services_.workers != nullptr))) {
    return false;
  }
  std::optional<ProduceResult> answer = batch.replica->produce_within(
      allowance_, batch.records, batch.schemas.get(), batch.guard ? &*batch.guard : nullptr, acks_,
      deadline_, *connection_->loop, batch.done);
  if (allowance_.is_exceeded) return false;
  appended(batch, std::move(answer));
  return true;
}

// Nothing else touches the batch meanwhile. The connection's next batch waits for this one, so they
// keep their order on any workers.
void HeldBatches::append_on_worker() {
  charge_memory();
  Worker& worker = services_.workers->least_busy();
  worker.run(connection_->user(), [self = shared_from_this()]() mutable {
    const Batch& batch = self->batches_[self->next_batch_];
    Executor& loop = *self->connection_->loop;
    const Instant begun = loop.now();
    partition::WorkAllowance work{.user = self->allowance_.user};
    std::optional<ProduceResult> answer = batch.replica->produce_within(
        work, batch.records, batch.schemas.get(), batch.guard ? &*batch.guard : nullptr,
        self->acks_, self->deadline_, loop, batch.done);
    loop.post([self = std::move(self), answer = std::move(answer), work,
               took = loop.now() - begun]() mutable {
      self->worker_allowance_.used += work.used;
      charge_request_time(*self->connection_, took);
      if (!work.is_exceeded) self->appended(self->batches_[self->next_batch_++], std::move(answer));
      self->advance();
    });
  });
}

void HeldBatches::wait_for_schemas() {
  reached("registry: a batch waited for its schemas");
  charge_memory();
  services_.registry.complete(
      batches_[next_batch_].schemas, connection_->user(), *connection_->loop,
      [self = shared_from_this()](const absl::Status& status) {
        if (!status.ok()) {
          self->schemas_failure_ =
              absl::StrCat("the schemas cannot be checked now: ", status.message());
        }
        self->advance();
      });
}

void HeldBatches::refuse(Batch& batch, ProduceResult answer) {
  if (kafka::is_retriable(answer.error)) batch.replica->was_refused(batch.records, answer.error);
  batch.done(std::move(answer));
}

void HeldBatches::appended(Batch& batch, std::optional<ProduceResult> answer) const {
  if (!answer.has_value()) return;
  if (answer->error == ErrorCode::kConcurrentTransactions) {
    answer->error = retriable_code(answer->error, version_);
  }
  batch.done(*std::move(answer));
}

}  // namespace barnabas::api
