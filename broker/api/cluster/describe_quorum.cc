// DescribeQuorum (55): the voters and observers of the metadata log, which clients know as
// partition 0 of __cluster_metadata. Observers are the non-voting controllers and the brokers.
// This broker asks the active controller for the quorum first, and then for the brokers.
//
// An entry's offset is its Raft index. As in Kafka, log end offset and high watermark are
// exclusive. A member's last caught-up time is known only while it is caught up, and -1 otherwise.

#include "kafka/messages/describe_quorum.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using kafka::DescribeQuorumRequest;
using kafka::DescribeQuorumResponse;
using kafka::ErrorCode;
using ReplicaState = DescribeQuorumResponse::ReplicaState;

constexpr std::string_view kControllerListener = "CONTROLLER";

// The state of one request in progress.
struct QuorumCall {
  Services& services;
  Request request;
  Responder responder;
  proto::DescribeQuorumAnswer quorum;
};

bool asks_for_the_metadata_log(const DescribeQuorumRequest& message) {
  return message.topics.size() == 1 && message.topics[0].topic_name == kMetadataTopic &&
         message.topics[0].partitions.size() == 1 &&
         message.topics[0].partitions[0].partition_index == 0;
}

void refuse_partitions(const DescribeQuorumRequest& message, int16_t version,
                       Responder& responder) {
  DescribeQuorumResponse response;
  for (const auto& topic : message.topics) {
    auto& out = response.topics.emplace_back();
    out.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions) {
      auto& to = out.partitions.emplace_back();
      to.partition_index = partition.partition_index;
      to.error_code = code(ErrorCode::kUnknownTopicOrPartition);
      to.leader_id = -1;
      if (version >= 2) to.error_message = "only partition 0 of __cluster_metadata has a quorum";
    }
  }
  responder.send(response, code(ErrorCode::kUnknownTopicOrPartition));
}

// `since_ms`: the time since the last contact with the member; -1: never.
ReplicaState member(int32_t id, int64_t last, int64_t newest, int64_t since_ms, int64_t now_ms) {
  ReplicaState out;
  out.replica_id = id;
  out.log_end_offset = last + 1;
  if (since_ms < 0) return out;
  out.last_fetch_timestamp = now_ms - since_ms;
  if (last >= newest) out.last_caught_up_timestamp = out.last_fetch_timestamp;
  return out;
}

void add_voters(const QuorumCall& call, int64_t now_ms,
                DescribeQuorumResponse::PartitionData& out) {
  const proto::DescribeQuorumAnswer& quorum = call.quorum;
  for (const proto::VoterView& voter : quorum.voters()) {
    const bool leads = voter.id() == quorum.leader();
    ReplicaState& to = out.current_voters.emplace_back(
        member(voter.id(), leads ? quorum.last() : voter.match(), quorum.last(),
               leads ? 0 : voter.since_contact_ms(), now_ms));
    if (call.request.version >= 2) {
      to.replica_directory_id = Uuid::from_bytes(voter.directory()).value_or(Uuid());
    }
  }
}

void add_observers(const QuorumCall& call, const proto::DescribeClusterAnswer& cluster,
                   int64_t now_ms, DescribeQuorumResponse::PartitionData& out) {
  for (const auto* members : {&call.quorum.learners(), &call.quorum.observers()}) {
    for (const proto::VoterView& controller : *members) {
      ReplicaState& to =
          out.observers.emplace_back(member(controller.id(), controller.match(), call.quorum.last(),
                                            controller.since_contact_ms(), now_ms));
      if (call.request.version < 2) continue;
      to.replica_directory_id = Uuid::from_bytes(controller.directory()).value_or(Uuid());
    }
  }
  call.services.session.with_image([&](const metadata::Image& image) {
    for (const proto::BrokerView& broker : cluster.brokers()) {
      if (broker.since_heartbeat_ms() < 0) continue;  // it has no controller session
      ReplicaState& to = out.observers.emplace_back(member(broker.id(), broker.metadata_index(),
                                                           call.quorum.last(),
                                                           broker.since_heartbeat_ms(), now_ms));
      const metadata::BrokerImage* known = image.broker(BrokerId{broker.id()});
      if (call.request.version >= 2 && known != nullptr && !known->directories.empty()) {
        to.replica_directory_id = known->directories[0];
      }
    }
  });
}

void answer(QuorumCall& call, const proto::DescribeClusterAnswer& cluster) {
  const proto::DescribeQuorumAnswer& quorum = call.quorum;
  DescribeQuorumResponse response;
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  auto& partition = topic.partitions.emplace_back();
  partition.leader_id = quorum.leader();
  partition.leader_epoch = quorum.term();
  partition.high_watermark = quorum.commit() + 1;
  const int64_t now_ms = call.services.clock.wall().time_since_epoch().count();
  add_voters(call, now_ms, partition);
  add_observers(call, cluster, now_ms, partition);
  std::vector<std::string> hosts;
  hosts.reserve(static_cast<size_t>(quorum.voters_size()));  // the response borrows them
  std::set<int32_t> named;  // two voters may share an id while one is being replaced
  for (const proto::VoterView& voter : quorum.voters()) {
    const auto endpoint = parse_endpoint(voter.endpoint());
    if (call.request.version < 2 || !endpoint.ok() || !named.insert(voter.id()).second) continue;
    auto& node = response.nodes.emplace_back();
    node.node_id = voter.id();
    auto& listener = node.listeners.emplace_back();
    listener.name = kControllerListener;
    listener.host = hosts.emplace_back(endpoint->host);
    listener.port = endpoint->port;
  }
  call.responder.send(response);
}

// Forwards `message`. Responds with its error, or passes its response to `then`.
template <class Then>
void query_controller(const std::shared_ptr<QuorumCall>& call, proto::AdminRequest message,
                      Then then) {
  forward(call->services, call->request, std::move(message), kForwardTimeoutMs,
          [call, then](const Forwarded& forwarded) {
            if (forwarded.error == ErrorCode::kNone) return then(forwarded.answer);
            call->responder.send_error<DescribeQuorumResponse>(forwarded.error, forwarded.message);
          });
}

}  // namespace

void handle_describe_quorum(Services& services, Request request, Responder responder) {
  DescribeQuorumRequest message;
  if (!decode(request, message, responder)) return;
  if (!asks_for_the_metadata_log(message)) {
    return refuse_partitions(message, request.version, responder);
  }
  auto call = std::make_shared<QuorumCall>(
      QuorumCall{services, std::move(request), std::move(responder), {}});
  proto::AdminRequest question;
  question.mutable_describe_quorum();
  query_controller(call, std::move(question), [call](const proto::AdminAnswer& quorum) {
    call->quorum = quorum.describe_quorum();
    proto::AdminRequest brokers;
    brokers.mutable_describe_cluster();
    query_controller(call, std::move(brokers), [call](const proto::AdminAnswer& cluster) {
      answer(*call, cluster.describe_cluster());
    });
  });
}

}  // namespace barnabas::api
