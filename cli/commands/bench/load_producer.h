// Produces generated records, and measures the time until each is acknowledged.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "cli/commands/bench/meter.h"
#include "cli/commands/bench/payloads.h"
#include "cli/commands/records/producer_transaction.h"
#include "client/kafka_client.h"

namespace barnabas::cli::bench {

inline constexpr double kMinRate = 0.001;  // records per second

struct ProducerLoad {
  client::StreamOptions stream;
  client::Properties defaults;                                  // stream.properties override them
  std::chrono::milliseconds timeout = std::chrono::minutes(2);  // for a record or a commit

  int64_t records = INT64_MAX;
  std::optional<Duration> duration;
  int64_t warmup_records = 0;
  std::optional<double> rate;  // records per second
  // With a rate: if the producer falls behind, latency counts from when a record was due. Otherwise
  // a stall would show only in the few records that were in flight.
  bool latency_from_schedule = false;

  Payloads keys;  // empty: the records have no keys

  std::optional<std::string> transactional_id;
  Duration transaction_duration = std::chrono::seconds(3);
};

struct ProducerOutcome {
  Totals totals;  // of acknowledged records
  int64_t failed = 0;
  Result<void> result;
};

class LoadProducer {
 public:
  // `load` must outlive the producer.
  explicit LoadProducer(const ProducerLoad& load);
  ~LoadProducer();
  LoadProducer(const LoadProducer&) = delete;
  LoadProducer& operator=(const LoadProducer&) = delete;

  // Connects, and creates the topic if the cluster does that on first use.
  Result<void> open();
  // Sends until a limit of the load, the first failed record, or `stop`. Then waits for the
  // outstanding acknowledgements. Call it once, after open().
  ProducerOutcome run(const Payloads& payloads, const Reporting& reporting,
                      const std::function<bool()>& stop);

 private:
  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* self);

  void poll(Duration timeout);
  void send(std::string_view value, Stamp stamp);
  void fail(rd_kafka_resp_err_t error);
  void drain();
  Result<void> commit_and_begin();

  const ProducerLoad& load_;
  const std::string tried_;
  std::optional<Meter> meter_;
  int64_t in_flight_ = 0;
  int64_t failed_ = 0;
  rd_kafka_resp_err_t first_error_ = RD_KAFKA_RESP_ERR_NO_ERROR;
  client::KafkaHandle handle_;
  rd_kafka_topic_t* topic_ = nullptr;
  std::optional<ProducerTransaction> transaction_;
};

}  // namespace barnabas::cli::bench
