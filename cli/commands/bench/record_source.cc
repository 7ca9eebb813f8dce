#include "cli/commands/bench/record_source.h"

#include <absl/strings/str_cat.h>

#include "cli/framework/interrupts.h"
#include "common/escape.h"

namespace barnabas::cli::bench {
namespace {

constexpr int kConsumerPollMs = 20;
constexpr int kJoiningPollMs = 2;  // the resolution of the first rebalance's time
constexpr Duration kAssignmentCheckInterval = std::chrono::milliseconds(100);

}  // namespace

RecordSource::RecordSource(const SourceOptions& options)
    : options_(options), tried_(absl::StrCat("consume from ", options.stream.topic)) {}

RecordSource::~RecordSource() {
  if (subscribed_) rd_kafka_consumer_close(handle_.get());
  for (const int32_t partition : started_) rd_kafka_consume_stop(topic_, partition);
  if (queue_ != nullptr) rd_kafka_queue_destroy(queue_);
  if (topic_ != nullptr) rd_kafka_topic_destroy(topic_);
}

Result<void> RecordSource::open() {
  client::Properties properties = {
      {"enable.partition.eof", "true"},
      {"auto.offset.reset", options_.from_end ? "latest" : "earliest"},
      {"isolation.level", "read_uncommitted"},
      {"fetch.error.backoff.ms", "20"},
      // A partition that starts late waits for its broker's current fetch.
      {"fetch.wait.max.ms", "50"},
      // librdkafka pauses for up to a second when its queue is full.
      {"queued.min.messages", "1000000"},
      {"queued.max.messages.kbytes", "262144"}};
  if (!options_.group.empty()) properties.emplace_back("group.id", options_.group);
  properties.insert(properties.end(), options_.defaults.begin(), options_.defaults.end());
  TRY_ASSIGN(handle_,
             client::open_kafka(RD_KAFKA_CONSUMER, options_.stream, properties, nullptr, nullptr));
  if (!options_.group.empty() && options_.stream.topic.starts_with('^')) return subscribe();
  topic_ = rd_kafka_topic_new(handle_.get(), options_.stream.topic.c_str(), nullptr);
  if (topic_ == nullptr) return kafka_problem(rd_kafka_last_error(), tried_, options_.stream);
  TRY_ASSIGN(auto partitions,
             partitions_of(handle_.get(), options_.stream, options_.timeout, tried_, interrupted));
  return options_.group.empty() ? start_partitions(std::move(partitions)) : subscribe();
}

Result<void> RecordSource::subscribe() {
  rd_kafka_poll_set_consumer(handle_.get());
  const client::PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), options_.stream.topic.c_str(),
                                    RD_KAFKA_PARTITION_UA);
  const rd_kafka_resp_err_t error = rd_kafka_subscribe(handle_.get(), list.get());
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return kafka_problem(error, tried_, options_.stream);
  subscribed_ = true;
  unassigned_since_ = system_clock().now();
  return {};
}

Result<void> RecordSource::start_partitions(std::vector<int32_t> partitions) {
  if (options_.stream.partition >= 0) partitions = {options_.stream.partition};
  queue_ = rd_kafka_queue_new(handle_.get());
  const int64_t offset = options_.from_end ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
  for (const int32_t partition : partitions) {
    if (rd_kafka_consume_start_queue(topic_, partition, offset, queue_) != 0) {
      return kafka_problem(rd_kafka_last_error(), tried_, options_.stream);
    }
    started_.push_back(partition);
  }
  assigned_ = started_.size();
  return {};
}

RecordSource::Record RecordSource::next() {
  const int wait_ms = assigned_ == 0 ? kJoiningPollMs : kConsumerPollMs;
  Record message(subscribed_ ? rd_kafka_consumer_poll(handle_.get(), wait_ms)
                             : rd_kafka_consume_queue(queue_, wait_ms),
                 rd_kafka_message_destroy);
  if (subscribed_) check_assignment();
  if (message == nullptr || message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return message;
  const rd_kafka_resp_err_t error = message->err;
  if (error == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
    ended_.emplace(message->rkt, message->partition);
  } else if (error != RD_KAFKA_RESP_ERR__TRANSPORT) {
    result_ = kafka_problem(error, tried_, options_.stream);
  }
  message.reset();
  return message;
}

void RecordSource::check_assignment() {
  const Instant now = system_clock().now();
  if (assigned_ > 0 && now - last_check_ < kAssignmentCheckInterval) return;
  last_check_ = now;
  rd_kafka_topic_partition_list_t* assignment = nullptr;
  if (rd_kafka_assignment(handle_.get(), &assignment) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const auto count = static_cast<size_t>(assignment->cnt);
  rd_kafka_topic_partition_list_destroy(assignment);
  if (count == assigned_) return;
  if (count == 0) unassigned_since_ = now;
  if (assigned_ == 0) rebalance_time_ += now - unassigned_since_;
  assigned_ = count;
}

Problem RecordSource::timed_out() const {
  return {ExitCode::kTimedOut, tried_, "no record arrived within --timeout",
          "the topic has no more records, a partition has no leader, or the group assigned none",
          absl::StrCat("barnabas topic describe ", shell_quote(options_.stream.topic))};
}

}  // namespace barnabas::cli::bench
