#include "cli/commands/records/producer_transaction.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/kafka_admin/wire_cluster.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kMinTransactionTimeout{1000};  // librdkafka's limit
constexpr milliseconds kAbortTimeout{10'000};

}  // namespace

rd_kafka_resp_err_t cause_of(rd_kafka_t* producer, rd_kafka_resp_err_t error) {
  const rd_kafka_resp_err_t fatal = rd_kafka_fatal_error(producer, nullptr, 0);
  if (error < 0 && fatal != RD_KAFKA_RESP_ERR_NO_ERROR) error = fatal;
  return error == RD_KAFKA_RESP_ERR__FENCED ? RD_KAFKA_RESP_ERR_PRODUCER_FENCED : error;
}

client::Properties ProducerTransaction::properties(const std::string& id, milliseconds timeout) {
  return {{"transactional.id", id},
          {"transaction.timeout.ms",
           std::to_string(std::max(timeout, kMinTransactionTimeout).count())}};
}

int ProducerTransaction::timeout_ms() const {
  return static_cast<int>(std::min<int64_t>(timeout_.count(), INT32_MAX));
}

Result<void> ProducerTransaction::begin() {
  // librdkafka retries a refused FindCoordinator until its timeout, and drops the broker's message.
  client::WireCluster cluster(stream_.connection, {.timeout = timeout_});
  TRY(cluster.pool().ask_coordinator(
      id_, absl::StrCat("begin the transaction of ", id_),
      [](client::Connection&) { return client::CoordinatorReply{}; },
      client::CoordinatorType::kTransaction));
  rd_kafka_error_t* error = rd_kafka_init_transactions(handle_, timeout_ms());
  if (error == nullptr) error = rd_kafka_begin_transaction(handle_);
  if (error == nullptr) return {};
  return problem_from(error, "begin");
}

Result<void> ProducerTransaction::commit() {
  rd_kafka_error_t* error = rd_kafka_commit_transaction(handle_, timeout_ms());
  if (error == nullptr) {
    outcome_ = "committed";
    return {};
  }
  const bool requires_abort = rd_kafka_error_txn_requires_abort(error) != 0;
  Problem problem = problem_from(error, "commit");
  if (requires_abort) {
    abort();
  } else {
    // Even a fenced producer may have committed, with an attempt whose response was lost.
    outcome_ = "unknown";
    problem.next = absl::StrCat("barnabas txn describe ", shell_quote(id_));
  }
  return problem;
}

void ProducerTransaction::abort() {
  // If this fails, the coordinator aborts the transaction at its timeout.
  const int limit = std::min(timeout_ms(), static_cast<int>(kAbortTimeout.count()));
  if (rd_kafka_error_t* error = rd_kafka_abort_transaction(handle_, limit)) {
    rd_kafka_error_destroy(error);
  }
}

Problem ProducerTransaction::problem_from(rd_kafka_error_t* error, const char* step) const {
  const rd_kafka_resp_err_t code = cause_of(handle_, rd_kafka_error_code(error));
  rd_kafka_error_destroy(error);
  return kafka_problem(code, absl::StrCat(step, " the transaction of ", id_), stream_);
}

}  // namespace barnabas::cli
