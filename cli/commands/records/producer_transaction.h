// The one transaction of `barnabas produce --txn`.

#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "cli/output/problem_text.h"
#include "client/kafka_client.h"

namespace barnabas::cli {

// The broker's error behind one of librdkafka's own errors, such as _FENCED; otherwise `error`.
rd_kafka_resp_err_t cause_of(rd_kafka_t* producer, rd_kafka_resp_err_t error);

class ProducerTransaction {
 public:
  // The librdkafka properties of a producer whose transaction may stay open for `timeout`.
  static client::Properties properties(const std::string& id, std::chrono::milliseconds timeout);

  ProducerTransaction(rd_kafka_t* handle, const client::StreamOptions& stream, std::string id,
                      std::chrono::milliseconds timeout)
      : handle_(handle), stream_(stream), id_(std::move(id)), timeout_(timeout) {}

  // Fences earlier producers with this id.
  Result<void> begin();
  // Aborts the transaction if it can no longer commit.
  Result<void> commit();
  void abort();

  // "committed", "aborted", or "unknown" after a commit that got no definite response.
  const char* outcome() const { return outcome_; }

 private:
  Problem problem_from(rd_kafka_error_t* error, const char* step) const;
  int timeout_ms() const;

  rd_kafka_t* handle_;
  const client::StreamOptions& stream_;
  const std::string id_;
  const std::chrono::milliseconds timeout_;
  const char* outcome_ = "aborted";
};

}  // namespace barnabas::cli
