// Produce (0): passes each partition's batch to its replica as a view into the frame, and responds
// when all partitions have completed. One thread does all the work until the request is parked.
// Batches may first wait for their transaction coordinator, for their schemas or for the worker
// (held_batches.h), and the whole request for a new replica (replica_wait.h).

#include "kafka/messages/produce.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/addresses.h"
#include "broker/api/config_views.h"
#include "broker/api/data/held_batches.h"
#include "broker/api/data/produce_rules.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "broker/clients/account.h"
#include "broker/registry/service/service.h"
#include "common/buffer_scope.h"
#include "common/topic_names.h"
#include "kafka/records/batch.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using kafka::ProduceRequest;
using kafka::ProduceResponse;
using partition::ProduceResult;

constexpr int16_t kFirstProduceByTopicId = 13;

// Describes where a topic's setting comes from, so that an error can say where to change it.
std::string place_of(std::string_view key, const metadata::Image& image, std::string_view topic,
                     const Options& options) {
  for (const ConfigView& view : topic_configs(image, topic, options)) {
    if (view.key->name != key) continue;
    if (view.source == ConfigSource::kTopic) return "set on the topic";
    if (view.source == ConfigSource::kDefault) return "built in";
    return absl::StrCat("set for ",
                        view.source == ConfigSource::kBroker
                            ? absl::StrCat("broker ", options.self.value())
                            : "all brokers",
                        " as ", std::string(view.synonyms[0].name));
  }
  return "not known";
}

// The error for all partitions of the topic, whether or not they exist. `is_exempt`: the topic
// needs no Write, as for an unknown topic id, which has no name to check.
ErrorCode authorize_produce(const acl::Access& access, const ProduceRequest& message,
                            std::string_view topic, bool is_exempt) {
  if (message.transactional_id.has_value() &&
      !access.check(acl::Operation::kWrite, acl::Resource::kTransactionalId,
                    *message.transactional_id)) {
    return ErrorCode::kTransactionalIdAuthorizationFailed;
  }
  const bool allowed =
      is_exempt || access.check(acl::Operation::kWrite, acl::Resource::kTopic, topic);
  return allowed ? ErrorCode::kNone : ErrorCode::kTopicAuthorizationFailed;
}

void count_batch(const Request& request, const Uuid& topic, std::string_view records) {
  clients::Account* const account = request.connection->account.get();
  if (account == nullptr || records.size() < kafka::kBatchHeaderSize) return;
  // The count is the header's last field.
  const auto count = load_big_endian<int32_t>(&records[kafka::kBatchHeaderSize - sizeof(int32_t)]);
  account->produced(topic, count, records.size(), request.received);
}

class ProduceCall : public std::enable_shared_from_this<ProduceCall> {
 public:
  ProduceCall(Services& services, const Request& request, Responder responder)
      : services_(services),
        connection_(request.connection),
        version_(request.version),
        responder_(std::move(responder)) {}

  void run(const Request& request, ProduceRequest& message, ReplicaWait wait);

 private:
  // Finds the partitions in the image and lays out the response. Fills in the names of topics that
  // the request gives by id; the name stays empty if the id is unknown.
  std::vector<std::vector<ReplicaLookup>> look_up(ProduceRequest& message);
  // Finds the replicas, and tells `wait` of those that the client may write to.
  void find_replicas(const ProduceRequest& message, const acl::Access& access,
                     std::vector<std::vector<ReplicaLookup>>& lookups, ReplicaWait& wait);
  // Handles the request again after the wait. Later requests of the connection stay behind it.
  void postpone(const Request& request, Instant deadline, const ReplicaWait& wait);
  bool by_id() const { return version_ >= kFirstProduceByTopicId; }
  // Validates a batch before it reaches its partition. kNone: the batch may proceed.
  ProduceResult check(const Request& request, const ProduceRequest& message,
                      const ProduceRequest::TopicProduceData& topic,
                      const ProduceRequest::PartitionProduceData& data,
                      const ReplicaLookup& at) const;
  // Tells the replica of batches that were refused with a retriable error before they reached it,
  // so that a pipelined batch does not overtake them. `replica` is null while it is not open.
  void keep_order(const Request& request, const ProduceRequest::TopicProduceData& topic,
                  const ProduceRequest::PartitionProduceData& data, partition::Partition* replica,
                  ErrorCode error) const;
  // Adds to a size error where the exceeded limit is configured.
  void append_limit_source(std::string_view topic, ProduceResult& answer) const;
  void answered(size_t topic, size_t partition, ProduceResult answer);
  void finish();

  Services& services_;
  std::shared_ptr<const ConnectionFacts> connection_;
  const int16_t version_;
  Responder responder_;
  int16_t acks_ = 0;
  ProduceResponse response_;
  std::deque<std::string> texts_;  // strings that the response borrows
  std::vector<BrokerId> new_leaders_;
  // The request's partitions of which this broker is a follower in the ISR.
  std::set<metadata::TopicPartition> electable_;
  ErrorCode first_error_ = ErrorCode::kNone;
  size_t pending_ = 1;  // one for run() itself
};

ProduceResult ProduceCall::check(const Request& request, const ProduceRequest& message,
                                 const ProduceRequest::TopicProduceData& topic,
                                 const ProduceRequest::PartitionProduceData& data,
                                 const ReplicaLookup& at) const {
  ProduceResult answer;
  const auto refuse = [&](ErrorCode error, std::string text) {
    answer.error = error;
    answer.message = std::move(text);
    return answer;
  };
  if (message.acks != -1 && message.acks != 0 && message.acks != 1) {
    return refuse(ErrorCode::kInvalidRequiredAcks,
                  absl::StrCat("acks is ", message.acks, "; it can be -1 (all), 0 or 1"));
  }
  if (is_internal_topic(topic.name) && request.client_id != "__admin_client") {
    return refuse(ErrorCode::kInvalidTopicException,
                  absl::StrCat("the topic ", std::string(topic.name),
                               " is internal: only the cluster itself writes to it"));
  }
  if (const AuthorizerConfig& access = services_.options.access;
      access.strict && is_internal_topic(topic.name) &&
      !access.super_users.contains(connection_->principal.name)) {
    return refuse(ErrorCode::kTopicAuthorizationFailed,
                  "with security.strict=true, only super.users may write to an internal topic");
  }
  std::string closed = why_topic_is_closed(services_, topic.name);
  // The partition applies its write policy itself. Ask first if the batch may not get that far.
  const DiskState* const disk = services_.log_dirs.full_disk_of(at.id);
  if (at.replica != nullptr && (message.transactional_id.has_value() || disk != nullptr ||
                                at.error != ErrorCode::kNone || !closed.empty())) {
    std::string why = at.replica->why_read_only();
    if (!why.empty()) return refuse(ErrorCode::kPolicyViolation, std::move(why));
  }
  if (!closed.empty()) return refuse(ErrorCode::kInvalidTopicException, std::move(closed));
  if (!data.records.has_value() || data.records->empty()) {
    return refuse(ErrorCode::kInvalidRecord, "the request carries no record batch for a partition");
  }
  // The partition rejects malformed batches.
  const auto batch = kafka::BatchView::parse(data.records->view());
  if (batch.ok() && batch->codec() == kafka::Codec::kZstd && version_ < 7) {
    return refuse(ErrorCode::kUnsupportedCompressionType,
                  "zstd needs Produce version 7 or newer; this client uses an older one");
  }
  if (batch.ok() && batch->transactional() && !message.transactional_id.has_value()) {
    return refuse(ErrorCode::kTransactionalIdAuthorizationFailed,
                  "the record batch belongs to a transaction, and the request names none");
  }
  // Reject appends before the file system is really full. Acks and reads continue.
  if (disk != nullptr) {
    services_.metrics.produce_refused_disk_full.add(1);
    return refuse(
        ErrorCode::kKafkaStorageError,
        absl::StrCat("the disk of broker ", services_.options.self.value(),
                     " is nearly full: ", disk->free_bytes.load(),
                     " bytes are free, log.dirs.free.min.bytes is ", disk->free_min_bytes.load(),
                     "; free space or lower retention, produce resumes automatically"));
  }
  return answer;
}

std::vector<std::vector<ReplicaLookup>> ProduceCall::look_up(ProduceRequest& message) {
  std::vector<std::vector<ReplicaLookup>> lookups(message.topic_data.size());
  services_.session.with_image([&](const metadata::Image& image) {
    for (size_t t = 0; t < message.topic_data.size(); ++t) {
      ProduceRequest::TopicProduceData& topic = message.topic_data[t];
      const metadata::TopicImage* known =
          by_id() ? image.topic(topic.topic_id) : image.topic_by_name(topic.name);
      topic.name = texts_.emplace_back(known != nullptr ? known->name : topic.name);
      lookups[t].reserve(topic.partition_data.size());
      for (const auto& data : topic.partition_data) {
        ReplicaLookup& at = lookups[t].emplace_back(seek(known, data.index));
        if (by_id() && known == nullptr) at.error = ErrorCode::kUnknownTopicId;
        const BrokerId self = services_.options.self;
        if (at.error == ErrorCode::kNone && at.leader.leader != self &&
            image.partition(at.id)->is_in_sync(self)) {
          electable_.insert(at.id);
        }
      }
    }
  });

  response_.responses.resize(message.topic_data.size());
  for (size_t t = 0; t < message.topic_data.size(); ++t) {
    const ProduceRequest::TopicProduceData& topic = message.topic_data[t];
    response_.responses[t].name = topic.name;
    response_.responses[t].topic_id = topic.topic_id;
    response_.responses[t].partition_responses.resize(topic.partition_data.size());
    for (size_t p = 0; p < topic.partition_data.size(); ++p) {
      response_.responses[t].partition_responses[p].index = topic.partition_data[p].index;
    }
  }
  return lookups;
}

void ProduceCall::find_replicas(const ProduceRequest& message, const acl::Access& access,
                                std::vector<std::vector<ReplicaLookup>>& lookups,
                                ReplicaWait& wait) {
  for (size_t t = 0; t < lookups.size(); ++t) {
    ReplicaWait with_topic = wait;
    for (ReplicaLookup& at : lookups[t]) {
      find_replica(services_, at);
      with_topic.note(services_, at, /*is_ahead=*/electable_.contains(at.id));
    }
    if (!with_topic.is_needed() || connection_->is_broker) continue;
    // A delay would tell a client without permission whether the topic exists.
    const std::string_view name = message.topic_data[t].name;
    if (name.empty() || access.allows(acl::Operation::kWrite, acl::Resource::kTopic, name)) {
      wait = with_topic;
    }
  }
}

void produce(Services& services, const Request& request, Responder responder, ReplicaWait wait) {
  ProduceRequest message;
  if (!decode(request, message, responder)) return;
  // The call keeps no view of the frame: while a batch waits for its replicas its bytes are in the
  // log, and need not be in memory twice.
  std::make_shared<ProduceCall>(services, request, std::move(responder))
      ->run(request, message, wait);
}

// The task owns the request, because a client with acks=0 may close its connection meanwhile.
void ProduceCall::postpone(const Request& request, Instant deadline, const ReplicaWait& wait) {
  wait.start(services_, *connection_, deadline,
             [&services = services_, request, responder = responder_,
              resume = responder_.pause()](ReplicaWait next) mutable {
               resume();  // reads nothing before this task ends
               produce(services, request, std::move(responder), next);
             });
}

void ProduceCall::run(const Request& request, ProduceRequest& message, ReplicaWait wait) {
  acks_ = message.acks;
  std::vector<std::vector<ReplicaLookup>> lookups = look_up(message);
  const Duration timeout =
      std::clamp<Duration>(std::chrono::milliseconds(message.timeout_ms), Duration::zero(),
                           services_.options.request_timeout_max);
  const Instant deadline = request.received + timeout;
  const acl::Access access = access_of(services_, *connection_, "Produce");
  find_replicas(message, access, lookups, wait);
  if (wait.is_needed()) [[unlikely]] {
    // With acks=0 the client does not wait, and some send no timeout.
    return postpone(request, acks_ == 0 ? request.received + kMaxReplicaWait : deadline, wait);
  }
  partition::WorkAllowance allowance = HeldBatches::inline_allowance(services_, request);
  const auto hold = [&] {
    return std::make_shared<HeldBatches>(services_, request, message, deadline, allowance);
  };
  std::shared_ptr<HeldBatches> held = HeldBatches::needed(request, message) ? hold() : nullptr;
  const BufferScope scope(request.frame);  // for the records that are appended
  for (size_t t = 0; t < message.topic_data.size(); ++t) {
    const std::string_view name = message.topic_data[t].name;
    const bool is_exempt =
        (by_id() && name.empty()) || is_write_granted(services_, request, access, name);
    const ErrorCode denied = authorize_produce(access, message, name, is_exempt);
    for (size_t p = 0; p < message.topic_data[t].partition_data.size(); ++p) {
      const ProduceRequest::PartitionProduceData& data = message.topic_data[t].partition_data[p];
      ProduceResult refusal;
      refusal.error = denied;
      if (denied == ErrorCode::kNone)
        refusal = check(request, message, message.topic_data[t], data, lookups[t][p]);
      ReplicaLookup& at = lookups[t][p];
      if (refusal.error == ErrorCode::kNone) {
        refusal.error = at.error;
        refusal.leader = at.leader;
      }
      ++pending_;
      keep_order(request, message.topic_data[t], data, at.replica.get(), refusal.error);
      if (refusal.error != ErrorCode::kNone) {
        answered(t, p, std::move(refusal));
        continue;
      }
      services_.metrics.produced_bytes.add(static_cast<int64_t>(data.records->size()));
      count_batch(request, lookups[t][p].id.topic, data.records->view());
      auto done = [self = shared_from_this(), t, p](ProduceResult late) {
        self->answered(t, p, std::move(late));
      };
      std::shared_ptr<registry::BatchCheck> schemas = services_.registry.check_for(name);
      if (held == nullptr && schemas != nullptr && schemas->decodes()) held = hold();
      if (held == nullptr) {
        std::optional<ProduceResult> answer =
            at.replica->produce_within(allowance, *data.records, schemas.get(), nullptr,
                                       message.acks, deadline, *connection_->loop, done);
        if (answer.has_value()) answered(t, p, *std::move(answer));
        if (!allowance.is_exceeded) continue;
        held = hold();
      }
      // The decoded records only borrow from the frame, and these outlive the handler.
      held->add(name, at.replica, Buffer(request.frame.owner(), data.records->view()),
                std::move(schemas), std::move(done));
    }
  }
  if (held != nullptr) held->start();
  if (--pending_ == 0) finish();
}

void ProduceCall::keep_order(const Request& request, const ProduceRequest::TopicProduceData& topic,
                             const ProduceRequest::PartitionProduceData& data,
                             partition::Partition* replica, ErrorCode error) const {
  EarlyRefusals& early = connection_->early_refusals;
  // The key to use while the topic id is unknown. No topic has a '#' in its name.
  const auto id_as_name = [&] { return "#" + topic.topic_id.text(); };
  if (replica != nullptr) {
    if (!early.empty()) {
      for (const std::string& key : {id_as_name(), std::string(topic.name)}) {
        for (const auto& batch : early.take(key, data.index, request.received))
          replica->note_refused(batch);
      }
    }
    if (error == ErrorCode::kKafkaStorageError) replica->was_refused(*data.records, error);
    return;
  }
  const bool retriable =
      error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kUnknownTopicOrPartition ||
      error == ErrorCode::kUnknownTopicId || error == ErrorCode::kKafkaStorageError;
  if (!retriable) return;
  const auto batch = kafka::BatchView::parse(data.records->view());
  if (batch.ok() && batch->has_producer()) {
    early.add(topic.name.empty() ? id_as_name() : std::string(topic.name), data.index,
              partition::RefusedBatch::of(*batch, error, request.received));
  }
}

void ProduceCall::append_limit_source(std::string_view topic, ProduceResult& answer) const {
  const char* const key =
      answer.error == ErrorCode::kMessageTooLarge ? "max.message.bytes" : "segment.bytes";
  services_.session.with_image([&](const metadata::Image& image) {
    absl::StrAppend(&answer.message, " (", place_of(key, image, topic, services_.options), ")");
  });
}

void ProduceCall::answered(size_t topic, size_t partition, ProduceResult answer) {
  ProduceResponse::PartitionProduceResponse& out =
      response_.responses[topic].partition_responses[partition];
  // The Java client does not retry UNKNOWN_SERVER_ERROR (-1) in order (KAFKA-14034).
  if (answer.error == ErrorCode::kUnknownServerError) answer.error = ErrorCode::kKafkaStorageError;
  if (answer.error == ErrorCode::kMessageTooLarge ||
      answer.error == ErrorCode::kRecordListTooLarge) {
    append_limit_source(response_.responses[topic].name, answer);
  }
  out.error_code = code(answer.error);
  out.base_offset = answer.base_offset.value();
  out.log_append_time_ms = answer.log_append_time_ms;
  out.log_start_offset = answer.log_start.value();
  if (answer.error != ErrorCode::kNone) {
    if (first_error_ == ErrorCode::kNone) first_error_ = answer.error;
    if (!answer.message.empty()) out.error_message = texts_.emplace_back(std::move(answer.message));
    for (partition::RecordError& error : answer.record_errors) {
      auto& record = out.record_errors.emplace_back();
      record.batch_index = error.batch_index;
      record.batch_index_error_message = texts_.emplace_back(std::move(error.message));
    }
    const bool moved = answer.error == ErrorCode::kNotLeaderOrFollower ||
                       answer.error == ErrorCode::kFencedLeaderEpoch;
    if (moved && version_ >= 10 && answer.leader.leader != kNoBroker) {
      out.current_leader.leader_id = answer.leader.leader.value();
      out.current_leader.leader_epoch = answer.leader.epoch.value();
      new_leaders_.push_back(answer.leader.leader);
    }
  }
  if (--pending_ == 0) finish();
}

void ProduceCall::finish() {
  if (responder_.abandoned()) return;
  if (acks_ == 0) {
    if (first_error_ == ErrorCode::kNone) return responder_.nothing();
    // There is no other way to tell this client that it must look for the leader again.
    return responder_.close(absl::StrCat("a produce request with acks=0 failed with ",
                                         std::string(kafka::error_name(first_error_))));
  }
  if (!new_leaders_.empty()) {
    services_.session.with_image([&](const metadata::Image& image) {
      for (BrokerId leader : new_leaders_) {
        add_node_endpoint(image, leader, *connection_, services_.options, response_.node_endpoints,
                          texts_);
      }
    });
  }
  responder_.send(response_, code(first_error_));
}

}  // namespace

void handle_produce(Services& services, Request request, Responder responder) {
  produce(services, request, std::move(responder), {});
}

}  // namespace barnabas::api
