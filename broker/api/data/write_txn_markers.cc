// WriteTxnMarkers (27): a transaction coordinator, or an operator, ends transactions in partitions
// that this broker leads. A marker is acknowledged like a batch with acks=all.

#include "kafka/messages/write_txn_markers.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/api/replicas.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "common/topic_names.h"
#include "kafka/extensions/transaction_order.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using kafka::WriteTxnMarkersRequest;

// The request has no timeout of its own. Senders retry.
constexpr Duration kMarkerTimeout = std::chrono::seconds(5);

class MarkersCall : public AsyncCall<MarkersCall> {
 public:
  using AsyncCall::AsyncCall;

  void run();

 private:
  struct Write {
    partition::MarkerArgs args;
    std::string_view topic;
    ReplicaLookup at;
    int16_t* error_code;  // in the response
  };

  // Also lays out the response.
  std::vector<Write> find_partitions(const WriteTxnMarkersRequest& message,
                                     const metadata::Image& image);
  void write(Write& marker);
  void written(int16_t& error_code, ErrorCode error);
  void count_down();

  kafka::WriteTxnMarkersResponse response_;
  ErrorCode first_error_ = ErrorCode::kNone;
  size_t pending_ = 1;  // one for run() itself
};

void MarkersCall::run() {
  WriteTxnMarkersRequest message;
  if (!decode(request_, message, responder_)) return;
  std::vector<Write> writes;
  services_.session.with_image(
      [&](const metadata::Image& image) { writes = find_partitions(message, image); });
  pending_ += writes.size();
  for (Write& marker : writes) write(marker);
  count_down();
}

std::vector<MarkersCall::Write> MarkersCall::find_partitions(const WriteTxnMarkersRequest& message,
                                                             const metadata::Image& image) {
  std::vector<Write> writes;
  response_.markers.reserve(message.markers.size());
  for (const auto& marker : message.markers) {
    partition::MarkerArgs args{
        .marker = {ProducerId{marker.producer_id}, ProducerEpoch{marker.producer_epoch},
                   marker.transaction_result, marker.coordinator_epoch},
        .transaction_version = marker.transaction_version,
        .stamp = kafka::read_stamp(marker.unknown_tags)};
    auto& marker_result = response_.markers.emplace_back();
    marker_result.producer_id = marker.producer_id;
    marker_result.topics.reserve(marker.topics.size());
    for (const auto& topic : marker.topics) {
      const metadata::TopicImage* known = image.topic_by_name(topic.name);
      const Uuid id = kafka::read_topic_id(topic.unknown_tags);
      if (known != nullptr && !id.is_none() && known->id != id) known = nullptr;  // a namesake
      auto& topic_result = marker_result.topics.emplace_back();
      topic_result.name = topic.name;
      topic_result.partitions.resize(topic.partition_indexes.size());
      for (size_t p = 0; p < topic.partition_indexes.size(); ++p) {
        topic_result.partitions[p].partition_index = topic.partition_indexes[p];
        args.leader_epoch = kafka::read_leader_epoch(topic.unknown_tags, p);
        ReplicaLookup at = seek(known, topic.partition_indexes[p]);
        if (marker.producer_id < 0 || marker.producer_epoch < 0 || args.marker.ends_copy()) {
          at.error = ErrorCode::kInvalidRequest;
        }
        writes.push_back({args, topic.name, std::move(at), &topic_result.partitions[p].error_code});
      }
    }
  }
  return writes;
}

// Writes even while the disk is nearly full: a marker is small, and consumers wait for it.
void MarkersCall::write(Write& marker) {
  find_replica(services_, marker.at);
  if (marker.at.error != ErrorCode::kNone) return written(*marker.error_code, marker.at.error);
  if (marker.topic == kOffsetsTopic) {
    return services_.groups.write_marker(
        marker.at.id.index.value(), marker.args, *request_.connection->loop,
        [self = shared_from_this(), out = marker.error_code](ErrorCode error) {
          self->written(*out, error);
        });
  }
  const std::optional<partition::ProduceResult> answer = marker.at.replica->append_marker(
      marker.args, request_.received + kMarkerTimeout, *request_.connection->loop,
      [self = shared_from_this(), out = marker.error_code](const partition::ProduceResult& late) {
        self->written(*out, late.error);
      });
  if (answer.has_value()) written(*marker.error_code, answer->error);
}

void MarkersCall::written(int16_t& error_code, ErrorCode error) {
  error_code = code(error);
  if (first_error_ == ErrorCode::kNone) first_error_ = error;
  count_down();
}

void MarkersCall::count_down() {
  if (--pending_ == 0) responder_.send(response_, code(first_error_));
}

}  // namespace

void handle_write_txn_markers(Services& services, Request request, Responder responder) {
  std::make_shared<MarkersCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
