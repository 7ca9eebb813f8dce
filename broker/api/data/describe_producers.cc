// DescribeProducers (61): the producers that a replica remembers, and their open transactions.

#include "kafka/messages/describe_producers.h"

#include <set>
#include <utility>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

void list_producers(const partition::ActiveProducers& active,
                    kafka::DescribeProducersResponse::PartitionResponse& out) {
  out.error_code = code(active.error);
  for (const partition::ActiveProducer& producer : active.producers) {
    auto& state = out.active_producers.emplace_back();
    state.producer_id = producer.id.value();
    state.producer_epoch = producer.epoch.value();
    state.last_sequence = producer.last_sequence;
    state.last_timestamp = producer.last_timestamp_ms;
    state.coordinator_epoch = producer.coordinator_epoch;
    state.current_txn_start_offset = producer.transaction_start.value();
  }
}

}  // namespace

void handle_describe_producers(Services& services, Request request, Responder responder) {
  kafka::DescribeProducersRequest message;
  if (!decode(request, message, responder)) return;
  kafka::DescribeProducersResponse response;
  // Repeats would let a small request demand a response of any size.
  std::set<metadata::TopicPartition> described;
  for (const auto& topic : message.topics) {
    auto& topic_out = response.topics.emplace_back();
    topic_out.name = topic.name;
    for (const int32_t index : topic.partition_indexes) {
      ReplicaLookup at;
      services.session.with_image(
          [&](const metadata::Image& image) { at = seek(image.topic_by_name(topic.name), index); });
      find_replica(services, at);
      if (at.error == kafka::ErrorCode::kNone && !described.insert(at.id).second) {
        at.error = kafka::ErrorCode::kInvalidRequest;
      }
      auto& out = topic_out.partitions.emplace_back();
      out.partition_index = index;
      out.error_code = code(at.error);
      if (at.error == kafka::ErrorCode::kNone)
        list_producers(at.replica->describe_producers(), out);
    }
  }
  responder.send(response, first_error_of(response.topics));
}

}  // namespace barnabas::api
