#include "cli/commands/bench/load_producer.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "cli/framework/interrupts.h"

namespace barnabas::cli::bench {
namespace {

constexpr std::chrono::milliseconds kMetadataTimeout{10'000};
constexpr Duration kProducerPoll = std::chrono::milliseconds(100);
// Waits are whole milliseconds. This much lateness comes from the timer, not from the cluster.
constexpr Duration kTimerSlack = std::chrono::milliseconds(2);
constexpr int64_t kRecordsPerPoll = 32;
constexpr int kBufferKibibytes = 32 * 1024;  // the default buffer.memory of Kafka's producer

}  // namespace

LoadProducer::LoadProducer(const ProducerLoad& load)
    : load_(load), tried_(absl::StrCat("produce to ", load.stream.topic)) {}

LoadProducer::~LoadProducer() {
  if (topic_ != nullptr) rd_kafka_topic_destroy(topic_);
}

Result<void> LoadProducer::open() {
  client::Properties properties = {{"delivery.timeout.ms", std::to_string(load_.timeout.count())}};
  if (load_.transactional_id.has_value()) {
    properties = ProducerTransaction::properties(*load_.transactional_id, load_.timeout);
  }
  properties.emplace_back("queue.buffering.max.kbytes", std::to_string(kBufferKibibytes));
  properties.insert(properties.end(), load_.defaults.begin(), load_.defaults.end());
  TRY_ASSIGN(handle_,
             client::open_kafka(RD_KAFKA_PRODUCER, load_.stream, properties, this, on_delivery));
  topic_ = rd_kafka_topic_new(handle_.get(), load_.stream.topic.c_str(), nullptr);
  if (topic_ == nullptr) return kafka_problem(rd_kafka_last_error(), tried_, load_.stream);
  TRY(partitions_of(handle_.get(), load_.stream, std::min(load_.timeout, kMetadataTimeout), tried_,
                    interrupted));
  if (!load_.transactional_id.has_value()) return {};
  transaction_.emplace(handle_.get(), load_.stream, *load_.transactional_id, load_.timeout);
  return transaction_->begin();
}

ProducerOutcome LoadProducer::run(const Payloads& payloads, const Reporting& reporting,
                                  const std::function<bool()>& stop) {
  CHECK(topic_ != nullptr && !meter_.has_value());
  const Clock& clock = system_clock();
  const Instant start = clock.now();
  const Instant deadline = load_.duration.has_value() ? start + *load_.duration : Instant::max();
  meter_.emplace(start, reporting);
  Result<void> result;
  Instant transaction_start = start;
  for (int64_t sent = 0; sent < load_.records && failed_ == 0 && !stop();) {
    const Instant now = clock.now();
    if (now >= deadline) break;
    if (transaction_.has_value() && now - transaction_start >= load_.transaction_duration) {
      result = commit_and_begin();
      if (!result) break;
      transaction_start = clock.now();
      continue;
    }
    Stamp stamp{now, load_.warmup_records > 0 && sent >= load_.warmup_records};
    if (load_.rate.has_value()) {
      const Instant due =
          start + Duration(static_cast<int64_t>(static_cast<double>(sent) * 1e6 / *load_.rate));
      if (due > now) {
        poll(std::min(due, deadline) - now);
        continue;
      }
      if (load_.latency_from_schedule) stamp.sent = std::min(now, due + kTimerSlack);
    }
    send(payloads(stamp), stamp);
    if (++sent % kRecordsPerPoll == 0) poll(Duration::zero());
  }
  drain();
  if (failed_ > 0) {
    result = kafka_problem(cause_of(handle_.get(), first_error_), tried_, load_.stream);
    if (transaction_.has_value()) transaction_->abort();
  } else if (transaction_.has_value() && result.has_value()) {
    result = transaction_->commit();
  }
  return {meter_->totals(clock.now()), failed_, std::move(result)};
}

void LoadProducer::on_delivery(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message,
                               void* self) {
  auto& producer = *static_cast<LoadProducer*>(self);
  --producer.in_flight_;
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    producer.fail(message->err);
    return;
  }
  producer.meter_->add(message->len, Stamp::unpack(reinterpret_cast<uintptr_t>(message->_private)),
                       system_clock().now());
}

void LoadProducer::poll(Duration timeout) {
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(std::min(timeout, kProducerPoll));
  rd_kafka_poll(handle_.get(), static_cast<int>(wait.count()));
  meter_->tick(system_clock().now());
}

void LoadProducer::send(std::string_view value, Stamp stamp) {
  static_assert(sizeof(uintptr_t) >= sizeof(uint64_t), "the stamp is the record's opaque pointer");
  const std::string_view key = load_.keys ? load_.keys(stamp) : std::string_view();
  while (rd_kafka_produce(topic_, load_.stream.partition, RD_KAFKA_MSG_F_COPY,
                          const_cast<char*>(value.data()), value.size(), key.data(), key.size(),
                          reinterpret_cast<void*>(static_cast<uintptr_t>(stamp.pack()))) != 0) {
    const rd_kafka_resp_err_t error = rd_kafka_last_error();
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) return fail(error);
    // The record is larger than the whole buffer.
    if (in_flight_ == 0) return fail(RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE);
    poll(kProducerPoll);
  }
  ++in_flight_;
}

void LoadProducer::fail(rd_kafka_resp_err_t error) {
  if (failed_++ == 0) first_error_ = error;
}

void LoadProducer::drain() {
  // Unlike a poll, a flush does not wait for linger.ms.
  const auto wait = std::chrono::duration_cast<std::chrono::milliseconds>(kProducerPoll);
  while (in_flight_ > 0) {
    rd_kafka_flush(handle_.get(), static_cast<int>(wait.count()));
    meter_->tick(system_clock().now());
  }
}

Result<void> LoadProducer::commit_and_begin() {
  drain();
  if (failed_ > 0) return {};  // run() aborts the transaction
  TRY(transaction_->commit());
  rd_kafka_error_t* error = rd_kafka_begin_transaction(handle_.get());
  if (error == nullptr) return {};
  const rd_kafka_resp_err_t code = cause_of(handle_.get(), rd_kafka_error_code(error));
  rd_kafka_error_destroy(error);
  return kafka_problem(code, "begin the next transaction", load_.stream);
}

}  // namespace barnabas::cli::bench
